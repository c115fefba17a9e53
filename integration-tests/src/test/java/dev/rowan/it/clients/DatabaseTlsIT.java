package dev.rowan.it.clients;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Exec;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Launcher;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.TlsDatabase;
import dev.rowan.it.conformance.Requests;
import dev.rowan.net.tls.Authority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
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

  /** Java's TLS refuses these hosts as server names. Docker Compose often names services so. */
  @ParameterizedTest
  @EnumSource
  void hostNameWithAnUnderscoreIsVerifiedLikeAnyOther(TlsDatabase.Product product)
      throws IOException {
    Path hosts =
        Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost shop_db other_db\n");
    List<String> jvm = List.of("-Djdk.net.hosts.file=" + hosts);
    try (TlsDatabase database = TlsDatabase.start(product, directory)) {
      String url =
          "%s?sslcert=%s&sslkey=%s"
              .formatted(database.endpoint(), database.certificate(), database.key());
      String verified = url + "&sslrootcert=" + database.root() + "&sslmode=";

      for (String endpoint :
          List.of(
              url.replace("127.0.0.1", "other_db"),
              url.replace("127.0.0.1", "[::ffff:7f00:1]"),
              verified.replace("127.0.0.1", "other_db") + "verify-ca",
              verified.replace("127.0.0.1", "shop_db") + "verify-full")) {
        Rowan.withJvmOptions(jvm, endpoint).close();
      }
      Path untrusted = new Authority().writeRoot(Files.createDirectory(directory.resolve("other")));
      Map.of(
              verified.replace("127.0.0.1", "other_db") + "verify-full",
              "other_db",
              url.replace("127.0.0.1", "shop_db") + "&sslmode=verify-full&sslrootcert=" + untrusted,
              "PKIX path validation failed")
          .forEach((endpoint, error) -> {
            List<String> command =
                Launcher.command(
                    jvm, List.of("bump", "--endpoint=" + endpoint, "--state-dir=" + directory));
            Exec refused = Exec.run(command.toArray(String[]::new));
            assertThat(refused.failed()).isTrue();
            assertThat(refused.output()).contains(error).containsPattern("verifi|certifi");
          });
    }
  }
}
