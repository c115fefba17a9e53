package dev.rowan.features.backup.snapshot.bolt;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads a bbolt file that isn't being written. Because pages have no checksums, the reader can't
 * detect a corrupted value. It does detect structural damage, such as a page beyond the end of the
 * file, a page that is used twice, or unsorted keys. Not thread-safe.
 */
public final class BoltReader implements AutoCloseable {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  /**
   * The range of page sizes to try when the first meta page is damaged and the second one has to be
   * located.
   */
  private static final int PAGE_BYTES_FIRST = 1 << 10;

  private static final int PAGE_BYTES_LAST = 1 << 20;

  /**
   * The maximum depth of a tree. No valid file exceeds it, because every branch has at least two
   * children.
   */
  private static final int DEPTH_MAX = 64;

  private static final int BUCKET_BYTES = 2 * Long.BYTES;

  private final FileChannel file;
  private final Meta meta;
  private final BitSet read = new BitSet();
  private final Map<String, ByteString> buckets = new TreeMap<>();

  /**
   * Receives the entries of a bucket.
   *
   * @param <E> the exception that the visitor may throw
   */
  public interface Visitor<E extends Exception> {
    void entry(ByteString key, ByteString value) throws IOException, E;
  }

  private BoltReader(FileChannel file, Meta meta) {
    this.file = file;
    this.meta = meta;
  }

  /**
   * Opens a file, and reads its list of buckets.
   *
   * @param bytes the size of the bbolt file; other data may follow
   * @throws DamagedException if the file is not a bbolt file, or is incomplete or damaged
   */
  public static BoltReader open(Path path, long bytes) throws IOException {
    FileChannel file = FileChannel.open(path, StandardOpenOption.READ);
    try {
      return of(file, bytes);
    } catch (IOException | RuntimeException e) {
      file.close();
      throw e;
    }
  }

  /** Creates a reader for a file that is already open. {@link #close} closes that file. */
  public static BoltReader of(FileChannel file, long bytes) throws IOException {
    BoltReader reader = new BoltReader(file, meta(file, bytes));
    reader.readBuckets();
    return reader;
  }

  private static Meta meta(FileChannel file, long bytes) throws IOException {
    Meta latest = metaAt(file, 0);
    int first = latest == null ? PAGE_BYTES_FIRST : latest.pageBytes();
    int last = latest == null ? PAGE_BYTES_LAST : first;
    for (int pageBytes = first; pageBytes <= last; pageBytes *= 2) {
      Meta second = metaAt(file, pageBytes);
      if (second != null && second.pageBytes() == pageBytes && second.isNewerThan(latest)) {
        latest = second;
      }
    }
    if (latest == null) {
      throw new DamagedException("it is not a bbolt file, or both its meta pages are damaged");
    }
    if (latest.pages() * latest.pageBytes() > bytes) {
      throw new DamagedException(
          "it is truncated: it has "
              + bytes
              + " bytes, and should have "
              + latest.pages() * latest.pageBytes());
    }
    return latest;
  }

  private static @Nullable Meta metaAt(FileChannel file, long position) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(Meta.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    while (bytes.hasRemaining()) {
      if (file.read(bytes, position + bytes.position()) < 0) {
        return null;
      }
    }
    return Meta.decode(bytes);
  }

  private void readBuckets() throws IOException {
    walk(
        page(meta.root()),
        (page, index) -> {
          if (!page.bucket(index) || page.value(index).size() < BUCKET_BYTES) {
            throw new DamagedException(
                "it is damaged: its root contains something other than buckets");
          }
          buckets.put(page.key(index).toStringUtf8(), page.value(index));
        });
  }

  public boolean has(String bucket) {
    return buckets.containsKey(bucket);
  }

  /**
   * Reads a bucket in key order. May be called only once per bucket. A missing bucket is treated as
   * empty.
   *
   * @throws DamagedException if the file is damaged
   */
  public <E extends Exception> void forEach(String bucket, Visitor<E> visitor)
      throws IOException, E {
    ByteString bucketValue = buckets.get(bucket);
    if (bucketValue == null) {
      return;
    }
    walk(
        root(bucket, bucketValue),
        (page, index) -> {
          if (page.bucket(index)) {
            throw new DamagedException(
                "it is damaged: bucket " + bucket + " contains another bucket");
          }
          visitor.entry(page.key(index), page.value(index));
        });
  }

  /**
   * Finds the last key in a bucket that matches a predicate. The bucket is read backwards, so this
   * is fast even in a large file if there is a match near the end. A bucket can be read either with
   * this method or with {@link #forEach}, but not with both.
   *
   * @return the key, or null if no key matches
   * @throws DamagedException if one of the pages that are read is damaged
   */
  public @Nullable ByteString lastKey(String bucket, Predicate<ByteString> kind)
      throws IOException {
    ByteString bucketValue = buckets.get(bucket);
    return bucketValue == null ? null : lastKey(root(bucket, bucketValue), kind, 0);
  }

  private @Nullable ByteString lastKey(Page page, Predicate<ByteString> kind, int depth)
      throws IOException {
    if (depth > DEPTH_MAX) {
      throw new DamagedException("it is damaged: its pages form a cycle");
    }
    for (int i = page.count() - 1; i >= 0; i--) {
      ByteString found = page.leaf() ? page.key(i) : lastKey(page(page.child(i)), kind, depth + 1);
      if (found != null && (!page.leaf() || kind.test(found))) {
        return found;
      }
    }
    return null;
  }

  /**
   * Returns a bucket's root page. The bucket's value contains the page number; if that number is 0,
   * the page itself is stored inline in the value.
   */
  private Page root(String bucket, ByteString bucketValue) throws IOException {
    long root = bucketValue.asReadOnlyByteBuffer().order(ByteOrder.LITTLE_ENDIAN).getLong();
    if (root != 0) {
      return page(root);
    }
    byte[] whole = bucketValue.toByteArray();
    String name = "bucket " + bucket;
    if (whole.length < BUCKET_BYTES + Page.HEADER_BYTES) {
      throw new DamagedException("it is damaged: " + name + " is truncated");
    }
    return new Page(whole, BUCKET_BYTES, name);
  }

  /** Receives the elements of leaf pages. */
  private interface LeafVisitor<E extends Exception> {
    void element(Page leaf, int index) throws IOException, E;
  }

  private <E extends Exception> void walk(Page root, LeafVisitor<E> leaves) throws IOException, E {
    Walk<E> walk = new Walk<>(leaves);
    walk.descend(root, 1);
  }

  /** One pass through a tree, from left to right. */
  private final class Walk<E extends Exception> {
    private final LeafVisitor<E> leaves;
    private @Nullable ByteString previousKey;

    Walk(LeafVisitor<E> leaves) {
      this.leaves = leaves;
    }

    void descend(Page page, int depth) throws IOException, E {
      if (depth > DEPTH_MAX) {
        throw new DamagedException("it is damaged: its pages form a cycle");
      }
      for (int i = 0; i < page.count(); i++) {
        if (page.leaf()) {
          ByteString key = page.key(i);
          if (previousKey != null && ORDER.compare(previousKey, key) >= 0) {
            throw new DamagedException("it is damaged: its keys are out of order");
          }
          previousKey = key;
          leaves.element(page, i);
        } else {
          descend(page(page.child(i)), depth + 1);
        }
      }
    }
  }

  /** Reads a page together with its overflow pages. Each page may be read only once. */
  private Page page(long number) throws IOException {
    String name = "page " + number;
    checkPages(number, 0, name);
    ByteBuffer header = ByteBuffer.allocate(Page.HEADER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    fill(header, number * meta.pageBytes(), name);
    long overflow = Page.overflow(header);
    checkPages(number, overflow, name);
    if (Page.number(header) != number) {
      throw new DamagedException(
          "it is damaged: " + name + " identifies itself as page " + Page.number(header));
    }
    int first = (int) number;
    int next = (int) (number + overflow + 1);
    int taken = read.nextSetBit(first);
    if (taken >= 0 && taken < next) {
      throw new DamagedException("it is damaged: page " + taken + " is used twice");
    }
    read.set(first, next);
    long size = (overflow + 1) * meta.pageBytes();
    if (size > Integer.MAX_VALUE) {
      throw new DamagedException("it is damaged: " + name + " is of " + size + " bytes");
    }
    byte[] whole = new byte[(int) size];
    fill(ByteBuffer.wrap(whole), number * meta.pageBytes(), name);
    return new Page(whole, 0, name);
  }

  private void checkPages(long number, long overflow, String name) throws DamagedException {
    // Page numbers are assumed to fit in an int. That allows for 8 TB, which is more than any bbolt
    // file needs.
    long last = Math.min(meta.pages(), Integer.MAX_VALUE) - 1;
    if (number < 2 || number > last || overflow > last - number) {
      throw new DamagedException("it is damaged: " + name + " is beyond the end of the file");
    }
  }

  private void fill(ByteBuffer bytes, long position, String name) throws IOException {
    while (bytes.hasRemaining()) {
      if (file.read(bytes, position + bytes.position()) < 0) {
        throw new DamagedException("it is truncated within " + name);
      }
    }
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
