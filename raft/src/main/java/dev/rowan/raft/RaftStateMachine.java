package dev.rowan.raft;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state. It stays identical on all members because they apply the same entries in
 * the same order, so an entry's effect must depend only on the state and the entry.
 *
 * <p><b>Order.</b> One thread at a time, the applier, calls {@link #apply}, {@link #store}, {@link
 * #configured}, {@link #skipped}, {@link #persist} and {@link #install}, in log order and without
 * gaps: after {@link #applied} has returned n, either the next entry is n+1 or a later snapshot is
 * installed. Before the applier starts, the thread that opens the member may install a snapshot
 * that was received earlier.
 *
 * <p><b>Durability.</b> Each of these methods stores its position in the same transaction as its
 * changes, so that {@link #applied} is correct after a crash. Only {@link #persist} must make the
 * state durable, because after a crash the log is replayed from {@link #applied}.
 *
 * <p><b>Blocking and failures.</b> No method may wait for the member's futures, because the applier
 * completes them. An exception from any method stops the member.
 */
public interface RaftStateMachine {

  /**
   * Returns the position of the last applied entry, which must be durable when this method returns.
   * The thread that opens the member calls this method first, and calls it again if an {@link
   * #install} at startup fails.
   */
  LogPosition applied() throws IOException;

  /**
   * Returns the log index of the last membership that was stored by {@link #configured}, or -1 if
   * it is unknown. This method is called after {@link #applied}, to detect Raft files that are
   * older than the state machine.
   */
  default long configuredIndex() {
    return -1;
  }

  /**
   * Returns the entry that removes all other members from the state machine, or null if none is
   * needed. A forced recovery appends this entry when it removes those members from Raft's
   * configuration.
   */
  default @Nullable ByteString soleMemberEntry(long memberId) {
    return null;
  }

  /**
   * Validates a received snapshot before it is allowed to replace the log and the state. It is
   * called on another thread, concurrently with the applier.
   *
   * @throws OtherStoreException if the snapshot comes from a different store than this member's
   */
  default void checkSuccessor(Path file) throws IOException {}

  /** Applies a proposed entry. The entry is committed, so its client may be sent a response. */
  void apply(LogPosition position, ByteString entry) throws IOException;

  /**
   * Stores the applied entries. Storing is deferred until shortly after {@link #apply}, so that
   * several entries share one transaction and clients don't wait for that transaction.
   */
  default void store() throws IOException {}

  /**
   * Reports the new set of members. During a membership change, this may be the union of the old
   * and new sets.
   */
  void configured(LogPosition position, List<Peer> peers) throws IOException;

  /** Skips an entry that has nothing to apply. */
  void skipped(LogPosition position) throws IOException;

  /**
   * Makes the applied entries durable.
   *
   * @return the position up to which entries are durable. The log before that position may be
   *     deleted
   */
  LogPosition persist() throws IOException;

  /** Returns the estimated size of a snapshot in bytes, or 0 if it is unknown. */
  default long snapshotBytes() throws IOException {
    return 0;
  }

  /**
   * Writes a snapshot of the state to a new file, for a member that is too far behind to catch up
   * from the log. Called on another thread, concurrently with the applier. The file need not be
   * fsynced.
   *
   * @return the snapshot's position, which must not precede that of the last {@link #persist}
   */
  LogPosition snapshot(Path file) throws IOException;

  /**
   * Durably replaces the state with another member's snapshot. The file is a verified copy of the
   * one that {@link #snapshot} wrote on that member. The caller deletes the file afterwards, unless
   * this method has moved it. If this method fails, it must leave the file unchanged.
   */
  void install(Path file, LogPosition position) throws IOException;
}
