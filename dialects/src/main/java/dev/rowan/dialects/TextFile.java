package dev.rowan.dialects;

import dev.rowan.support.FileErrors;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Reads password and settings files in the encodings that editors and shells produce: UTF-8, or
 * UTF-16 as written by Windows PowerShell. A byte order mark is required only for UTF-16.
 */
public final class TextFile {
  private static final String BYTE_ORDER_MARK = "\uFEFF";

  private TextFile() {}

  /**
   * Reads a line-oriented file. Invalid bytes are decoded as U+FFFD, so that a comment in another
   * encoding does no harm.
   *
   * @param name how error messages refer to the file
   * @throws IOException if the file can't be read; the message never includes the file's content
   */
  public static String read(Path file, String name, int bytesMax) throws IOException {
    byte[] bytes = bytes(file, name, bytesMax);
    return withoutByteOrderMark(new String(bytes, charset(bytes)));
  }

  /** Reads a file of at most {@code bytesMax} bytes, reporting errors as {@link #read} does. */
  public static byte[] bytes(Path file, String name, int bytesMax) throws IOException {
    byte[] bytes;
    try (InputStream in = Files.newInputStream(file)) {
      bytes = in.readNBytes(bytesMax + 1);
    } catch (IOException e) {
      throw new IOException(name + " cannot be read: " + FileErrors.reason(e), e);
    }
    if (bytes.length > bytesMax) {
      throw new IOException(name + " is larger than " + bytesMax + " bytes");
    }
    return bytes;
  }

  /** Decodes the content of a file, and throws unless all of it is valid text. */
  public static String decode(byte[] bytes) throws CharacterCodingException {
    String text = charset(bytes).newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    if (text.indexOf('\0') >= 0) {
      // A NUL character suggests UTF-16 without a byte order mark, or UTF-32.
      throw new CharacterCodingException();
    }
    return withoutByteOrderMark(text);
  }

  /**
   * Strips the byte order mark and trailing line breaks from a value. The value may come from a
   * file, or from an environment variable that Kubernetes sets from a Secret.
   */
  public static String value(String text) {
    int end = text.length();
    while (end > 0 && (text.charAt(end - 1) == '\n' || text.charAt(end - 1) == '\r')) {
      end--;
    }
    return withoutByteOrderMark(text.substring(0, end));
  }

  private static String withoutByteOrderMark(String text) {
    return text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text;
  }

  private static Charset charset(byte[] bytes) {
    int first = bytes.length < 2 ? 0 : Short.toUnsignedInt(ByteBuffer.wrap(bytes).getShort());
    return first == 0xFEFF || first == 0xFFFE ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8;
  }
}
