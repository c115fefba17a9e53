package dev.rowan.features.backup.archive;

import dev.rowan.features.backup.bucket.Bucket;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Downloads objects in order, prefetching the small ones. Prefetching matters because a day of
 * changes consists of thousands of small segments, and each costs a round trip. Not thread-safe.
 */
final class Downloads implements AutoCloseable {
  /**
   * The number of objects to prefetch. It matches the JDK's limit on keep-alive connections per
   * host.
   */
  private static final int PREFETCH_COUNT = 5;

  /** The maximum size of a prefetched object. Larger objects are streamed when they are needed. */
  private static final int SMALL_BYTES = 1 << 20;

  private final Bucket bucket;
  private final List<RestorePoint> points;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final Deque<Future<Optional<InputStream>>> ahead = new ArrayDeque<>();
  private int begun;
  private int taken;

  Downloads(Bucket bucket, List<RestorePoint> points) {
    this.bucket = bucket;
    this.points = points;
  }

  /** Opens the next object, or returns null if it is missing. */
  @Nullable InputStream next() throws IOException {
    while (begun < points.size() && ahead.size() < PREFETCH_COUNT) {
      RestorePoint point = points.get(begun++);
      ahead.add(threads.submit(() -> prefetchIfSmall(point)));
    }
    RestorePoint point = points.get(taken++);
    try {
      Optional<InputStream> downloaded = ahead.remove().get();
      return downloaded.isPresent()
          ? downloaded.get()
          : Download.open(bucket, point.name(), point.bytes());
    } catch (ExecutionException e) {
      // The prefetch failed, so the object is downloaded again. If the failure persists, this
      // attempt reports it.
      return Download.open(bucket, point.name(), point.bytes());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    }
  }

  private Optional<InputStream> prefetchIfSmall(RestorePoint point) throws IOException {
    try (InputStream in = point.bytes() > SMALL_BYTES ? null : bucket.get(point.name())) {
      byte[] whole = in == null ? null : in.readNBytes((int) point.bytes());
      return whole == null || whole.length < point.bytes()
          ? Optional.empty()
          : Optional.of(new ByteArrayInputStream(whole));
    }
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
