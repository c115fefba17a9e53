package dev.rowan.features.backup.archive;

import com.google.common.hash.Hashing;
import com.google.crypto.tink.AccessesPartialKey;
import com.google.crypto.tink.InsecureSecretKeyAccess;
import com.google.crypto.tink.StreamingAead;
import com.google.crypto.tink.streamingaead.AesGcmHkdfStreamingKey;
import com.google.crypto.tink.streamingaead.AesGcmHkdfStreamingParameters;
import com.google.crypto.tink.subtle.AesGcmHkdfStreaming;
import com.google.crypto.tink.util.SecretBytes;
import com.google.protobuf.ByteString;
import dev.rowan.dialects.TextFile;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Base64;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The encryption keys from a key file. The first key is used for encryption, and any of them can be
 * used for decryption. The cryptography is done by Tink, with the object's position in the archive
 * as associated data. Immutable.
 */
public final class ArchiveKeys {
  /** An empty set of keys, which disables encryption. */
  public static final ArchiveKeys NONE = new ArchiveKeys(Map.of(), null);

  private static final int KEY_BYTES = 32;
  private static final int FILE_BYTES_MAX = 1 << 16;

  /**
   * The size of the chunks that Tink authenticates, in bytes. This value is part of the archive
   * format.
   */
  private static final int CHUNK_BYTES = 1 << 16;

  /** The keys by fingerprint, in the order in which the file lists them. */
  private final Map<String, ByteString> keys;

  /** The key file, or null if there is none or it can't be read again, as with a pipe. */
  private final @Nullable Path file;

  private ArchiveKeys(Map<String, ByteString> keys, @Nullable Path file) {
    this.file = file;
    this.keys = keys;
  }

  /**
   * Reads a file with one key on each line, in Base64 or hex.
   *
   * @throws IOException if the file is unreadable or invalid. The message never includes the file's
   *     content
   */
  public static ArchiveKeys read(Path file) throws IOException {
    String advice =
        ". An existing archive needs the key it was encrypted with. For a new archive, "
            + "run: openssl rand -base64 "
            + KEY_BYTES;
    List<String> lines = TextFile.read(file, file.toString(), FILE_BYTES_MAX).lines().toList();
    Map<String, ByteString> keys = new LinkedHashMap<>();
    for (int i = 0; i < lines.size(); i++) {
      String line = lines.get(i).replaceFirst("#.*", "").replace("\uFEFF", "").strip();
      if (line.isEmpty()) {
        continue;
      }
      byte[] key = decode(line);
      if (key.length != KEY_BYTES) {
        throw new IOException(
            "line %s of %s is not a key of %s bytes in Base64 or hex%s"
                .formatted(i + 1, file, KEY_BYTES, advice));
      }
      keys.put(fingerprint(key), ByteString.copyFrom(key));
    }
    if (keys.isEmpty()) {
      throw new IOException(file + " contains no key" + advice);
    }
    return new ArchiveKeys(keys, Files.isRegularFile(file) ? file : null);
  }

  ArchiveKeys reload() throws IOException {
    return file == null ? this : read(file);
  }

  /** Decodes a key. Returns an empty array if the text is malformed. */
  private static byte[] decode(String text) {
    try {
      return text.length() == 2 * KEY_BYTES
          ? HexFormat.of().parseHex(text)
          : Base64.getDecoder().decode(text.replace('-', '+').replace('_', '/'));
    } catch (IllegalArgumentException e) {
      return new byte[0];
    }
  }

  private static String fingerprint(byte[] key) {
    return Hashing.hmacSha256(key)
        .hashString("rowan backup key", StandardCharsets.US_ASCII)
        .toString()
        .substring(0, 16);
  }

  /**
   * Returns the fingerprint of the key used for encryption, or an empty string if there is no key.
   */
  public String current() {
    return keys.keySet().stream().findFirst().orElse("");
  }

  /** Returns whether objects that were written with the given key fingerprint can be read. */
  boolean has(String fingerprint) {
    return fingerprint.isEmpty() || keys.containsKey(fingerprint);
  }

  OutputStream encrypt(String name, OutputStream out) throws IOException {
    return keys.isEmpty() ? out : Cipher.encrypt(key(current()), name, out);
  }

  InputStream decrypt(String fingerprint, String name, InputStream in) throws IOException {
    return fingerprint.isEmpty() ? in : Cipher.decrypt(key(fingerprint), name, in);
  }

  private ByteString key(String fingerprint) {
    return Objects.requireNonNull(keys.get(fingerprint));
  }

  /**
   * Wraps the calls to Tink. This is a separate class so that Tink is only loaded if a key is
   * configured.
   */
  private static final class Cipher {
    private Cipher() {}

    static OutputStream encrypt(ByteString key, String name, OutputStream out) throws IOException {
      try {
        return of(key).newEncryptingStream(out, name.getBytes(StandardCharsets.UTF_8));
      } catch (GeneralSecurityException e) {
        throw new IOException("cannot encrypt: " + e.getMessage(), e);
      }
    }

    static InputStream decrypt(ByteString key, String name, InputStream in) throws IOException {
      try {
        return of(key).newDecryptingStream(in, name.getBytes(StandardCharsets.UTF_8));
      } catch (GeneralSecurityException e) {
        throw new IOException("cannot decrypt: " + e.getMessage(), e);
      }
    }

    @AccessesPartialKey
    private static StreamingAead of(ByteString key) throws GeneralSecurityException {
      AesGcmHkdfStreamingParameters parameters =
          AesGcmHkdfStreamingParameters.builder()
              .setKeySizeBytes(KEY_BYTES)
              .setDerivedAesGcmKeySizeBytes(KEY_BYTES)
              .setHkdfHashType(AesGcmHkdfStreamingParameters.HashType.SHA256)
              .setCiphertextSegmentSizeBytes(CHUNK_BYTES)
              .build();
      SecretBytes secret = SecretBytes.copyFrom(key.toByteArray(), InsecureSecretKeyAccess.get());
      return AesGcmHkdfStreaming.create(AesGcmHkdfStreamingKey.create(parameters, secret));
    }
  }
}
