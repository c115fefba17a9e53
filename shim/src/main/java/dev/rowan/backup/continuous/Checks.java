package dev.rowan.backup.continuous;

import com.google.common.collect.Comparators;
import dev.rowan.backup.archive.Archive;
import dev.rowan.backup.archive.ArchiveException;
import dev.rowan.backup.archive.ArchiveNotes;
import dev.rowan.backup.bucket.BucketException;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.rowanpb.ArchiveNote;
import dev.rowan.proto.rowanpb.Claim;
import dev.rowan.proto.rowanpb.Pulse;
import dev.rowan.store.Store;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The checks that each instance makes, also if it doesn't write the archive. Used by one thread.
 */
final class Checks {

  /** Longest pause between two checks of the permissions. */
  private static final Duration PAUSE_MAX = Duration.ofMinutes(10);

  /** Longer than a change of the leader takes. */
  private static final Duration WRITERLESS_MAX = Duration.ofMinutes(2);

  private final GenerationWriter.Shared shared;
  private final Archive archive;
  private final Due permissions;
  private final Due writer;

  private Duration pause;
  private boolean prepared;
  private boolean permitted;

  private @Nullable Pulse pulse;
  private long pulseMillis;

  /**
   * @param pause after the first failure
   */
  Checks(GenerationWriter.Shared shared, Duration pause) {
    this.shared = shared;
    this.archive = shared.archive();
    this.pause = pause;
    permissions = new Due(shared.clocks());
    writer = new Due(shared.clocks());
    pulseMillis = shared.clocks().millis();
  }

  boolean isPermissionsDue() {
    return !permitted && permissions.isDue();
  }

  /** Creates a new archive's directory, and tries each kind of call. */
  void permissions() throws IOException, LogException {
    permissions.after(pause);
    pause = Comparators.min(pause.multipliedBy(2), PAUSE_MAX);
    if (!prepared && isNewArchive()) {
      archive.bucket().prepare();
    }
    prepared = true;
    Permissions.check(archive, shared.store().identity().memberId());
    permitted = true;
  }

  /** The directory of any other archive is missing because its disk isn't mounted. */
  private boolean isNewArchive() throws LogException {
    Store store = shared.store();
    ArchiveNote note = ArchiveNotes.of(store.backupNotes(), store.head().clusterId()).note();
    return !shared.config().restoreIfEmpty() && !note.getUrl().equals(archive.toString());
  }

  boolean isWriterDue() {
    return writer.isDue();
  }

  /** Fails if the leader doesn't write the archive. */
  void writer() throws IOException {
    writer.after(Archiver.FENCE_PERIOD);
    Pulse now = archive.pulse();
    if (!Objects.equals(now, pulse)) {
      pulse = now;
      pulseMillis = shared.clocks().millis();
    }
    if (shared.clocks().since(pulseMillis).compareTo(WRITERLESS_MAX) >= 0 && !isOlderWriter()) {
      throw new ArchiveException(
          "no instance writes "
              + archive
              + ". Give the leader the same --backup-url, or read its log");
    }
  }

  /** Older versions write no pulses. */
  private boolean isOlderWriter() throws BucketException {
    List<Long> claims = archive.claims();
    Claim claim = claims.isEmpty() ? null : archive.claim(claims.getLast());
    return claim != null && claim.getPulseMs() == 0;
  }
}
