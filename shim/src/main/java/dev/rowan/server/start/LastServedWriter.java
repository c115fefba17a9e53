package dev.rowan.server.start;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.store.LostWrites;
import dev.rowan.store.Store;
import dev.rowan.store.host.Clock;
import dev.rowan.store.model.MirrorRows;
import dev.rowan.support.FileErrors;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link LastServed} record of a running store up to date. Commits never wait for the
 * record, and it is synced to disk only at shutdown. A stale record can let lost writes go
 * undetected, but never causes a false alarm. This class is thread-safe.
 */
public final class LastServedWriter implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LastServedWriter.class);

  /** The minimum interval between two writes. */
  private static final Duration WRITE_INTERVAL_MIN = Duration.ofMillis(100);

  private final Store store;
  private final Clock clock;
  private final LostWrites lostWrites;
  private final Endpoint endpoint;
  private final Path file;

  /** The store's file, or null unless the endpoint names an existing SQLite file. */
  private final @Nullable Path storeFile;

  private final AtomicBoolean scheduled = new AtomicBoolean();
  private volatile long writtenNanos;

  @GuardedBy("this")
  private boolean checked;

  @GuardedBy("this")
  private boolean warned;

  @GuardedBy("this")
  private boolean closed;

  /**
   * Writes the record immediately, and again after each commit.
   *
   * @param endpoint the endpoint as specified by the flags
   */
  public LastServedWriter(
      Store store, LostWrites lostWrites, Endpoint endpoint, Path file, Clock clock) {
    this.clock = clock;
    writtenNanos = clock.nanoTime() - WRITE_INTERVAL_MIN.toNanos();
    this.store = store;
    this.lostWrites = lostWrites;
    this.endpoint = endpoint;
    this.file = file;
    storeFile = endpoint instanceof Endpoint.Sqlite(Path own) && Files.exists(own) ? own : null;
    write(false, false);
    lostWrites.observe(this::schedule, () -> write(lostWrites.isMissing(), true));
  }

  private void schedule() {
    if (!scheduled.get() && scheduled.compareAndSet(false, true)) {
      long delayNanos = writtenNanos + WRITE_INTERVAL_MIN.toNanos() - clock.nanoTime();
      try {
        store.scheduler().writeFileAfter(Duration.ofNanos(delayNanos), this::writeScheduled);
      } catch (RejectedExecutionException e) {
        LOG.trace("the store is closed, and its last-served record was written at shutdown");
      }
    }
  }

  private void writeScheduled() {
    writtenNanos = clock.nanoTime();
    scheduled.set(false);
    write(lostWrites.isMissing(), false);
  }

  private synchronized void write(boolean vanished, boolean sync) {
    if (closed) {
      return;
    }
    var record =
        new LastServed(
            store.head(),
            lostWrites.epoch(),
            !MirrorRows.follows(store.ownership()),
            clock.millis(),
            LastServed.location(endpoint),
            vanished);
    try {
      if (!checked || vanished) {
        Files.createDirectories(file.toAbsolutePath().getParent());
        if (!LastServed.mayOverwrite(file)) {
          throw new FileAlreadyExistsException(
              file.toString(), null, "the file belongs to another program");
        }
        checked = true;
      }
      record.write(file, sync);
    } catch (IOException e) {
      if (!warned) {
        warned = true;
        LOG.atInfo()
            .addKeyValue("error", FileErrors.describe(e))
            .log(
                "cannot write the local record of the store, so some restores will go "
                    + "undetected at startup; set --state-dir to a writable directory");
      }
    }
  }

  @Override
  public synchronized void close() {
    boolean deleted = storeFile != null && Files.notExists(storeFile);
    write(deleted || lostWrites.isMissing(), true);
    closed = true;
  }
}
