package dev.rowan.store;

import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.LogScans;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.MetaRows;
import dev.rowan.store.apply.StoreState;
import dev.rowan.store.model.LeaseExpiries;
import dev.rowan.store.model.PruningHold;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Read-only access to the log of a running {@link Store}, for snapshots and backups. Thread-safe.
 * The methods that throw {@link LogException} block on the database.
 */
public final class BackupAccess {
  /** The meta bucket that contains the backup's metadata rows ({@link #notes}). */
  public static final String BUCKET = StoreState.BACKUP_BUCKET;

  private final StoreParts parts;

  BackupAccess(StoreParts parts) {
    this.parts = parts;
  }

  /** Reads the log's head from the database. The result may be newer than this instance's head. */
  public Head head() throws LogException {
    return parts.log.head();
  }

  /** Reads one row, and returns null if the log doesn't contain it. */
  public @Nullable LogRow row(long id) throws LogException {
    return parts.log.rows(new long[] {id}).getFirst();
  }

  public MetaRows metaRows() throws LogException {
    return MetaRows.read(parts.log);
  }

  /** See {@link CommitLog#changesSince(Head, int, Consumer)}. */
  public CommitLog.Changes changesSince(Head known, int rowsMax, Consumer<LogRow> overflow)
      throws LogException {
    return parts.log.changesSince(known, rowsMax, overflow);
  }

  /** Scans the whole log. The caller must have a {@link PruningHold}. */
  public void scan(LogScans.ScanVisitor visitor) throws LogException {
    parts.log.scanUnpruned(visitor);
  }

  /**
   * Prevents the changes after a revision from being pruned from the log, even if they are
   * compacted.
   *
   * @param holder the name to log if the hold times out
   * @return the hold. If some of the changes may already have been pruned, the hold is returned in
   *     the released state
   */
  public PruningHold holdPruning(String holder, long revision, Duration atMost) {
    return parts.pruner.hold(holder, revision, atMost);
  }

  /**
   * Prevents pruning of the rows that the current {@link Store#view}, or any later view, can read.
   */
  public PruningHold holdPruning(String holder, Duration atMost) {
    return parts.pruner.hold(holder, atMost);
  }

  /** Returns the backup's metadata rows, as of the time when this instance loaded the log. */
  public List<MetaRow> notes() {
    return parts.state.backupNotes();
  }

  /**
   * Returns the most recent revisions that were created by lease expiry rather than by a client.
   */
  public LeaseExpiries expiries() {
    return parts.sequencer.expiries();
  }
}
