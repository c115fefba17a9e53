package dev.rowan.features.backup.continuous;

import dev.rowan.base.command.CommandException;
import dev.rowan.base.etcd.StartException;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.archive.Archive;
import dev.rowan.features.backup.archive.ArchiveConfig;
import dev.rowan.features.backup.archive.ArchiveException;
import dev.rowan.features.backup.archive.ArchiveRestore;
import dev.rowan.features.backup.archive.Generation;
import dev.rowan.features.backup.archive.RestoreChain;
import dev.rowan.features.backup.bucket.BucketException;
import dev.rowan.features.backup.snapshot.RestoreTarget;
import dev.rowan.features.backup.snapshot.RevisionBump;
import dev.rowan.proto.rowanpb.Pulse;
import dev.rowan.store.host.Clock;
import dev.rowan.store.model.RevisionSkip;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@code --restore-if-empty}, which restores an empty store from its archive before the
 * server starts. Used by one thread.
 */
public final class EmptyStoreRestore {
  private static final Logger log = LoggerFactory.getLogger(EmptyStoreRestore.class);

  /** The minimum interval between log lines about the progress or about an unreachable bucket. */
  private static final Duration LOG_INTERVAL = Duration.ofSeconds(10);

  private final BackupConfig config;
  private final ArchiveConfig from;
  private final Supplier<Archive> archiveOpener;
  private final Clocks clocks;
  private final WriterLiveness liveness;
  private final TaskSchedule nextWriterCheck;
  private final BooleanSupplier stopRequested;
  private long loggedMillis;

  public EmptyStoreRestore(BackupConfig config, BooleanSupplier stopRequested) {
    this(config, config.archive()::open, Clocks.of(Clock.SYSTEM), stopRequested);
  }

  EmptyStoreRestore(
      BackupConfig config,
      Supplier<Archive> archiveOpener,
      Clocks clocks,
      BooleanSupplier stopRequested) {
    this.config = config;
    this.from = config.archive();
    this.archiveOpener = archiveOpener;
    this.clocks = clocks;
    this.loggedMillis = clocks.millis() - LOG_INTERVAL.toMillis();
    this.liveness = new WriterLiveness(config, clocks);
    this.nextWriterCheck = new TaskSchedule(clocks);
    this.stopRequested = stopRequested;
  }

  /**
   * Restores the archive's latest state, if there is one, into an empty store.
   *
   * @return false if the bucket is unreachable or the archive's writer may still be running. In
   *     that case the store must not be initialized
   * @throws StartException if the archive is damaged, or the server was asked to stop
   */
  public boolean attempt(Endpoint store) throws StartException, LogException {
    if (!nextWriterCheck.isDue()) {
      return false;
    }
    try (Archive archive = archiveOpener.get()) {
      RestoreTarget.checkEmpty(store);
      WriterLiveness.Verdict writer = liveness.checkWriter(archive, WriterLiveness.Requester.EMPTY);
      boolean unproved = writer == WriterLiveness.Verdict.SILENT;
      if (writer != WriterLiveness.Verdict.GONE && (!unproved || liveness.hasSeenAlive())) {
        awaitWriter(writer);
        return false;
      }
      if (unproved) {
        log.atWarn()
            .addKeyValue("archive", from)
            .log(
                "the archive does not accept writes, so its last writer may still be "
                    + "running; restoring it anyway");
      }
      var plan =
          new ArchiveRestore.Plan(
              (chain, _) -> begin(chain),
              true,
              writer == WriterLiveness.Verdict.GONE ? liveness.activityMarker() : "");
      ArchiveRestore.Restored restored =
          ArchiveRestore.restore(
              archive, null, plan, new ArchiveRestore.Target(store, null), this::progress);
      if (restored == null) {
        checkNeverBackedUp(archive);
        log.atWarn()
            .addKeyValue("archive", from)
            .log("the archive contains no backup; initializing a new store");
      } else {
        log.atInfo()
            .addKeyValue("state", restored.chain())
            .addKeyValue("revision", restored.report().head().revision())
            .log("restored the store from its archive");
        if (!restored.warning().isEmpty()) {
          log.atWarn()
              .addKeyValue("reason", restored.warning().strip())
              .log("the restored store may lack more than the last interval");
        }
      }
      return true;
    } catch (BucketException e) {
      if (isLogDue()) {
        log.atError()
            .addKeyValue("error", e.getMessage())
            .log("the store is empty and its archive cannot be read; delaying startup");
      }
      return false;
    } catch (LogException.Conflict e) {
      log.info("another instance has already initialized the store");
      return true;
    } catch (CancellationException e) {
      throw new StartException("shutdown was requested during the restore", e);
    } catch (CommandException e) {
      throw new StartException("--restore-if-empty: " + e.getMessage(), e);
    } catch (IOException e) {
      String advice =
          String.valueOf(e.getMessage()).contains("--at")
              ? ". Run rowan restore %s with that flag, and with this server's --data-dir or --endpoint"
                  .formatted(from)
              : "";
      throw new StartException("--restore-if-empty: " + ArchiveRestore.describe(e) + advice, e);
    }
  }

  /**
   * Schedules the next check of the archive's writer, and logs why startup is delayed. A store that
   * was restored too early would miss the writes that the original store is still accepting.
   */
  private void awaitWriter(WriterLiveness.Verdict writer) {
    nextWriterCheck.after(config.heartbeat());
    if (!isLogDue()) {
      return;
    }
    if (writer == WriterLiveness.Verdict.ALIVE) {
      log.atError()
          .addKeyValue("archive", from)
          .log(
              "another store that runs writes to the archive; the start waits. Stop that store, or restore a copy with rowan restore");
    } else if (writer == WriterLiveness.Verdict.SILENT) {
      log.atError()
          .addKeyValue("archive", from)
          .log(
              "the archive does not accept writes, so its writer may still be running; "
                  + "delaying startup. Repair the bucket");
    } else {
      log.atInfo()
          .addKeyValue("archive", from)
          .log("waiting to see whether the archive's last writer is still running");
    }
  }

  /**
   * Returns whether an archive contains a backup, or ever has. A missing directory is created, as
   * for a store's first backup.
   */
  public static boolean hasHeldStore(ArchiveConfig config) throws IOException {
    try (Archive archive = config.open()) {
      archive.bucket().prepare();
      return wasBackedUp(archive) || archive.generations().stream().anyMatch(Generation::complete);
    }
  }

  /**
   * Looks for the traces of a backup. An unfinished first snapshot doesn't count, provided that the
   * writer's heartbeat shows that nothing was archived.
   */
  private static boolean wasBackedUp(Archive archive) throws IOException {
    Pulse heartbeat = archive.heartbeat();
    boolean never =
        heartbeat == null
            ? archive.claims().isEmpty() && archive.generations().isEmpty()
            : heartbeat.getNewest().isEmpty();
    return !never || !archive.bucket().list("drills/").isEmpty();
  }

  private static void checkNeverBackedUp(Archive archive) throws IOException {
    PermissionCheck.verifyListing(archive);
    if (wasBackedUp(archive)) {
      throw new ArchiveException(
          archive
              + " once contained a backup, which is now missing. To start with an empty "
              + "store, delete the rest of the archive");
    }
  }

  private RevisionBump.Fixed begin(RestoreChain chain) {
    log.atInfo()
        .addKeyValue("archive", from)
        .addKeyValue("state", chain)
        .log("the store is empty; restoring it from its archive");
    loggedMillis = clocks.millis();
    return new RevisionBump.Fixed(
        RevisionSkip.amount(Duration.between(chain.last().time(), clocks.now())), 0);
  }

  private void progress(long done, long all) {
    if (stopRequested.getAsBoolean()) {
      throw new CancellationException();
    }
    if (isLogDue()) {
      log.atInfo().addKeyValue("percent", 100 * done / Math.max(1, all)).log("restoring the store");
    }
  }

  private boolean isLogDue() {
    long now = clocks.millis();
    boolean due = now - loggedMillis >= LOG_INTERVAL.toMillis();
    loggedMillis = due ? now : loggedMillis;
    return due;
  }
}
