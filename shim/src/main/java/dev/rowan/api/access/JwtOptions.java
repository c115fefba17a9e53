package dev.rowan.api.access;

import static java.util.Objects.requireNonNull;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSProvider;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.JWSVerifier;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.ECDSAVerifier;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.crypto.MACVerifier;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.crypto.RSASSAVerifier;
import dev.rowan.pem.KeyAlgorithm;
import dev.rowan.support.FileErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The options of {@code --auth-token jwt,…}. Invalid options cause an {@link
 * IllegalArgumentException} whose message describes what is expected.
 *
 * @param options the option values by name: sign-method, pub-key, priv-key
 * @param ttl how long tokens are valid
 */
public record JwtOptions(Map<String, String> options, Duration ttl) {
  /** The default TTL, which is the same as in etcd. */
  public static final Duration TTL = Duration.ofMinutes(5);

  /** The names of all options except ttl. */
  public static final List<String> NAMES = List.of("sign-method", "pub-key", "priv-key");

  private static final Map<String, JWSAlgorithm> METHODS =
      Map.ofEntries(
          Map.entry("RS256", JWSAlgorithm.RS256),
          Map.entry("RS384", JWSAlgorithm.RS384),
          Map.entry("RS512", JWSAlgorithm.RS512),
          Map.entry("PS256", JWSAlgorithm.PS256),
          Map.entry("PS384", JWSAlgorithm.PS384),
          Map.entry("PS512", JWSAlgorithm.PS512),
          Map.entry("ES256", JWSAlgorithm.ES256),
          Map.entry("ES384", JWSAlgorithm.ES384),
          Map.entry("ES512", JWSAlgorithm.ES512),
          Map.entry("EdDSA", JWSAlgorithm.EdDSA),
          Map.entry("HS256", JWSAlgorithm.HS256),
          Map.entry("HS384", JWSAlgorithm.HS384),
          Map.entry("HS512", JWSAlgorithm.HS512));

  public JwtOptions {
    options = Map.copyOf(options);
  }

  /** Reads the key files and checks that the keys match each other and the signing method. */
  public JwtKey key() {
    String method = options.getOrDefault("sign-method", "");
    JWSAlgorithm algorithm = METHODS.get(method);
    if (algorithm == null) {
      throw new IllegalArgumentException(
          "sign-method must be one of "
              + String.join(", ", METHODS.keySet().stream().sorted().toList()));
    }
    byte[] secret = file("priv-key");
    byte[] publicKeyPem = file("pub-key");
    try {
      return method.startsWith("HS")
          ? mac(algorithm, secret)
          : pair(algorithm, keyAlgorithm(method), secret, publicKeyPem);
    } catch (JOSEException e) {
      throw new IllegalArgumentException(
          method + " is not compatible with the key: " + e.getMessage(), e);
    }
  }

  private static KeyAlgorithm keyAlgorithm(String method) {
    return switch (method) {
      case "EdDSA" -> KeyAlgorithm.ED25519;
      case "ES256" -> KeyAlgorithm.P256;
      case "ES384" -> KeyAlgorithm.P384;
      case "ES512" -> KeyAlgorithm.P521;
      default -> KeyAlgorithm.RSA;
    };
  }

  private byte @Nullable [] file(String name) {
    String path = options.getOrDefault(name, "");
    if (path.isEmpty()) {
      return null;
    }
    try {
      return Files.readAllBytes(Path.of(path));
    } catch (IOException e) {
      throw new IllegalArgumentException(name + " cannot be read: " + FileErrors.describe(e), e);
    } catch (InvalidPathException e) {
      throw new IllegalArgumentException(name + " cannot be read: " + e.getMessage(), e);
    }
  }

  private JwtKey mac(JWSAlgorithm algorithm, byte @Nullable [] secret) throws JOSEException {
    if (secret == null || secret.length == 0) {
      throw new IllegalArgumentException(algorithm + " needs a priv-key");
    }
    int bytesMin = Integer.parseInt(algorithm.getName().substring(2)) / Byte.SIZE;
    if (secret.length < bytesMin) {
      throw new IllegalArgumentException(
          "priv-key must have at least " + bytesMin + " bytes for " + algorithm);
    }
    return createAndTestKey(algorithm, new MACSigner(secret), new MACVerifier(secret));
  }

  private JwtKey pair(
      JWSAlgorithm algorithm,
      KeyAlgorithm keys,
      byte @Nullable [] secret,
      byte @Nullable [] publicKeyPem)
      throws JOSEException {
    if (secret == null && publicKeyPem == null) {
      throw new IllegalArgumentException(
          algorithm + " needs a priv-key, or a pub-key if tokens are only verified");
    }
    PublicKey given = publicKeyPem == null ? null : publicKey(keys, publicKeyPem);
    if (secret == null) {
      return new JwtKey(
          algorithm, null, requireSupport(algorithm, verifier(requireNonNull(given))), ttl);
    }
    PrivateKey privateKey = privateKey(keys, secret);
    PublicKey publicKey = given != null ? given : publicKeyOf(keys, privateKey);
    return createAndTestKey(algorithm, signer(privateKey), verifier(publicKey));
  }

  private static PublicKey publicKeyOf(KeyAlgorithm keys, PrivateKey key) {
    try {
      return keys.publicKeyOf(key);
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException("pub-key is needed: " + e.getMessage(), e);
    }
  }

  private static PublicKey publicKey(KeyAlgorithm keys, byte[] text) {
    try {
      return keys.publicKey(text);
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException("pub-key: " + e.getMessage(), e);
    }
  }

  private static PrivateKey privateKey(KeyAlgorithm keys, byte[] text) {
    try {
      return keys.privateKey(text);
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException("priv-key: " + e.getMessage(), e);
    }
  }

  private static JWSVerifier verifier(PublicKey key) throws JOSEException {
    return switch (key) {
      case RSAPublicKey rsa -> new RSASSAVerifier(rsa);
      case ECPublicKey ec -> new ECDSAVerifier(ec);
      default -> new Ed25519.Verifier(key);
    };
  }

  private static JWSSigner signer(PrivateKey key) throws JOSEException {
    return switch (key.getAlgorithm()) {
      case "RSA" -> new RSASSASigner(key);
      case "EC" -> new ECDSASigner((ECPrivateKey) key);
      default -> new Ed25519.Signer(key);
    };
  }

  private static <P extends JWSProvider> P requireSupport(JWSAlgorithm algorithm, P provider)
      throws JOSEException {
    if (!provider.supportedJWSAlgorithms().contains(algorithm)) {
      throw new JOSEException("the key uses a different algorithm or curve");
    }
    return provider;
  }

  /** Creates a key and tests it: the public key must verify a token signed with the private key. */
  private JwtKey createAndTestKey(JWSAlgorithm algorithm, JWSSigner signer, JWSVerifier verifier)
      throws JOSEException {
    JwtKey key =
        new JwtKey(
            algorithm, requireSupport(algorithm, signer), requireSupport(algorithm, verifier), ttl);
    if (!key.verifies(key.sign("", 1))) {
      throw new IllegalArgumentException("pub-key and priv-key do not match");
    }
    return key;
  }
}
