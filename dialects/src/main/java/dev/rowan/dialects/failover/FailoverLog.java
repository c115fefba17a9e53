package dev.rowan.dialects.failover;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.SharedLog;
import org.jspecify.annotations.Nullable;

/** A log on a database server, which another server may replace. */
public interface FailoverLog extends RewindableLog, SharedLog {
  /**
   * The meta bucket of rows that only inform running instances. They are written as removed rows,
   * with their content in the id, and deleted after {@link #NOTICES_KEPT} batches.
   */
  String NOTICE_BUCKET = "notice";

  /** An instance that reads more batches at once may have missed notices. */
  long NOTICES_KEPT = 4096;

  /**
   * Binds the log to one server. From then on, calls that reach another server fail with {@link
   * LogException.ServerChanged}, and batches that a synchronous standby lacks are not returned.
   *
   * @param primary null to fail all those calls until the log is bound again
   */
  void bind(@Nullable Primary primary);

  /** Stores a row of {@link #BUCKET} without appending a batch. Only an inspection returns it. */
  void report(MetaRow row) throws LogException;

  /**
   * Appends batches with their positions and tokens, in one transaction.
   *
   * @param timeMillis as in {@link Batch}
   * @return false if another instance has already appended them
   * @throws LogException as {@link #skip} does
   */
  boolean append(Span batches, long timeMillis, Primary primary) throws LogException;

  /** Whether a promoted replica may accept writes while it is still applying earlier ones. */
  boolean appliesAfterPromotion();
}
