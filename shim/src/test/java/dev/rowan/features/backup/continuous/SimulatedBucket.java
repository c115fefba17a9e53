package dev.rowan.features.backup.continuous;

import com.google.common.io.ByteSource;
import dev.rowan.features.backup.bucket.Bucket;
import dev.rowan.features.backup.bucket.BucketException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** An in-memory bucket that simulates faults of an entire bucket or mount. Thread-safe. */
final class SimulatedBucket implements Bucket {

  /** The objects on the archive's own disk. */
  final ConcurrentSkipListMap<String, byte[]> objects;

  /**
   * The objects under the mount point while the disk isn't mounted, or null if no directory exists
   * there.
   */
  private volatile @Nullable ConcurrentSkipListMap<String, byte[]> local;

  final Set<String> unreadable;
  volatile boolean mounted = true;
  volatile boolean full;

  /** The number of bytes after which each download of a snapshot or segment is cut off. */
  volatile int breaksAfter = Integer.MAX_VALUE;

  volatile Consumer<String> stored = _ -> {};
  volatile Consumer<String> deleting = _ -> {};

  SimulatedBucket() {
    this(new ConcurrentSkipListMap<>(), ConcurrentHashMap.newKeySet());
  }

  private SimulatedBucket(ConcurrentSkipListMap<String, byte[]> objects, Set<String> unreadable) {
    this.objects = objects;
    this.unreadable = unreadable;
  }

  /** Returns a view of the same disk from another host. */
  SimulatedBucket fromAnotherHost() {
    SimulatedBucket other = new SimulatedBucket(objects, unreadable);
    other.breaksAfter = breaksAfter;
    return other;
  }

  List<String> names(String pattern) {
    return objects.keySet().stream().filter(Pattern.compile(pattern).asMatchPredicate()).toList();
  }

  private ConcurrentSkipListMap<String, byte[]> disk() throws BucketException {
    ConcurrentSkipListMap<String, byte[]> disk = mounted ? objects : local;
    if (disk == null) {
      throw new BucketException("there is no folder", null);
    }
    return disk;
  }

  @Override
  public void prepare() {
    if (!mounted && local == null) {
      local = new ConcurrentSkipListMap<>();
    }
  }

  @Override
  public void put(String name, ByteSource content) throws BucketException {
    if (full) {
      throw new BucketException("the bucket is full", null);
    }
    try {
      disk().put(name, content.read());
    } catch (IOException e) {
      throw new BucketException(String.valueOf(e.getMessage()), e);
    }
    if (mounted) {
      unreadable.remove(name);
      stored.accept(name);
    }
  }

  @Override
  public void putIfAbsent(String name, ByteSource content) throws BucketException {
    if (!disk().containsKey(name)) {
      put(name, content);
    }
  }

  @Override
  public @Nullable InputStream get(String name, long from) throws BucketException {
    byte[] bytes = disk().get(name);
    if (bytes == null) {
      return null;
    }
    if (unreadable.contains(name)) {
      throw new BucketException("cannot read " + name, null);
    }
    boolean data = name.matches(".*/(snapshot|\\d{8}-.*)");
    int length = (int) Math.min(bytes.length - from, data ? breaksAfter : Integer.MAX_VALUE);
    return new ByteArrayInputStream(bytes, (int) from, length);
  }

  @Override
  public List<Entry> list(String directory) throws BucketException {
    Map<String, Entry> entries = new TreeMap<>();
    disk()
        .subMap(directory, directory + "~")
        .forEach((name, bytes) -> {
          int slash = name.indexOf('/', directory.length());
          String own = name.substring(directory.length(), slash < 0 ? name.length() : slash + 1);
          entries.put(own, new Entry(own, bytes.length));
        });
    return List.copyOf(entries.values());
  }

  @Override
  public void delete(String name) throws BucketException {
    if (mounted && objects.containsKey(name)) {
      deleting.accept(name);
    }
    disk().remove(name);
  }

  @Override
  public void abortUploads(String directory) {}

  @Override
  public void close() {}
}
