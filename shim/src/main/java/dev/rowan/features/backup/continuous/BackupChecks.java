package dev.rowan.features.backup.continuous;

import com.google.common.collect.Comparators;
import dev.rowan.dialects.LogException;
import dev.rowan.features.backup.archive.Archive;
import dev.rowan.features.backup.archive.ArchiveException;
import dev.rowan.features.backup.archive.ArchiveNotes;
import dev.rowan.features.backup.archive.Generation;
import dev.rowan.proto.rowanpb.ArchiveNote;
import dev.rowan.proto.rowanpb.Pulse;
import dev.rowan.store.Store;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The checks that every instance runs, even if it doesn't write the archive. Used by one thread.
 */
final class BackupChecks {

  /** The maximum delay before a failed permission check is retried. */
  private static final Duration PAUSE_MAX = Duration.ofMinutes(10);

  /**
   * How long the archive may go without a heartbeat before a missing writer is reported. This
   * allows enough time for a leader change.
   */
  private static final Duration NO_WRITER_TIMEOUT = Duration.ofMinutes(2);

  private final GenerationWriter.Shared shared;
  private final Archive archive;
  private final TaskSchedule permissions;
  private final TaskSchedule writer;
  private final TaskSchedule keys;

  private Duration pause;
  private boolean prepared;
  private boolean permitted;

  private @Nullable Pulse heartbeat;
  private long heartbeatMillis;

  /**
   * @param pause the delay before the first retry of the permission check
   */
  BackupChecks(GenerationWriter.Shared shared, Duration pause) {
    this.shared = shared;
    this.archive = shared.archive();
    this.pause = pause;
    permissions = new TaskSchedule(shared.clocks());
    writer = new TaskSchedule(shared.clocks());
    keys = new TaskSchedule(shared.clocks());
    heartbeatMillis = shared.clocks().millis();
  }

  boolean isPermissionsDue() {
    return !permitted && permissions.isDue();
  }

  /** Creates the directory if the archive is new, and tries each kind of bucket request. */
  void permissions() throws IOException, LogException {
    permissions.after(pause);
    pause = Comparators.min(pause.multipliedBy(2), PAUSE_MAX);
    if (!prepared && isNewArchive()) {
      archive.bucket().prepare();
    }
    prepared = true;
    PermissionCheck.check(archive, shared.store().identity().memberId());
    permitted = true;
  }

  /**
   * Returns whether the archive is new, in which case its directory may be created. If an existing
   * archive's directory is missing, the disk isn't mounted.
   */
  private boolean isNewArchive() throws LogException {
    Store store = shared.store();
    ArchiveNote note = ArchiveNotes.of(store.backup().notes(), store.head().clusterId()).note();
    return !shared.config().restoreIfEmpty() && !note.getUrl().equals(archive.toString());
  }

  boolean isKeysDue() {
    return keys.isDue();
  }

  /**
   * Fails if this host's key file can't decrypt every generation. A restore may run on any host, so
   * the writer's check of its own key file isn't sufficient.
   */
  void keys() throws IOException {
    keys.after(Archiver.FENCE_PERIOD);
    List<Generation> generations = archive.generations();
    ArchiveAudit.checkKeys(archive.withKeysOnDisk(), generations);
    if (generations.stream().anyMatch(each -> each.ready() != null)) {
      keys.after(Archiver.RETENTION_PERIOD);
    }
  }

  boolean isWriterDue() {
    return writer.isDue();
  }

  /** Fails if the leader isn't writing the archive. */
  void writer() throws IOException {
    writer.after(Archiver.FENCE_PERIOD);
    Pulse now = archive.heartbeat();
    if (!Objects.equals(now, heartbeat)) {
      heartbeat = now;
      heartbeatMillis = shared.clocks().millis();
    }
    if (shared.clocks().since(heartbeatMillis).compareTo(NO_WRITER_TIMEOUT) >= 0) {
      throw new ArchiveException(
          "no instance writes "
              + archive
              + ". Set the same --backup-url on the leader, or check the leader's log");
    }
  }
}
