package dev.rowan.features.backup.continuous;

import com.google.common.base.Stopwatch;
import com.google.common.collect.Comparators;
import com.google.common.util.concurrent.Uninterruptibles;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.archive.Archive;
import dev.rowan.store.Store;
import dev.rowan.store.host.Clock;
import dev.rowan.store.host.Deadline;
import dev.rowan.store.host.Host;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The continuous backup of a store. Its threads read the log as another instance would, so that no
 * commit ever waits for the bucket. The backup must be started and closed by the same thread.
 */
public final class Backups implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Backups.class);

  /**
   * The maximum interval at which the backup checks for leadership changes and for long-running
   * tasks that are due.
   */
  private static final Duration MAINTENANCE_PERIOD = Duration.ofSeconds(1);

  /** How long startup waits to find out whether the archive is ahead of the store. */
  private static final Duration EXAMINE_MAX = Duration.ofSeconds(3);

  /** The time limit for the final upload at shutdown. */
  private static final Duration STOP_MAX = Duration.ofSeconds(10);

  /** How long to wait for each thread to exit after it is interrupted. */
  private static final Duration INTERRUPT_MAX = Duration.ofSeconds(1);

  private final Archive archive;
  private final Archiver archiver;
  private final BackupConfig config;
  private final Semaphore segmentWanted = new Semaphore(0);
  private final Semaphore maintenanceWanted = new Semaphore(0);
  private final Thread segments;
  private final Thread maintenance;
  private final Thread heartbeats;
  private volatile boolean maintenanceEnds;
  private volatile boolean segmentsStopping;

  /** Whether the final changes were uploaded to the archive. */
  private volatile boolean saved;

  private Backups(Store store, WriterRole role, BackupConfig config, Host host) {
    archive = config.archive().open();
    archiver =
        new Archiver(store, archive, config, Clocks.of(host.clock()), role, segmentWanted::release);
    this.config = config;
    heartbeats = host.named("rowan-pulses", () -> run(this::beat, host));
    segments = host.named("rowan-backup", () -> run(this::writeSegments, host));
    maintenance = host.named("rowan-generations", () -> run(this::maintainGenerations, host));
    // These are daemon threads because a request to the bucket may ignore an interrupt.
    segments.setDaemon(true);
    maintenance.setDaemon(true);
    heartbeats.setDaemon(true);
  }

  /**
   * Starts the backup of a store that isn't serving clients yet. If the store has been backed up
   * before, this method waits briefly for the bucket, because the archive may reveal that the store
   * has lost writes.
   *
   * @param forced whether the store was started with --force-new-cluster
   */
  public static Backups start(
      Store store, Endpoint endpoint, boolean forced, BackupConfig config, Host host) {
    if (config.archive().keys().current().isEmpty()) {
      log.warn(
          "the backup contains all values, and Rowan does not encrypt it: set "
              + "--backup-key-file");
    }
    Backups backups = new Backups(store, WriterRole.of(store, endpoint, forced), config, host);
    backups.status().register(host.metrics().register(), config);
    backups.segments.start();
    backups.maintenance.start();
    backups.heartbeats.start();
    if (store.lostWrites() != null && !store.backup().notes().isEmpty()) {
      backups
          .archiver
          .examined()
          .completeOnTimeout(null, EXAMINE_MAX.toNanos(), TimeUnit.NANOSECONDS)
          .join();
    }
    return backups;
  }

  private interface Loop {
    void run() throws InterruptedException;
  }

  private static void run(Loop loop, Host host) {
    try {
      loop.run();
    } catch (InterruptedException e) {
      log.trace("the server is shutting down");
    } catch (RuntimeException | Error e) {
      host.failed().accept(e);
    }
  }

  public BackupStatus status() {
    return archiver.status();
  }

  private void writeSegments() throws InterruptedException {
    try {
      while (!segmentsStopping) {
        Deadline next = Clock.SYSTEM.after(config.interval());
        if (archiver.archiveChanges()) {
          checkUntil(next);
        } else {
          var _ = await(segmentWanted, Archiver.retryPause(config));
        }
      }
      saved = archiver.finish();
    } finally {
      archiver.end();
    }
  }

  /**
   * Waits until the next segment is due or requested, and checks the current generation
   * periodically in the meantime.
   */
  private void checkUntil(Deadline next) throws InterruptedException {
    while (!await(segmentWanted, Comparators.min(next.remaining(), Archiver.FENCE_PERIOD))
        && !next.hasPassed()) {
      archiver.checkGeneration();
    }
  }

  private void beat() throws InterruptedException {
    while (true) {
      Thread.sleep(config.heartbeat());
      archiver.beat();
    }
  }

  private void maintainGenerations() throws InterruptedException {
    Duration period = Comparators.min(config.interval(), MAINTENANCE_PERIOD);
    do {
      archiver.maintainGenerations();
      var _ = await(maintenanceWanted, period);
    } while (!maintenanceEnds);
  }

  private static boolean await(Semaphore wanted, Duration atMost) throws InterruptedException {
    boolean woken = wanted.tryAcquire(atMost.toNanos(), TimeUnit.NANOSECONDS);
    return wanted.drainPermits() > 0 || woken;
  }

  /**
   * Uploads the final changes, waiting for at most ten seconds. Must be called after the server has
   * stopped accepting writes.
   */
  @Override
  public void close() {
    Stopwatch stopwatch = Stopwatch.createStarted();
    archiver.beginStop();
    maintenanceEnds = true;
    maintenanceWanted.release();
    if (!archiver.isWriting()) {
      // Wait for the first snapshot, because it may be almost complete.
      Uninterruptibles.joinUninterruptibly(maintenance, STOP_MAX.dividedBy(2));
    }
    segmentsStopping = true;
    segmentWanted.release();
    Uninterruptibles.joinUninterruptibly(segments, STOP_MAX.minus(stopwatch.elapsed()));
    if (!saved) {
      log.warn("stopped without waiting for the backup, which lacks the last changes");
    }
    for (Thread thread : List.of(segments, maintenance, heartbeats)) {
      thread.interrupt();
      Uninterruptibles.joinUninterruptibly(thread, INTERRUPT_MAX);
    }
    archive.close();
  }
}
