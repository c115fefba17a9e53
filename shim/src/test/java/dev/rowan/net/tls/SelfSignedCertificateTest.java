package dev.rowan.net.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.base.etcd.StartException;
import io.netty.pkitesting.CertificateBuilder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SelfSignedCertificateTest {
  @TempDir Path directory;

  private void make() throws StartException {
    SelfSignedCertificate.createIfMissing(
        new TlsConfig.SelfSigned(1, List.of("localhost")),
        SelfSignedCertificate.KeyType.P256,
        directory.resolve("cert.pem"),
        directory.resolve("key.pem"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"cert.pem", "key.pem"})
  void existingCertificateOrKeyFromAnotherToolIsNotOverwritten(String name) throws Exception {
    var pair =
        new CertificateBuilder()
            .subject("O=etcd")
            .setIsCertificateAuthority(true)
            .buildSelfSigned();
    String pem = name.equals("key.pem") ? pair.getPrivateKeyPEM() : pair.getCertificatePEM();
    Path theirs = Files.writeString(directory.resolve(name), pem);

    assertThatThrownBy(this::make).hasMessageContaining(theirs + " exists without");

    assertThat(theirs).hasContent(pem);
    assertThat(directory.toFile().list()).containsExactly(name);
  }

  @Test
  void interruptedCertificateGenerationIsRetried() throws Exception {
    Path theirs = Files.writeString(directory.resolve("key.pem.new"), "theirs");
    make();
    Files.delete(directory.resolve("key.pem"));

    make();

    assertThat(directory.resolve("key.pem")).isNotEmptyFile();
    assertThat(theirs).hasContent("theirs");
  }
}
