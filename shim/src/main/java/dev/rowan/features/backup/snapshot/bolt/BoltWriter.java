package dev.rowan.features.backup.snapshot.bolt;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.util.Map;
import java.util.TreeMap;

/**
 * Writes a bbolt file from sorted input, starting with the leaves. Regardless of the file's size,
 * it keeps only one or two pages per tree level in memory. Not thread-safe.
 *
 * <pre>
 * page 0, 1   the two meta pages, which point to the root; written last
 * page 2      the list of free pages, which is empty
 * page 3 …    leaves and branches of the buckets, in the order in which they fill up
 * last page   the root: a leaf with one entry per bucket
 * </pre>
 */
public final class BoltWriter {
  private static final int FREELIST_PAGE = 2;
  private static final int RESERVED_PAGES = 3;

  private final PageWriter pages;

  /**
   * The buckets, sorted by name. The names are ASCII, so string order is the same as byte order.
   */
  private final Map<String, BoltBucket> buckets = new TreeMap<>();

  /** Starts a new bbolt file, overwriting the existing content of the channel. */
  public BoltWriter(FileChannel file) throws IOException {
    this.pages = new PageWriter(file, RESERVED_PAGES);
  }

  /**
   * Returns the bucket with the given name, creating it if necessary. Several buckets may be
   * written at the same time.
   *
   * @param name the name, which must be ASCII
   */
  public BoltBucket bucket(String name) {
    return buckets.computeIfAbsent(name, made -> new BoltBucket(pages));
  }

  /** Completes the file, but doesn't sync it. */
  public void finish() throws IOException {
    BoltBucket root = new BoltBucket(pages);
    for (Map.Entry<String, BoltBucket> bucket : buckets.entrySet()) {
      ByteBuffer bucketValue = ByteBuffer.allocate(2 * Long.BYTES).order(ByteOrder.LITTLE_ENDIAN);
      bucketValue.putLong(bucket.getValue().finish()).putLong(0).flip();
      root.put(
          ByteString.copyFromUtf8(bucket.getKey()), ByteString.copyFrom(bucketValue), Page.BUCKET);
    }
    long rootPage = root.finish();
    pages.flush();
    pages.writeReserved(FREELIST_PAGE, Page.FREELIST, ByteBuffer.allocate(0));
    for (int transaction = 0; transaction < 2; transaction++) {
      Meta meta = new Meta(Page.BYTES, rootPage, FREELIST_PAGE, pages.pages(), transaction);
      pages.writeReserved(transaction, Page.META, meta.encode());
    }
  }
}
