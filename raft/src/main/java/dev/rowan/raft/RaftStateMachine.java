package dev.rowan.raft;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state. Members keep it equal by applying the same entries in the same order, so an
 * entry's effect must depend on the state and the entry alone.
 *
 * <p><b>Order.</b> One thread at a time, the applier, calls {@link #apply}, {@link #store}, {@link
 * #configured}, {@link #passed}, {@link #persist} and {@link #install}, in the order of the log and
 * without gaps: after {@link #applied} returned n, the next entry is n+1, or a later snapshot is
 * installed. Before the applier starts, the thread that opens the member may install a snapshot
 * that was received earlier.
 *
 * <p><b>Durability.</b> Each of these methods stores its position in the same transaction as its
 * changes, so that {@link #applied} is right after a crash. Only {@link #persist} must make the
 * state durable: after a crash the log's entries from {@link #applied} on are applied again.
 *
 * <p><b>Waiting and failures.</b> No method may wait for the member's futures, because the applier
 * completes them. An exception from any method stops the member.
 */
public interface RaftStateMachine {

  /**
   * The position of the last applied entry, which is durable on return. Called first, by the thread
   * that opens the member, and again if an {@link #install} there failed.
   */
  LogPosition applied() throws IOException;

  /**
   * The index of the last call of {@link #configured} that the state has stored; -1 if it isn't
   * known. Called after {@link #applied}. It shows whether the files of the log are outdated.
   */
  default long configuredIndex() {
    return -1;
  }

  /**
   * The entry that removes all other members from the state; null if none is needed. A forced
   * recovery appends it together with its change of Raft's members.
   */
  default @Nullable ByteString alone(long memberId) {
    return null;
  }

  /**
   * Checks a received snapshot before it may replace the log and the state. Called by another
   * thread while entries are being applied.
   *
   * @throws OtherStoreException if the snapshot doesn't descend from this state
   */
  default void checkSuccessor(Path file) throws IOException {}

  /** Applies a proposed entry. It is committed, so its client may be answered. */
  void apply(LogPosition position, ByteString entry) throws IOException;

  /**
   * Stores the applied entries. Called shortly after they were applied, so that several share one
   * transaction and no client waits for it.
   */
  default void store() throws IOException {}

  /** Reports the new set of members. During a change this may be the union of both sets. */
  void configured(LogPosition position, List<Peer> peers) throws IOException;

  /** Skips an entry that has nothing to apply. */
  void passed(LogPosition position) throws IOException;

  /**
   * Makes the applied entries durable.
   *
   * @return the position up to which they are. The log before it may be deleted
   */
  LogPosition persist() throws IOException;

  /** About how many bytes a snapshot will have; 0 if that isn't known. */
  default long snapshotBytes() throws IOException {
    return 0;
  }

  /**
   * Writes a snapshot of the state to a new file, for a member that needs entries which the log
   * doesn't have any more. Called by another thread while entries are being applied. The file need
   * not be fsynced.
   *
   * @return the snapshot's position, not before the last {@link #persist}
   */
  LogPosition snapshot(Path file) throws IOException;

  /**
   * Replaces the state with another member's snapshot, durably. The file is a verified copy of the
   * one that {@link #snapshot} wrote there. It is deleted afterwards, unless this method moved it.
   * If this method fails, it leaves the file as it is.
   */
  void install(Path file, LogPosition position) throws IOException;
}
