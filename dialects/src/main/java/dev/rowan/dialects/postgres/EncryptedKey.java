package dev.rowan.dialects.postgres;

import dev.rowan.pem.PemFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import org.jspecify.annotations.Nullable;

/** Reads a client key from a PEM file that may be encrypted with {@code sslpassword}. */
final class EncryptedKey {
  private static final Pattern PKCS8 =
      Pattern.compile("-----BEGIN ENCRYPTED PRIVATE KEY-----([^-]*)-----END");

  private EncryptedKey() {}

  /**
   * Returns key managers like {@link PemFiles#keyManagers}, which handles only unencrypted keys,
   * but decrypts the key first if necessary.
   */
  static KeyManager[] keyManagers(Path certificate, Path key, @Nullable String password)
      throws IOException, GeneralSecurityException {
    String text = new String(PemFiles.read(key), StandardCharsets.ISO_8859_1);
    if (text.contains("DEK-Info:")) {
      throw new InvalidKeyException(
          ("the key in %s uses OpenSSL's legacy encryption, which Java does not support; "
                  + "convert it: openssl pkcs8 -topk8 -in %s")
              .formatted(key, key));
    }
    Matcher block = PKCS8.matcher(text);
    if (!block.find()) {
      return PemFiles.keyManagers(certificate, key);
    }
    if (password == null) {
      throw new InvalidKeyException(
          "the key in " + key + " is password-protected; set sslpassword or PGSSLPASSWORD");
    }
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    Certificate[] chain = PemFiles.certificates(certificate).toArray(Certificate[]::new);
    store.setKeyEntry("key", decrypt(block.group(1), password, key), new char[0], chain);
    var factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    factory.init(store, new char[0]);
    return factory.getKeyManagers();
  }

  private static PrivateKey decrypt(String base64, String password, Path file)
      throws InvalidKeyException {
    try {
      var info = new EncryptedPrivateKeyInfo(Base64.getMimeDecoder().decode(base64));
      Cipher cipher = Cipher.getInstance(info.getAlgName());
      cipher.init(
          Cipher.DECRYPT_MODE,
          SecretKeyFactory.getInstance(info.getAlgName())
              .generateSecret(new PBEKeySpec(password.toCharArray())),
          info.getAlgParameters());
      PKCS8EncodedKeySpec plain = info.getKeySpec(cipher);
      return KeyFactory.getInstance(plain.getAlgorithm()).generatePrivate(plain);
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw new InvalidKeyException(
          "sslpassword or PGSSLPASSWORD does not decrypt the key in %s. If the password is right, convert the key: openssl pkcs8 -topk8 -v2 aes256 -in %s"
              .formatted(file, file),
          e);
    }
  }
}
