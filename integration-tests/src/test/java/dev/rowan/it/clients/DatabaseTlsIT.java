package dev.rowan.it.clients;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.TlsDatabase;
import dev.rowan.it.conformance.Requests;
import dev.rowan.net.tls.Authority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests Rowan against databases that require client certificates. */
@Suite.Databases
final class DatabaseTlsIT {
  @TempDir private Path directory;

  @ParameterizedTest
  @EnumSource
  void clientCertificateIsPresentedAndServerCertificateIsVerified(TlsDatabase.Product product)
      throws IOException {
    try (TlsDatabase database = TlsDatabase.start(product, directory)) {
      String verified = database.endpoint() + "?sslmode=verify-full&sslrootcert=";
      String clientCertificateOptions =
          "&sslcert=" + database.certificate() + "&sslkey=" + database.key();

      try (Server rowan = Rowan.over(verified + database.root() + clientCertificateOptions);
          Client etcd = rowan.client()) {
        assertThat(etcd.kv().put(Requests.put("a", "1").build()).getHeader().getRevision())
            .isEqualTo(2);
      }
      Path untrustedCa =
          new Authority().writeRoot(Files.createDirectory(directory.resolve("strangers")));
      try (ServerProcess withoutCertificate = Rowan.launch(verified + database.root());
          ServerProcess withWrongCa =
              Rowan.launch(verified + untrustedCa + clientCertificateOptions);
          ServerProcess withWrongHost =
              Rowan.launch(
                  verified.replace("127.0.0.1", "127.0.0.2")
                      + database.root()
                      + clientCertificateOptions)) {
        assertThat(withoutCertificate.awaitExit()).isNotZero();
        assertThat(withoutCertificate.log())
            .containsAnyOf("valid client certificate", "Access denied");
        assertThat(withWrongCa.awaitExit()).isNotZero();
        assertThat(withWrongCa.log()).contains("PKIX path validation failed");
        assertThat(withWrongHost.awaitExit()).isNotZero();
        assertThat(withWrongHost.log())
            .contains("127.0.0.2")
            .containsPattern("verified|certificate");
      }
    }
  }
}
