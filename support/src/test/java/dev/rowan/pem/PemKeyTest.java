package dev.rowan.pem;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.harness.Suite;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.InvalidKeyException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.interfaces.ECPrivateKey;
import java.security.spec.ECGenParameterSpec;
import java.util.Base64;
import java.util.HexFormat;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PemKeyTest {
  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(ints = {2048, 4096})
  @Suite.Clients
  void rsaKeysAreReadInPkcs1AndPkcs8Formats(int bits) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
    generator.initialize(bits);
    PrivateKey key = generator.generateKeyPair().getPrivate();
    byte[] inner =
        PrivateKeyInfo.getInstance(key.getEncoded())
            .parsePrivateKey()
            .toASN1Primitive()
            .getEncoded();

    assertThat(PemKey.read(pem("PRIVATE KEY", key.getEncoded()))).isEqualTo(key);
    assertThat(PemKey.read(pem("RSA PRIVATE KEY", inner))).isEqualTo(key);
  }

  @ParameterizedTest
  @ValueSource(strings = {"secp256r1", "secp384r1", "secp521r1"})
  void ecKeysAreReadInPkcs8AndSec1Formats(String curve) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(new ECGenParameterSpec(curve));
    ECPrivateKey key = (ECPrivateKey) generator.generateKeyPair().getPrivate();
    PrivateKeyInfo info = PrivateKeyInfo.getInstance(key.getEncoded());
    ASN1Encodable named = info.getPrivateKeyAlgorithm().getParameters();
    int bits = key.getParams().getOrder().bitLength();
    byte[] whole = new org.bouncycastle.asn1.sec.ECPrivateKey(bits, key.getS(), named).getEncoded();
    byte[] nameless = new org.bouncycastle.asn1.sec.ECPrivateKey(bits, key.getS()).getEncoded();

    assertThat(PemKey.read(pem("PRIVATE KEY", key.getEncoded()))).isEqualTo(key);
    assertSame(PemKey.read(pem("EC PRIVATE KEY", whole)), key);
    Path both = pem("EC PARAMETERS", named.toASN1Primitive().getEncoded());
    Files.writeString(
        both, Files.readString(both) + Files.readString(pem("EC PRIVATE KEY", nameless)));
    assertSame(PemKey.read(both), key);
  }

  /** Compares the keys themselves, because their encodings may differ. */
  private static void assertSame(PrivateKey read, ECPrivateKey key) {
    assertThat(((ECPrivateKey) read).getS()).isEqualTo(key.getS());
    assertThat(((ECPrivateKey) read).getParams().getCurve()).isEqualTo(key.getParams().getCurve());
  }

  @Test
  void ed25519KeysAreRead() throws Exception {
    KeyPair pair = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();

    assertThat(PemKey.read(pem("PRIVATE KEY", pair.getPrivate().getEncoded())))
        .isEqualTo(pair.getPrivate());
  }

  @Test
  void errorsIncludeFileNameButNotKeyMaterial() throws Exception {
    Path encrypted = pem("ENCRYPTED PRIVATE KEY", new byte[] {1, 2, 3});
    assertThatThrownBy(() -> PemKey.read(encrypted))
        .hasMessage("the key in " + encrypted + " has a password; store it unencrypted");
    Path old = directory.resolve("old.pem");
    Files.writeString(
        old,
        """
        -----BEGIN RSA PRIVATE KEY-----
        Proc-Type: 4,ENCRYPTED
        DEK-Info: AES-128-CBC,00

        AAAA
        -----END RSA PRIVATE KEY-----
        """);
    assertThatThrownBy(() -> PemKey.read(old)).hasMessageContaining("has a password");
    Path damaged = pem("PRIVATE KEY", new byte[] {0x30, 3, 2, 1, 0});
    assertThatThrownBy(() -> PemKey.read(damaged))
        .hasMessage("the key in " + damaged + " is not one of RSA, EC, EdDSA, or is damaged");
    Path cut = pem("EC PRIVATE KEY", new byte[] {0x30, 5, 2, 1});
    assertThatThrownBy(() -> PemKey.read(cut)).hasMessage("the key in " + cut + " is damaged");
    Path other = pem("CERTIFICATE", new byte[] {1});
    assertThatThrownBy(() -> PemKey.read(other))
        .hasMessage(other + " contains no private key in PEM format");
    Path missing = directory.resolve("missing");
    assertThatThrownBy(() -> PemKey.read(missing)).hasMessage("there is no file " + missing);
  }

  /**
   * The curve element claims to be longer than the file. The reader must not allocate that much
   * memory.
   */
  @Test
  void keyWithOversizedElementLengthIsReportedAsDamaged() throws Exception {
    byte[] der = HexFormat.of().parseHex("300c" + "020101" + "040100" + "a0847fffff00");
    Path damaged = pem("EC PRIVATE KEY", der);

    assertThatThrownBy(() -> PemKey.read(damaged))
        .isInstanceOf(InvalidKeyException.class)
        .hasMessage("the key in " + damaged + " is damaged");
  }

  private Path pem(String kind, byte[] der) throws Exception {
    String base64 = Base64.getMimeEncoder().encodeToString(der);
    return Files.writeString(
        Files.createTempFile(directory, "key", ".pem"),
        "-----BEGIN " + kind + "-----\n" + base64 + "\n-----END " + kind + "-----\n");
  }
}
