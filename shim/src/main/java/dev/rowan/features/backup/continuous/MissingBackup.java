package dev.rowan.features.backup.continuous;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.rowan.dialects.LogException;
import dev.rowan.features.backup.archive.ArchiveException;
import dev.rowan.features.backup.archive.ArchiveNotes;
import dev.rowan.proto.rowanpb.ArchiveNote;
import dev.rowan.store.Store;
import dev.rowan.store.host.Clock;
import dev.rowan.store.host.PacedJob;
import dev.rowan.store.request.Command;
import dev.rowan.telemetry.metrics.Registrar;
import java.io.IOException;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports an error if a store that had a continuous backup is running without {@code --backup-url}.
 */
public final class MissingBackup {

  private static final Logger log = LoggerFactory.getLogger(MissingBackup.class);

  private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

  private final Store store;

  private MissingBackup(Store store) {
    this.store = store;
  }

  /**
   * Starts reporting a missing backup. Called once at startup if no backup is configured.
   *
   * @param ended whether the operator has turned the backup off. If so, nothing is reported, and
   *     the store's record of its archive is cleared
   * @return whether a backup is missing
   */
  @CanIgnoreReturnValue
  public static boolean watch(Store store, boolean ended, Registrar register) {
    var missing = new MissingBackup(store);
    if (ended) {
      missing.end();
      return false;
    }
    return missing.report(register);
  }

  private ArchiveNote note() {

    try {
      return store.backup().notes().isEmpty()
          ? ArchiveNote.getDefaultInstance()
          : ArchiveNotes.of(store.backup().notes(), store.head().clusterId()).note();
    } catch (LogException e) {
      log.warn("the store's record of its archive is damaged", e);
      return ArchiveNote.getDefaultInstance();
    }
  }

  /**
   * Clears the store's record of its archive. In a quorum only the leader can write that record, so
   * any other member waits until it becomes the leader.
   */
  private void end() {
    if (!clearArchiveUrl()) {
      PacedJob.Step retry =
          () -> store.leadership().isLeader() && clearArchiveUrl() ? null : RETRY_AFTER;
      store.scheduler().repeat(retry);
    }
  }

  /**
   * Tries to clear the store's record of its archive, and returns whether that succeeded. This
   * method blocks.
   */
  private boolean clearArchiveUrl() {
    try {
      ArchiveNote note = ArchiveNotes.read(store.backup()).note();
      if (!note.getUrl().isEmpty()) {
        BlockingStore.run(
            store, new Command.PutMeta(ArchiveNotes.row(note.toBuilder().clearUrl().build())));
      }
      return true;
    } catch (LogException | IOException e) {
      log.atWarn()
          .addKeyValue("error", e.getMessage())
          .log(
              "could not clear the store's record of its archive; this server will retry once"
                  + " it is the leader");
      return false;
    }
  }

  private boolean report(Registrar register) {
    String url = note().getUrl();
    if (url.isEmpty()) {
      return false;
    }
    var status = new BackupStatus(Clocks.of(Clock.SYSTEM), () -> false);
    status.registerTasks(register);
    var failure =
        new ArchiveException(
            ("this store was archived to %s, but this server has no --backup-url. Set that flag, or"
                    + " set --backup-url=off to discontinue the backup")
                .formatted(url));
    status.failed(BackupTask.WRITER, failure);
    store.scheduler().every(Archiver.FENCE_PERIOD, () -> status.failed(BackupTask.WRITER, failure));
    return true;
  }
}
