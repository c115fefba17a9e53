package dev.rowan.features.mirror.copy;

import com.google.common.collect.Comparators;
import com.google.protobuf.ByteString;
import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.Progress;
import dev.rowan.base.command.TempFile;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.features.backup.snapshot.SnapshotDelta;
import dev.rowan.features.backup.transfer.LiveImport;
import dev.rowan.features.mirror.source.BlockingCalls;
import dev.rowan.features.mirror.source.Source;
import dev.rowan.features.mirror.source.SourceClient;
import dev.rowan.features.mirror.source.SourceLostException;
import dev.rowan.features.mirror.source.SourceWatch;
import dev.rowan.proto.etcdserverpb.StatusResponse;
import dev.rowan.proto.rowanpb.CopyGap;
import dev.rowan.proto.rowanpb.CopyGaps;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.store.model.MirrorRows;
import dev.rowan.store.model.StoreView;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings a mirror up to date if the source's events can't, because the source has compacted them or
 * one revision is too large. It downloads a new snapshot, and applies the differences in one
 * transaction. The mirror is therefore always in a state that the source once had. Runs on the
 * thread of the {@link EventCopier}.
 */
public final class Recopy {
  private static final Logger log = LoggerFactory.getLogger(Recopy.class);

  /**
   * The maximum backoff after a failure, as a multiple of {@link MirrorTiming#compare}. In
   * production, this is five minutes.
   */
  private static final int BACKOFF_INTERVALS_MAX = 30;

  /**
   * How long other instances wait for the leader to perform the recopy, as a multiple of {@link
   * MirrorTiming#compare}.
   */
  private static final int LEADER_GRACE_INTERVALS = 6;

  /**
   * The maximum number of attempts to write one snapshot. An attempt fails if another instance
   * appends a batch concurrently.
   */
  private static final int WRITE_ATTEMPTS_MAX = 5;

  /**
   * The maximum number of gaps in the history that are recorded individually. Older gaps are
   * merged.
   */
  private static final int GAPS_MAX = 100;

  private final LocalCopy copy;
  private final Source source;
  private final MirrorTiming timing;
  private final Path directory;
  private final AtomicLong finished = new AtomicLong();

  /** The revision that the copy must reach, and the time at which this instance learned of it. */
  private long overtakenAt;

  private long noticedNanos;
  private long dueNanos;
  private volatile Duration pause = Duration.ZERO;

  /**
   * Creates an object that recopies the source when needed.
   *
   * @param directory the directory for snapshots and buffered events
   */
  public Recopy(LocalCopy copy, Source source, MirrorTiming timing, Path directory) {
    this.copy = copy;
    this.source = source;
    this.timing = timing;
    this.directory = directory;
  }

  Path directory() {
    return directory;
  }

  /**
   * Returns whether a recopy is needed and the last attempt failed, in which case watches receive
   * no events. May be called from any thread.
   */
  public boolean isFailing() {
    return pause.isPositive() && copy.revision() < copy.ownership().getOvertakenAt();
  }

  /**
   * Returns the number of recopies that this process has completed. May be called from any thread.
   */
  public long finished() {
    return finished.get();
  }

  /**
   * Recopies the source if an attempt is due, and blocks until the attempt finishes.
   *
   * @return a watch that delivers the events after the snapshot, or null if there is no such watch
   */
  @Nullable SourceWatch attempt(Ownership ownership) throws InterruptedException {
    SourceClient inUse = source.ready(ownership);
    if (!isDue(ownership) || inUse == null) {
      return null;
    }
    // This read fails while the database is down, when a download would only burden the source.
    if (BlockingCalls.await(copy.currentOwnership()).getOvertakenAt() <= copy.revision()) {
      return null; // The database already has the new copy.
    }
    copy.divergence.check(ownership.getOvertakenAt());
    SourceClient member = source.openSecondConnection(inUse, ownership);
    SourceWatch watch = null;
    try {
      watch = copyFrom(member);
      pause = Duration.ZERO;
      return watch;
    } catch (IOException | CommandException | LogException e) {
      Duration longest = timing.compare().multipliedBy(BACKOFF_INTERVALS_MAX);
      pause = Comparators.min(longest, pause.multipliedBy(2).plus(timing.poll()));
      dueNanos = timing.clock().nanoTime() + pause.toNanos();
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      log.atError()
          .addKeyValue("error", e.getMessage())
          .addKeyValue("pauseSeconds", pause.toSeconds())
          .log("copying the source again failed; it is retried");
      if (e instanceof CommandException) {
        source.transferFailed(inUse, ownership);
      }
      return null;
    } catch (SnapshotDelta.Diverged e) {
      throw restored(String.valueOf(e.getMessage()));
    } finally {
      if (watch == null) {
        member.closeWhenIdle();
      } else {
        watch.takeOwnershipOfConnection();
      }
    }
  }

  private static SourceLostException restored(String evidence) {
    return SourceLostException.diverged(evidence + ", so it was probably restored from a backup");
  }

  private boolean isDue(Ownership ownership) {
    long now = timing.clock().nanoTime();
    if (overtakenAt != ownership.getOvertakenAt()) {
      overtakenAt = ownership.getOvertakenAt();
      noticedNanos = now;
      dueNanos = now;
      pause = Duration.ZERO;
    }
    return now - dueNanos >= 0
        && (copy.store.leadership().isLeader()
            || now - noticedNanos > LEADER_GRACE_INTERVALS * timing.compare().toNanos());
  }

  /**
   * Downloads and applies a snapshot. The watch is opened before the snapshot, because the source
   * could be compacted again during the import.
   */
  private @Nullable SourceWatch copyFrom(SourceClient member)
      throws IOException,
          CommandException,
          LogException,
          SnapshotDelta.Diverged,
          InterruptedException {
    StatusResponse status = member.status();
    long missed = member.checked(status.getHeader()).getRevision() - copy.revision();
    // etcd needs a Raft log entry for each revision, so more revisions than entries means that a
    // restore bumped the revision. This isn't true of Rowan, so the check skips Rowan servers. It
    // also skips proxies (which list no members), because they may forward to one.
    if (missed > status.getRaftIndex() && !member.isRowan() && !member.members().isEmpty()) {
      throw restored(
          ("the source is %s revisions ahead of the mirror, but its Raft log has had only "
                  + "%s entries")
              .formatted(missed, status.getRaftIndex()));
    }
    long bytes = status.getDbSize();
    // SQLite briefly stores the new rows twice: in its write-ahead log and in the database file.
    long growth = Math.max(0, status.getDbSizeInUse() - copy.store.bytesInUse());
    TempFile.checkSpace(directory, bytes + (copy.store.isShared() ? 0 : 2 * growth));
    long watchedAfter = member.revision();
    SourceWatch watch = SourceWatch.open(member, watchedAfter + 1, directory);
    SourceWatch kept = null;
    try (TempFile snapshot = TempFile.open(directory, bytes)) {
      log.atInfo()
          .addKeyValue("url", member)
          .addKeyValue("bytes", bytes)
          .log("copying the source again");
      if (!LiveImport.download(member.etcd, snapshot, Progress.IGNORED, () -> hasFailed(member))) {
        throw new CommandException(member + " denies permission to take a snapshot");
      }
      write(snapshot, "the snapshot of " + member);
      // The watch is kept only if it continues from the snapshot without a gap. Behind a load
      // balancer, the snapshot may come from a lagging member.
      kept = copy.revision() >= watchedAfter ? watch : null;
      return kept;
    } finally {
      if (kept == null) {
        watch.close();
      }
    }
  }

  /**
   * Returns whether to abandon the snapshot download from the given member. It is abandoned if the
   * member is unresponsive or no longer in use, but only while the mirror has a working connection
   * to the source.
   */
  private boolean hasFailed(SourceClient member) {
    SourceClient inUse = source.ready(copy.ownership());
    return inUse != null && (!inUse.url().equals(member.url()) || !member.isResponsive().join());
  }

  private void write(TempFile snapshot, String name)
      throws IOException,
          CommandException,
          LogException,
          SnapshotDelta.Diverged,
          InterruptedException {
    for (int attempt = 1; ; attempt++) {
      Ownership now = BlockingCalls.await(copy.currentOwnership());
      StoreView view = copy.store.view();
      if (view.revision() >= now.getOvertakenAt()) {
        return; // Another instance finished the recopy first.
      }
      SnapshotDelta delta =
          SnapshotDelta.between(view, now.getOvertakenAt(), snapshot.channel(), name);
      List<MetaRow> notes = List.of(gapsWith(delta), CopyCheck.UNVERIFIED);
      try {
        copy.mirrorStore.extend(view.revision(), bulkLoad -> delta.write(bulkLoad, notes));
      } catch (LogException.Conflict e) {
        if (attempt == WRITE_ATTEMPTS_MAX) {
          throw e;
        }
        continue;
      }
      finished.incrementAndGet();
      log.atInfo()
          .addKeyValue("gapAfterRevision", delta.afterRevision())
          .addKeyValue("gapUntilRevision", delta.untilRevision())
          .addKeyValue("revision", delta.revision())
          .log("copied the source again");
      return;
    }
  }

  private MetaRow gapsWith(SnapshotDelta delta) {
    List<CopyGap> gaps =
        new ArrayList<>(MirrorRows.gaps(copy.mirrorStore.rows().get(MirrorRows.GAPS)));
    gaps.add(
        CopyGap.newBuilder()
            .setAfterRevision(delta.afterRevision())
            .setUntilRevision(delta.untilRevision())
            .build());
    if (gaps.size() > GAPS_MAX) {
      long after = gaps.removeFirst().getAfterRevision();
      gaps.set(0, gaps.getFirst().toBuilder().setAfterRevision(after).build());
    }
    ByteString content = CopyGaps.newBuilder().addAllGaps(gaps).build().toByteString();
    return new MetaRow(MirrorRows.BUCKET, MirrorRows.GAPS, content);
  }
}
