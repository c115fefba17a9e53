package dev.rowan.dialects.server;

import dev.rowan.dialects.TextFile;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Path;

/**
 * A file that contains only a password. Another program may replace the password at any time, so
 * the file is read again for each new connection. Thread-safe.
 */
public record PasswordFile(Path path) {
  /** The connection parameter that specifies the file. */
  public static final String OPTION = "password_file";

  /**
   * The size limit allows for cloud providers' access tokens, which can be several kilobytes long.
   */
  private static final int BYTES_MAX = 64 << 10;

  /**
   * Reads the current password, without trailing line breaks.
   *
   * @throws IOException if no password can be read; the message names the file but doesn't reveal
   *     its content
   */
  public String read() throws IOException {
    String name = OPTION + "=" + path;
    String password;
    try {
      password = TextFile.value(TextFile.decode(TextFile.bytes(path, name, BYTES_MAX)));
    } catch (CharacterCodingException e) {
      throw new IOException(name + " is not valid UTF-8 text", e);
    }
    if (password.isEmpty()) {
      throw new IOException(name + " is empty");
    }
    return password;
  }
}
