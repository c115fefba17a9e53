package dev.rowan.backup.snapshot.bolt;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * A leaf or branch from a file. Since the page may be damaged, every bound in it is checked before
 * use. Immutable.
 *
 * <p>A page consists of a header, the elements, and their keys and values. The header holds the
 * page's number, its flags, the number of elements, and the number of overflow pages. An element
 * holds the distance from its own start to its key. The value follows the key.
 */
final class Page {
  /** The size of written pages. That of pages to read is in their file's meta page. */
  static final int BYTES = 4096;

  static final int HEADER_BYTES = 16;
  static final int ELEMENT_BYTES = 16;

  /** Flag of a page with references to other pages. */
  static final int BRANCH = 1;

  static final int LEAF = 2;
  static final int META = 4;
  static final int FREELIST = 16;

  /** Flag of a leaf's element: its value is a bucket. */
  static final int BUCKET = 1;

  private final byte[] array;
  private final int start;
  private final ByteBuffer bytes;
  private final String name;

  /**
   * Checks a page's header.
   *
   * @param name the page's, for messages
   */
  Page(byte[] array, int start, String name) throws DamagedException {
    this.array = array;
    this.start = start;
    this.bytes = ByteBuffer.wrap(array).order(ByteOrder.LITTLE_ENDIAN);
    this.name = name;
    long end = HEADER_BYTES + (long) ELEMENT_BYTES * count();
    if (flags() != LEAF && flags() != BRANCH) {
      throw damaged("is neither leaf nor branch");
    }
    if (start + end > array.length) {
      throw damaged("has elements behind its end");
    }
  }

  /** Reads the number of overflow pages from a header. */
  static long overflow(ByteBuffer header) {
    return Integer.toUnsignedLong(header.getInt(12));
  }

  static long number(ByteBuffer header) {
    return header.getLong(0);
  }

  private int flags() {
    return Short.toUnsignedInt(bytes.getShort(start + 8));
  }

  boolean leaf() {
    return flags() == LEAF;
  }

  int count() {
    return Short.toUnsignedInt(bytes.getShort(start + 10));
  }

  private int element(int index) {
    return start + HEADER_BYTES + ELEMENT_BYTES * index;
  }

  ByteString key(int index) throws DamagedException {
    int at = element(index);
    int place = leaf() ? at + 4 : at;
    return slice(at, bytes.getInt(place), 0, bytes.getInt(place + 4));
  }

  ByteString value(int index) throws DamagedException {
    int at = element(index);
    return slice(at, bytes.getInt(at + 4), bytes.getInt(at + 8), bytes.getInt(at + 12));
  }

  boolean bucket(int index) {
    return (bytes.getInt(element(index)) & BUCKET) != 0;
  }

  long child(int index) {
    return bytes.getLong(element(index) + 8);
  }

  /**
   * Reads a part of the page. The numbers are unsigned, and may have any value if it is damaged.
   */
  private ByteString slice(int at, int offset, int skipped, int length) throws DamagedException {
    long from = at + Integer.toUnsignedLong(offset) + Integer.toUnsignedLong(skipped);
    long size = Integer.toUnsignedLong(length);
    if (from + size > array.length) {
      throw damaged("has an entry behind its end");
    }
    return UnsafeByteOperations.unsafeWrap(array, (int) from, (int) size);
  }

  private DamagedException damaged(String what) {
    return new DamagedException("it is damaged: " + name + " " + what);
  }
}
