package dev.rowan.backup.continuous;

import com.google.common.collect.Comparators;
import com.google.common.util.concurrent.Uninterruptibles;
import dev.rowan.backup.archive.Archive;
import dev.rowan.dialects.endpoint.Endpoint;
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
 * The continuous backup of a store. Its threads read the log like another instance would, so no
 * commit ever waits for the bucket. One thread starts and closes it.
 */
public final class Backups implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Backups.class);

  /** Longest time between two looks at the leadership and at the long tasks. */
  private static final Duration UPKEEP_PERIOD = Duration.ofSeconds(1);

  private static final Duration QUOTA_PERIOD = Duration.ofSeconds(5);

  /** How long a start waits to learn whether the archive is ahead of the store. */
  private static final Duration EXAMINE_MAX = Duration.ofSeconds(3);

  /** Time for the last upload at a stop. */
  private static final Duration STOP_MAX = Duration.ofSeconds(10);

  /** Time for the threads to end after an interrupt. */
  private static final Duration INTERRUPT_MAX = Duration.ofSeconds(1);

  private final Archive archive;
  private final Archiver archiver;
  private final BackupConfig config;
  private final Semaphore segmentWanted = new Semaphore(0);
  private final Semaphore upkeepWanted = new Semaphore(0);
  private final Thread segments;
  private final Thread upkeep;
  private final Thread pulses;
  private volatile boolean upkeepEnds;
  private volatile boolean segmentsEnd;

  /** Whether the archive got the last changes. */
  private volatile boolean saved;

  private Backups(Store store, WriterRole role, BackupConfig config, Host host) {
    archive = config.archive().open();
    archiver = new Archiver(store, archive, config, Clocks.SYSTEM, role, segmentWanted::release);
    this.config = config;
    pulses = host.named("rowan-pulses", () -> run(this::beat, host));
    segments = host.named("rowan-backup", () -> run(this::writeSegments, host));
    upkeep = host.named("rowan-generations", () -> run(this::maintainGenerations, host));
    // A call of the bucket may ignore an interrupt.
    segments.setDaemon(true);
    upkeep.setDaemon(true);
    pulses.setDaemon(true);
  }

  /**
   * Starts the backup of a store that serves no client yet. If the store has had one, this waits a
   * moment for the bucket, which may show that the store has lost writes.
   *
   * @param forced whether the store was started with --force-new-cluster
   */
  public static Backups start(
      Store store, Endpoint endpoint, boolean forced, BackupConfig config, Host host) {
    if (config.archive().keys().current().isEmpty()) {
      log.warn("Rowan does not encrypt the backup, which holds all values: set --backup-key-file");
    }
    Backups backups = new Backups(store, WriterRole.of(store, endpoint, forced), config, host);
    backups.status().register(host.metrics().register(), config);
    store.threads().every(QUOTA_PERIOD, backups.archiver::yieldToQuota);
    backups.segments.start();
    backups.upkeep.start();
    backups.pulses.start();
    if (store.lostWrites() != null && !store.backupNotes().isEmpty()) {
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
      log.trace("the server stops");
    } catch (RuntimeException | Error e) {
      host.failed().accept(e);
    }
  }

  public BackupStatus status() {
    return archiver.status();
  }

  private void writeSegments() throws InterruptedException {
    try {
      while (!segmentsEnd) {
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

  /** Waits until a segment is due or wanted. */
  private void checkUntil(Deadline next) throws InterruptedException {
    while (!await(segmentWanted, Comparators.min(next.remaining(), Archiver.FENCE_PERIOD))
        && !next.hasPassed()) {
      archiver.checkGeneration();
    }
  }

  private void beat() throws InterruptedException {
    while (true) {
      Thread.sleep(config.pulse());
      archiver.beat();
    }
  }

  private void maintainGenerations() throws InterruptedException {
    Duration period = Comparators.min(config.interval(), UPKEEP_PERIOD);
    do {
      archiver.maintainGenerations();
      var _ = await(upkeepWanted, period);
    } while (!upkeepEnds);
  }

  private static boolean await(Semaphore wanted, Duration atMost) throws InterruptedException {
    boolean woken = wanted.tryAcquire(atMost.toNanos(), TimeUnit.NANOSECONDS);
    return wanted.drainPermits() > 0 || woken;
  }

  /**
   * Uploads the last changes, for at most ten seconds. Call it once clients can no longer write.
   */
  @Override
  public void close() {
    long end = System.nanoTime() + STOP_MAX.toNanos();
    archiver.beginStop();
    upkeepEnds = true;
    upkeepWanted.release();
    if (!archiver.isWriting()) {
      // The first snapshot may be nearly done.
      Uninterruptibles.joinUninterruptibly(upkeep, STOP_MAX.dividedBy(2));
    }
    segmentsEnd = true;
    segmentWanted.release();
    Uninterruptibles.joinUninterruptibly(segments, Duration.ofNanos(end - System.nanoTime()));
    if (!saved) {
      log.warn("stopped without waiting for the backup, which lacks the last changes");
    }
    for (Thread thread : List.of(segments, upkeep, pulses)) {
      thread.interrupt();
      Uninterruptibles.joinUninterruptibly(thread, INTERRUPT_MAX);
    }
    archive.close();
  }
}
