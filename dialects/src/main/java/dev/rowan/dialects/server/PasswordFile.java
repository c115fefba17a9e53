package dev.rowan.dialects.server;

import dev.rowan.dialects.TextFile;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Path;

/**
 * A file that contains only a password. Another program may replace the password at any time, so
 * each new connection reads the file again. Any thread.
 */
public record PasswordFile(Path path) {
  /** The endpoint's option for the file. */
  public static final String OPTION = "password_file";

  /** Tokens of cloud providers have up to a few kilobytes. */
  private static final int BYTES_MAX = 64 << 10;

  /**
   * Reads the current password, without line breaks at its end.
   *
   * @throws IOException if there is no password; the message names the file and contains nothing of
   *     its content
   */
  public String read() throws IOException {
    String name = OPTION + "=" + path;
    String password;
    try {
      password = TextFile.value(TextFile.decode(TextFile.bytes(path, name, BYTES_MAX)));
    } catch (CharacterCodingException e) {
      throw new IOException(name + " is not a text in UTF-8", e);
    }
    if (password.isEmpty()) {
      throw new IOException(name + " is empty");
    }
    return password;
  }
}
