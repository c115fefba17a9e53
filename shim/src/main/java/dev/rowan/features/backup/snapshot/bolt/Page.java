package dev.rowan.features.backup.snapshot.bolt;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * A leaf or branch page that was read from a file. Since the page may be damaged, every offset and
 * length in it is checked before use. Immutable.
 *
 * <p>A page consists of a header, the elements, and their keys and values. The header contains the
 * page's number, its flags, the number of elements, and the number of overflow pages. Each element
 * contains the offset of its key, relative to the start of the element. The value follows the key.
 */
final class Page {
  /**
   * The page size of files that Rowan writes. When a file is read, its meta page specifies the page
   * size.
   */
  static final int BYTES = 4096;

  static final int HEADER_BYTES = 16;
  static final int ELEMENT_BYTES = 16;

  /** The flag of a page that contains references to other pages. */
  static final int BRANCH = 1;

  static final int LEAF = 2;
  static final int META = 4;
  static final int FREELIST = 16;

  /** The flag of a leaf element whose value is a bucket. */
  static final int BUCKET = 1;

  private final byte[] array;
  private final int start;
  private final ByteBuffer bytes;
  private final String name;

  /**
   * Wraps a page and checks its header.
   *
   * @param name the name of the page, for use in messages
   */
  Page(byte[] array, int start, String name) throws DamagedException {
    this.array = array;
    this.start = start;
    this.bytes = ByteBuffer.wrap(array).order(ByteOrder.LITTLE_ENDIAN);
    this.name = name;
    long end = HEADER_BYTES + (long) ELEMENT_BYTES * count();
    if (flags() != LEAF && flags() != BRANCH) {
      throw damaged("is neither a leaf nor a branch");
    }
    if (start + end > array.length) {
      throw damaged("has elements that extend beyond its end");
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
    int offsetField = leaf() ? at + 4 : at;
    return slice(at, bytes.getInt(offsetField), 0, bytes.getInt(offsetField + 4));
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
   * Returns a slice of the page. The arguments are unsigned, and may have any value if the page is
   * damaged.
   */
  private ByteString slice(int at, int offset, int skipped, int length) throws DamagedException {
    long from = at + Integer.toUnsignedLong(offset) + Integer.toUnsignedLong(skipped);
    long size = Integer.toUnsignedLong(length);
    if (from + size > array.length) {
      throw damaged("has an entry that extends beyond its end");
    }
    return UnsafeByteOperations.unsafeWrap(array, (int) from, (int) size);
  }

  private DamagedException damaged(String what) {
    return new DamagedException("it is damaged: " + name + " " + what);
  }
}
