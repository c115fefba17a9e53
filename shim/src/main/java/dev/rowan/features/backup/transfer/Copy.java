package dev.rowan.features.backup.transfer;

import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.Progress;
import dev.rowan.dialects.ContinuityCheck;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.LogScans;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.snapshot.Restore;
import dev.rowan.features.backup.snapshot.RestoreReport;
import dev.rowan.features.backup.snapshot.RestoreTarget;
import dev.rowan.features.backup.snapshot.RowSink;
import dev.rowan.features.backup.snapshot.SnapshotBucket;
import dev.rowan.features.history.HistoryImage;
import dev.rowan.features.history.HistoryRejection;
import dev.rowan.features.quorum.StoppedStore;
import dev.rowan.proto.rowanpb.Moment;
import io.grpc.StatusRuntimeException;
import org.jspecify.annotations.Nullable;

/**
 * Copies a Rowan store from one database into another, including all revisions, leases, users,
 * roles and alarms. The source is read from a single consistent snapshot. Unless the source is a
 * file, servers may keep using it during the copy.
 */
public final class Copy {
  private Copy() {}

  /**
   * Copies a store.
   *
   * @param at the point in time to copy, without earlier revisions; null to copy all revisions
   * @throws CommandException if the source doesn't exist, the target isn't empty, or any step
   *     fails. In that case the target stays empty, unless the message says otherwise
   */
  public static RestoreReport copy(
      Endpoint from, Endpoint to, @Nullable Moment at, Progress progress) throws CommandException {
    try (StoppedStore store =
            at == null
                ? StoppedStore.open(from, from.spoolDirectory())
                : StoppedStore.openPast(from);
        RestoreTarget target = RestoreTarget.open(to)) {
      Head head = read(store.log(), at, target::add, target::add, progress);
      return target.finish(head.revision(), head.compactRevision());
    } catch (LogException e) {
      throw new CommandException(Restore.explain(e, to.toString()), e);
    } catch (StatusRuntimeException e) {
      throw new CommandException(HistoryRejection.messageOf(e), e);
    }
  }

  /** Receives the meta rows that a snapshot would contain. */
  interface MetaSink {
    void add(MetaRow row) throws LogException;
  }

  /** Reads a store, checks that no revision is missing, and returns its head. */
  static Head read(
      RevisionLog source, @Nullable Moment at, RowSink rows, MetaSink meta, Progress progress)
      throws LogException {
    try {
      CopyVisitor reading = new CopyVisitor(rows, meta, progress);
      if (at == null) {
        source.scan(Long.MAX_VALUE, reading);
      } else {
        HistoryImage.of(source, at).scan(reading);
      }
      Head head = reading.head;
      if (head == null) {
        throw new IllegalStateException("the scan did not report a head");
      }
      reading.continuity.end(head.revision());
      return head;
    } catch (Aborted e) {
      throw e.why;
    }
  }

  /**
   * Thrown to abort the scan of the source when a row can't be copied. It is unchecked because a
   * scan visitor can't throw checked exceptions.
   */
  private static final class Aborted extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final LogException why;

    private Aborted(LogException why) {
      super(why);
      this.why = why;
    }
  }

  private static final class CopyVisitor implements LogScans.ScanVisitor {
    private final RowSink rows;
    private final MetaSink meta;
    private final Progress progress;
    private @Nullable Head head;
    private long revision;
    private ContinuityCheck continuity = new ContinuityCheck(1);

    private CopyVisitor(RowSink rows, MetaSink meta, Progress progress) {
      this.rows = rows;
      this.meta = meta;
      this.progress = progress;
    }

    @Override
    public boolean head(Head found) {
      head = found;
      revision = found.revision();
      continuity = new ContinuityCheck(Math.max(1, found.compactRevision()));
      return true;
    }

    @Override
    public void meta(MetaRow row) {
      if (SnapshotBucket.of(row.bucket()) != null) {
        unchecked(() -> meta.add(row));
      }
    }

    @Override
    public void row(LogRow row) {
      unchecked(() -> continuity.next(row.id()));
      unchecked(() -> rows.add(row));
      progress.at(row.revision(), revision);
    }
  }

  private interface Step {
    void run() throws LogException;
  }

  private static void unchecked(Step step) {
    try {
      step.run();
    } catch (LogException e) {
      throw new Aborted(e);
    }
  }
}
