package dev.rowan.pem;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.interfaces.ECPrivateKey;
import java.security.spec.ECGenParameterSpec;
import java.util.Base64;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeyAlgorithmTest {
  private static String pem(String label, byte[] der) {
    String base64 = Base64.getMimeEncoder().encodeToString(der);
    return "-----BEGIN " + label + "-----\n" + base64 + "\n-----END " + label + "-----\n";
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }

  private static KeyPair curve(String name) throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(new ECGenParameterSpec(name));
    return generator.generateKeyPair();
  }

  /** openssl stores the public key after the private key, in both SEC1 and PKCS#8. */
  @ParameterizedTest
  @CsvSource({"P256,secp256r1", "P384,secp384r1", "P521,secp521r1"})
  void ecPublicKeyIsExtractedFromPrivateKey(KeyAlgorithm algorithm, String curve) throws Exception {
    KeyPair pair = curve(curve);
    ECPrivateKey key = (ECPrivateKey) pair.getPrivate();
    var shown = SubjectPublicKeyInfo.getInstance(pair.getPublic().getEncoded());
    int bits = key.getParams().getOrder().bitLength();
    var sec1 =
        new org.bouncycastle.asn1.sec.ECPrivateKey(
            bits, key.getS(), shown.getPublicKeyData(), shown.getAlgorithm().getParameters());
    var pkcs8 = new PrivateKeyInfo(shown.getAlgorithm(), sec1);

    var old = algorithm.privateKey(bytes(pem("EC PRIVATE KEY", sec1.getEncoded())));
    var framed = algorithm.privateKey(bytes(pem("PRIVATE KEY", pkcs8.getEncoded())));

    assertThat(algorithm.publicKeyOf(old)).isEqualTo(pair.getPublic());
    assertThat(algorithm.publicKeyOf(framed)).isEqualTo(pair.getPublic());
  }

  @Test
  void extractingEcPublicKeyFailsIfPrivateKeyDoesNotContainIt() throws Exception {
    KeyPair pair = curve("secp256r1");

    assertThatThrownBy(() -> KeyAlgorithm.P256.publicKeyOf(pair.getPrivate()))
        .hasMessage("the private key does not contain the public key");
  }

  @Test
  void keysAreReadFromFileWithMixedContent() throws Exception {
    KeyPair pair = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
    byte[] both =
        bytes(
            "the key\n"
                + pem("PRIVATE KEY", pair.getPrivate().getEncoded())
                + "and its other half\n"
                + pem("PUBLIC KEY", pair.getPublic().getEncoded()));

    assertThat(KeyAlgorithm.ED25519.privateKey(both)).isEqualTo(pair.getPrivate());
    assertThat(KeyAlgorithm.ED25519.publicKey(both)).isEqualTo(pair.getPublic());
  }

  @Test
  void missingOrDamagedKeyFailsWithSpecificMessage() {
    byte[] cut = bytes("-----BEGIN PRIVATE KEY-----END PRIVATE KEY-----");
    byte[] damaged = bytes("-----BEGIN PRIVATE KEY-----\nAAAAA\n-----END PRIVATE KEY-----");

    assertThatThrownBy(() -> KeyAlgorithm.RSA.privateKey(cut))
        .hasMessage("no private key of algorithm RSA in it");
    assertThatThrownBy(() -> KeyAlgorithm.P256.publicKey(cut))
        .hasMessage("no public key of algorithm EC in it");
    assertThatThrownBy(() -> KeyAlgorithm.RSA.privateKey(damaged))
        .hasMessage("the base64 encoding is invalid");
  }
}
