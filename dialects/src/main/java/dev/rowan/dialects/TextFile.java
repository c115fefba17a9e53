package dev.rowan.dialects;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Reads files with passwords and settings as editors and shells write them: in UTF-8 with or
 * without a byte order mark, or in UTF-16 with one, as Windows PowerShell does.
 */
public final class TextFile {
  private static final String MARK = "\uFEFF";

  private TextFile() {}

  /**
   * Reads a file of lines. Bytes that aren't text become U+FFFD, so that a comment in another
   * encoding does no harm.
   *
   * @param name the file as messages name it
   * @throws IOException with a message that contains nothing of the content
   */
  public static String read(Path file, String name, int bytesMax) throws IOException {
    byte[] bytes = bytes(file, name, bytesMax);
    return withoutMark(new String(bytes, charset(bytes)));
  }

  /** Reads a file of at most {@code bytesMax}, with the messages of {@link #read}. */
  public static byte[] bytes(Path file, String name, int bytesMax) throws IOException {
    byte[] bytes;
    try (InputStream in = Files.newInputStream(file)) {
      bytes = in.readNBytes(bytesMax + 1);
    } catch (IOException e) {
      throw new IOException(name + " cannot be read: " + e.getClass().getSimpleName(), e);
    }
    if (bytes.length > bytesMax) {
      throw new IOException(name + " is larger than " + bytesMax + " bytes");
    }
    return bytes;
  }

  /** Decodes the content of a file, every byte of which must be text. */
  public static String decode(byte[] bytes) throws CharacterCodingException {
    String text = charset(bytes).newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    if (text.indexOf('\0') >= 0) {
      // UTF-16 without a mark, or UTF-32.
      throw new CharacterCodingException();
    }
    return withoutMark(text);
  }

  /**
   * Removes what a file adds to a single value: the byte order mark, and line breaks at the end. A
   * variable that Kubernetes fills from a Secret has them too.
   */
  public static String value(String text) {
    int end = text.length();
    while (end > 0 && (text.charAt(end - 1) == '\n' || text.charAt(end - 1) == '\r')) {
      end--;
    }
    return withoutMark(text.substring(0, end));
  }

  private static String withoutMark(String text) {
    return text.startsWith(MARK) ? text.substring(1) : text;
  }

  private static Charset charset(byte[] bytes) {
    int first = bytes.length < 2 ? 0 : Short.toUnsignedInt(ByteBuffer.wrap(bytes).getShort());
    return first == 0xFEFF || first == 0xFFFE ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8;
  }
}
