package dev.rowan.pem;

import java.io.ByteArrayOutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Reads and writes DER, the encoding of keys and certificates. Each element consists of a tag, a
 * length and a value.
 */
public final class Der {
  public static final int INTEGER = 0x02;
  public static final int BITS = 0x03;
  public static final int OCTETS = 0x04;
  public static final int OID = 0x06;
  public static final int SEQUENCE = 0x30;
  public static final int SET = 0x31;

  private Der() {}

  /** Returns whether the next element in the buffer has the given tag. */
  static boolean nextHasTag(ByteBuffer from, int tag) {
    return from.hasRemaining() && from.get(from.position()) == (byte) tag;
  }

  /**
   * Consumes the next element of a buffer and returns its value.
   *
   * @throws IllegalArgumentException if the element has a different tag, or extends past the end of
   *     the buffer
   */
  public static ByteBuffer next(ByteBuffer from, int tag) {
    try {
      if (from.get() != (byte) tag) {
        throw new IllegalArgumentException("unexpected element in the encoding");
      }
      int length = from.get();
      if (length < 0) {
        int bytes = length & 0x7f;
        length = 0;
        for (int i = 0; i < bytes; i++) {
          length = length << 8 | (from.get() & 0xff);
        }
      }
      ByteBuffer value = from.slice(from.position(), length);
      from.position(from.position() + length);
      return value;
    } catch (BufferUnderflowException | IndexOutOfBoundsException e) {
      throw new IllegalArgumentException("the encoding ends in the middle of an element", e);
    }
  }

  static byte[] bytes(ByteBuffer value) {
    byte[] bytes = new byte[value.remaining()];
    value.get(value.position(), bytes);
    return bytes;
  }

  /** Returns the tag of an encoded element. */
  public static int tag(byte[] element) {
    return element[0] & 0xff;
  }

  /**
   * Returns the value of an encoded element.
   *
   * @throws IllegalArgumentException if the encoding is malformed
   */
  public static byte[] value(byte[] element) {
    return bytes(next(ByteBuffer.wrap(element), element.length == 0 ? 0 : tag(element)));
  }

  /**
   * Returns the encoded children of an encoded element.
   *
   * @throws IllegalArgumentException if the encoding is malformed
   */
  public static List<byte[]> children(byte[] element) {
    byte[] value = value(element);
    List<byte[]> children = new ArrayList<>();
    for (ByteBuffer rest = ByteBuffer.wrap(value); rest.hasRemaining(); ) {
      int start = rest.position();
      var _ = next(rest, value[start]);
      children.add(Arrays.copyOfRange(value, start, rest.position()));
    }
    return children;
  }

  /** Encodes an element that contains the given children. */
  public static byte[] element(int tag, List<byte[]> children) {
    return element(tag, children.toArray(byte[][]::new));
  }

  /** Encodes an element whose value is the concatenation of the given parts. */
  public static byte[] element(int tag, byte[]... parts) {
    int length = 0;
    for (byte[] part : parts) {
      length += part.length;
    }
    var out = new ByteArrayOutputStream();
    out.write(tag);
    if (length >= 0x80) {
      int bytes = length > 0xffff ? 3 : length > 0xff ? 2 : 1;
      out.write(0x80 | bytes);
      for (int shift = 8 * (bytes - 1); shift > 0; shift -= 8) {
        out.write(length >> shift);
      }
    }
    out.write(length);
    for (byte[] part : parts) {
      out.writeBytes(part);
    }
    return out.toByteArray();
  }
}
