package dev.rowan.backup.continuous;

import dev.rowan.backup.archive.ArchiveException;
import dev.rowan.backup.archive.ArchiveNotes;
import dev.rowan.base.etcd.StartException;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.rowanpb.ArchiveNote;
import dev.rowan.store.Store;
import dev.rowan.store.apply.Command;
import dev.rowan.telemetry.metrics.Registrar;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports a store that has had a continuous backup, and now runs without {@code --backup-url}. */
public final class MissingBackup {

  private static final Logger log = LoggerFactory.getLogger(MissingBackup.class);

  private MissingBackup() {}

  /**
   * Called once, at the start of a server without a backup.
   *
   * @param ended whether the operator has ended the backup. The store then forgets its archive
   */
  public static void check(Store store, boolean ended, Registrar register) throws StartException {
    if (store.state().backupNotes().isEmpty()) {
      return;
    }
    ArchiveNote note;
    try {
      note = ArchiveNotes.of(store.state().backupNotes(), store.state().head().clusterId()).note();
    } catch (LogException e) {
      throw new StartException(String.valueOf(e.getMessage()), e);
    }
    if (note.getUrl().isEmpty()) {
      return;
    }
    if (ended) {
      var forget = new Command.PutMeta(ArchiveNotes.row(note.toBuilder().clearUrl().build()));
      var _ =
          store
              .sequencer()
              .submit(forget)
              .whenComplete((_, thrown) -> {
                if (thrown != null) {
                  log.warn(
                      "the store still remembers its archive; start it with --backup-url=off again",
                      thrown);
                }
              });
      return;
    }
    BackupStatus status = new BackupStatus(Clocks.SYSTEM, () -> false);
    status.registerTasks(register);
    status.failed(
        BackupTask.WRITER,
        new ArchiveException(
            "this store was archived to %s, and this server has no --backup-url. Set it. To end the backup, set --backup-url=off"
                .formatted(note.getUrl())));
  }
}
