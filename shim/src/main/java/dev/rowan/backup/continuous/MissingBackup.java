package dev.rowan.backup.continuous;

import dev.rowan.backup.archive.ArchiveException;
import dev.rowan.backup.archive.ArchiveNotes;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.rowanpb.ArchiveNote;
import dev.rowan.store.Store;
import dev.rowan.store.host.PacedJob;
import dev.rowan.store.request.Command;
import dev.rowan.telemetry.metrics.Registrar;
import java.io.IOException;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports a store that has had a continuous backup, and now runs without {@code --backup-url}. */
public final class MissingBackup {

  private static final Logger log = LoggerFactory.getLogger(MissingBackup.class);

  private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

  private final Store store;

  private MissingBackup(Store store) {
    this.store = store;
  }

  /**
   * Called once, at the start of a server without a backup.
   *
   * @param ended whether the operator has ended the backup. The store then forgets its archive
   */
  public static void watch(Store store, boolean ended, Registrar register) {
    var missing = new MissingBackup(store);
    if (ended) {
      missing.end();
    } else {
      missing.report(register);
    }
  }

  private ArchiveNote note() {

    try {
      return store.backupNotes().isEmpty()
          ? ArchiveNote.getDefaultInstance()
          : ArchiveNotes.of(store.backupNotes(), store.head().clusterId()).note();
    } catch (LogException e) {
      log.warn("the store's note of its archive is damaged", e);
      return ArchiveNote.getDefaultInstance();
    }
  }

  /** In a quorum, only the leader can store the note. Another member waits until it leads. */
  private void end() {
    if (!forget()) {
      PacedJob.Step retry = () -> store.leadership().leads() && forget() ? null : RETRY_AFTER;
      new PacedJob(retry, store.threads().readers, store.threads().timer).start();
    }
  }

  /** Returns whether the store has forgotten its archive. Blocks. */
  private boolean forget() {
    try {
      ArchiveNote note = ArchiveNotes.read(store.log()).note();
      if (!note.getUrl().isEmpty()) {
        BlockingStore.run(
            store, new Command.PutMeta(ArchiveNotes.row(note.toBuilder().clearUrl().build())));
      }
      return true;
    } catch (LogException | IOException e) {
      log.atWarn()
          .addKeyValue("error", e.getMessage())
          .log("the store still remembers its archive; this server tries again once it leads");
      return false;
    }
  }

  private void report(Registrar register) {
    String url = note().getUrl();
    if (url.isEmpty()) {

      return;
    }
    var status = new BackupStatus(Clocks.SYSTEM, () -> false);
    status.registerTasks(register);
    var failure =
        new ArchiveException(
            "this store was archived to %s, and this server has no --backup-url. Set it. To end the backup, set --backup-url=off"
                .formatted(url));
    status.failed(BackupTask.WRITER, failure);
    store.threads().every(Archiver.FENCE_PERIOD, () -> status.failed(BackupTask.WRITER, failure));
  }
}
