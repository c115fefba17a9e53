package dev.rowan.dialects.failover;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.SharedLog;
import org.jspecify.annotations.Nullable;

/** A log on a database server that may fail over to another server. */
public interface FailoverLog extends RewindableLog, SharedLog {
  /**
   * The meta bucket for notices, which are transient messages to running instances. A notice is
   * stored as a tombstone whose id contains the message. It is deleted after {@link #NOTICES_KEPT}
   * batches.
   */
  String NOTICE_BUCKET = "notice";

  /**
   * The number of batches for which notices are retained. An instance that reads more batches at
   * once may have missed notices.
   */
  long NOTICES_KEPT = 4096;

  /**
   * Binds the log to one server. From then on, calls that reach a different server fail with {@link
   * LogException.ServerChanged}. Reads also omit batches that haven't reached a synchronous
   * standby.
   *
   * @param primary the server, or null to reject every server until the log is bound again
   */
  void bind(@Nullable Primary primary);

  /**
   * Stores a row in {@link #BUCKET} without appending a batch. The row is visible only through
   * {@link #inspect}.
   */
  void report(MetaRow row) throws LogException;

  /**
   * {@inheritDoc}
   *
   * <p>This log also recognizes a batch that other batches have followed. A conflict therefore
   * proves that no earlier attempt appended the batch.
   */
  @Override
  void append(Batch batch) throws LogException;

  /**
   * Appends batches in one transaction, preserving their positions and tokens.
   *
   * @param timeMillis as in {@link Batch}
   * @return false if another instance has already appended them
   * @throws LogException as {@link #skip} does
   */
  boolean append(BatchRange batches, long timeMillis, Primary primary) throws LogException;

  /**
   * Returns whether a promoted replica may accept writes while it is still applying earlier ones.
   */
  boolean appliesAfterPromotion();
}
