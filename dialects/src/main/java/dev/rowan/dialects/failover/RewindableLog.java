package dev.rowan.dialects.failover;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.DatabaseLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A log that, unlike a quorum's log, can lose acknowledged commits through a restore or a failover.
 * Only the appending thread calls these methods.
 */
public interface RewindableLog extends DatabaseLog {
  /** The meta bucket for the rows that are used to detect lost commits. Snapshots omit it. */
  String BUCKET = "failover";

  /**
   * The state of a log, read in one snapshot.
   *
   * @param rows the meta rows of {@link #BUCKET}
   */
  record Inspected(Primary primary, Head head, List<MetaRow> rows) {}

  /** Reads the state of the log from the current primary, whichever server that is. */
  Inspected inspect() throws LogException;

  /**
   * Returns the token at a position, or null if the log doesn't retain that position.
   *
   * @throws LogException.ServerChanged if a different server responded
   */
  @Nullable Long tokenAt(long position, Primary primary) throws LogException;

  /**
   * Skips ahead to a higher revision by appending a batch without rows, and compacts the log at
   * that revision. Every reader that is at an earlier revision must then reload the log. The
   * history is preserved.
   *
   * @throws LogException as {@link #append} does, or ServerChanged if a different server responded
   */
  void skip(Batch batch, Primary primary) throws LogException;
}
