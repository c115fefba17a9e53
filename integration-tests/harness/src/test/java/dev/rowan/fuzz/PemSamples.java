package dev.rowan.fuzz;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.NamedParameterSpec;
import java.security.spec.RSAKeyGenParameterSpec;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;

/**
 * Sample PEM files: a certificate, and keys in every format that OpenSSL writes. They are identical
 * in every run.
 */
public final class PemSamples {
  /** The keywords that occur in PEM files. */
  public static final List<String> TOKENS =
      List.of(
          "-----BEGIN PRIVATE KEY-----",
          "-----END PRIVATE KEY-----",
          "-----BEGIN EC PRIVATE KEY-----",
          "-----BEGIN EC PARAMETERS-----",
          "-----END EC PARAMETERS-----",
          "-----BEGIN RSA PRIVATE KEY-----",
          "-----BEGIN PUBLIC KEY-----",
          "-----BEGIN CERTIFICATE-----",
          "-----END CERTIFICATE-----",
          "-----",
          "ENCRYPTED",
          "\n");

  /** The PKCS#8 header lengths in bytes, for RSA keys and for elliptic curve keys. */
  private static final int RSA_FRAME = 26;

  private static final int EC_FRAME = 28;

  /** The DER-encoded object identifier of the curve P-256. */
  private static final byte[] P256 = HexFormat.of().parseHex("06082a8648ce3d030107");

  private static final String CERTIFICATE =
      """
      -----BEGIN CERTIFICATE-----
      MIIBbjCCARWgAwIBAgIUYntM9jZEmatQbTaGB+2gUjVKsNQwCgYIKoZIzj0EAwIw
      DDEKMAgGA1UEAwwBYTAgFw0yNjEyMTgwNzEyMzVaGA8yMTI2MTEyNDA3MTIzNVow
      DDEKMAgGA1UEAwwBYTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABIRoThAHH83D
      PQ48IDr6IGNP/7nq2eFBpb4lNHZs19MnuXphlIlcDHrQJsjGT8/VITOgZtF3k9mt
      4E4hJFQ091mjUzBRMB0GA1UdDgQWBBSxP3VBNFrQq9cLx0YLJFm207TUhjAfBgNV
      HSMEGDAWgBSxP3VBNFrQq9cLx0YLJFm207TUhjAPBgNVHRMBAf8EBTADAQH/MAoG
      CCqGSM49BAMCA0cAMEQCICiH5kKyXl4h5rfYkUpW3+prGEJN+ezEtKuzFuVOuZAl
      AiBNAeTuajl88rPLMP8t3Nl8ytZM440nBsGLzy35X4leSA==
      -----END CERTIFICATE-----
      """;

  private PemSamples() {}

  public static List<byte[]> all() throws GeneralSecurityException {
    KeyPair rsa = pair("RSA", new RSAKeyGenParameterSpec(1024, RSAKeyGenParameterSpec.F4));
    KeyPair ec = pair("EC", new ECGenParameterSpec("secp256r1"));
    KeyPair ed = pair("Ed25519", NamedParameterSpec.ED25519);
    byte[] rsaKey = rsa.getPrivate().getEncoded();
    byte[] ecKey = ec.getPrivate().getEncoded();
    return List.of(
        pem("PRIVATE KEY", rsaKey),
        pem("RSA PRIVATE KEY", Arrays.copyOfRange(rsaKey, RSA_FRAME, rsaKey.length)),
        pem("PUBLIC KEY", rsa.getPublic().getEncoded()),
        pem("PRIVATE KEY", ecKey),
        pem("EC PRIVATE KEY", Arrays.copyOfRange(ecKey, EC_FRAME, ecKey.length)),
        both(
            pem("EC PARAMETERS", P256),
            pem("EC PRIVATE KEY", Arrays.copyOfRange(ecKey, EC_FRAME, ecKey.length))),
        pem("PUBLIC KEY", ec.getPublic().getEncoded()),
        pem("PRIVATE KEY", ed.getPrivate().getEncoded()),
        both(CERTIFICATE.getBytes(StandardCharsets.US_ASCII), pem("PRIVATE KEY", ecKey)));
  }

  private static KeyPair pair(String algorithm, AlgorithmParameterSpec parameters)
      throws GeneralSecurityException {
    SecureRandom random = SecureRandom.getInstance("SHA1PRNG");
    random.setSeed(1);
    KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
    generator.initialize(parameters, random);
    return generator.generateKeyPair();
  }

  private static byte[] pem(String label, byte[] der) {
    String text = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
    return ("-----BEGIN " + label + "-----\n" + text + "\n-----END " + label + "-----\n")
        .getBytes(StandardCharsets.US_ASCII);
  }

  private static byte[] both(byte[] first, byte[] second) {
    byte[] both = Arrays.copyOf(first, first.length + second.length);
    System.arraycopy(second, 0, both, first.length, second.length);
    return both;
  }
}
