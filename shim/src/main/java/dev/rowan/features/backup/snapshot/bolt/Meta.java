package dev.rowan.features.backup.snapshot.bolt;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/**
 * The content of a meta page, which points to the file's root. A file has two meta pages. If both
 * are valid, the one with the higher transaction number is used.
 *
 * @param pageBytes the size of a page
 * @param root the root page of the tree of buckets
 * @param freelist the page that lists the free pages; all bits are set if there is no such page
 * @param pages the number of pages in the file
 * @param transaction the number of the transaction that wrote the page
 */
record Meta(int pageBytes, long root, long freelist, long pages, long transaction) {
  /** The size of the page header plus the fields. The rest of a meta page is unused. */
  static final int BYTES = Page.HEADER_BYTES + 64;

  private static final int MAGIC = 0xED0CDAED;
  private static final int VERSION = 2;

  /** The number of bytes that the checksum covers: all the fields that precede it. */
  private static final int CHECKED_BYTES = 56;

  private static final long FNV_OFFSET = 0xcbf29ce484222325L;
  private static final long FNV_PRIME = 0x100000001b3L;

  private static final int PAGE_BYTES_MIN = 512;
  private static final int PAGE_BYTES_MAX = 1 << 20;

  /** Encodes the fields, which follow the page's header. */
  ByteBuffer encode() {
    ByteBuffer bytes =
        ByteBuffer.allocate(BYTES - Page.HEADER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    bytes.putInt(MAGIC).putInt(VERSION).putInt(pageBytes).putInt(0);
    // The root is encoded like a bucket: its page number, followed by a sequence number that etcd
    // doesn't use.
    bytes.putLong(root).putLong(0);
    bytes.putLong(freelist).putLong(pages).putLong(transaction);
    return bytes.putLong(checksum(bytes)).flip();
  }

  /**
   * Decodes a meta page.
   *
   * @param bytes at least the first {@link #BYTES} bytes of the page, in little-endian order
   * @return the decoded page, or null if it isn't a meta page or its checksum is wrong
   */
  static @Nullable Meta decode(ByteBuffer bytes) {
    ByteBuffer fields =
        bytes.slice(Page.HEADER_BYTES, BYTES - Page.HEADER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    boolean known = fields.getInt(0) == MAGIC && fields.getInt(4) == VERSION;
    if (!known || fields.getLong(CHECKED_BYTES) != checksum(fields)) {
      return null;
    }
    Meta meta =
        new Meta(
            fields.getInt(8),
            fields.getLong(16),
            fields.getLong(32),
            fields.getLong(40),
            fields.getLong(48));
    return meta.plausible() ? meta : null;
  }

  /** Returns true if {@code other} is null or older than this meta page. */
  boolean isNewerThan(@Nullable Meta other) {
    return other == null || transaction > other.transaction;
  }

  private boolean plausible() {
    return pageBytes >= PAGE_BYTES_MIN
        && pageBytes <= PAGE_BYTES_MAX
        && Integer.bitCount(pageBytes) == 1
        && pages > 0
        && pages <= Long.MAX_VALUE / pageBytes;
  }

  /** Computes the 64-bit FNV-1a hash of the fields. */
  private static long checksum(ByteBuffer fields) {
    long hash = FNV_OFFSET;
    for (int i = 0; i < CHECKED_BYTES; i++) {
      hash = (hash ^ (fields.get(i) & 0xff)) * FNV_PRIME;
    }
    return hash;
  }
}
