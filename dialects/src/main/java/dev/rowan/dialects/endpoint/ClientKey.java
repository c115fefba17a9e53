package dev.rowan.dialects.endpoint;

import dev.rowan.pem.PemFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import org.jspecify.annotations.Nullable;

/** Validates the client certificate and key files before the first connection needs them. */
final class ClientKey {
  private static final String BEGIN = "-----BEGIN ";

  private ClientKey() {}

  /** Returns whether a key file is in PEM format. pgjdbc reads the other formats natively. */
  static boolean isPem(String key) {
    try {
      byte[] text = PemFiles.read(Path.of(key));
      return new String(text, StandardCharsets.ISO_8859_1).contains(BEGIN);
    } catch (IOException e) {
      throw rejected(e);
    }
  }

  /**
   * Validates the certificate and key files by reading them, if the endpoint specifies them.
   *
   * @throws IllegalArgumentException if a file is missing or unusable; the message names the file
   */
  static void check(@Nullable String certificate, @Nullable String key) {
    checkBoth(certificate, key);
    if (certificate == null || key == null) {
      return;
    }
    try {
      var _ = PemFiles.keyManagers(Path.of(certificate), Path.of(key));
    } catch (IOException | GeneralSecurityException e) {
      throw rejected(e);
    }
  }

  static void checkBoth(@Nullable String certificate, @Nullable String key) {
    if ((certificate == null) != (key == null)) {
      throw new IllegalArgumentException(
          "the endpoint sets only one of sslcert and sslkey; both are required");
    }
  }

  static IllegalArgumentException rejected(Exception e) {
    return new IllegalArgumentException(
        "the endpoint's sslcert and sslkey cannot be used: " + e.getMessage(), e);
  }
}
