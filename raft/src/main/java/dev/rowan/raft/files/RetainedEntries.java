package dev.rowan.raft.files;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rowan.raft.PeerProgress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Retains the log entries that follow a snapshot until the snapshot's receiver has them. Writing,
 * sending and installing a large snapshot takes a long time, so without those entries the receiver
 * would need one snapshot after another.
 *
 * <pre>
 * entry 100   a snapshot for member 3 is started       nothing is deleted
 * entry 900   the snapshot of entry 100 is written     entries from 101 are retained
 * entry 950   member 3 has installed the snapshot      entries from 101 are retained
 * entry 990   member 3 has the entries up to 970       entries from 971 are retained
 * </pre>
 *
 * <p>Thread safe.
 */
final class RetainedEntries {
  /**
   * How long to retain log entries for a snapshot's receiver that reports no progress, as happens
   * while it installs the snapshot.
   */
  static final Duration IDLE_MAX = Duration.ofMinutes(10);

  private final LongSupplier nanoTime;

  /** The snapshots in progress, keyed by the receiving member's id. */
  @GuardedBy("this")
  private final Map<Long, Transfer> transfers = new HashMap<>();

  /**
   * The progress of one snapshot transfer.
   *
   * @param through the last entry that the receiver has, or will have once it installs the
   *     snapshot; -1 while the snapshot is being written
   * @param installed whether the receiver has that entry
   * @param lastProgressNanos the time at which the transfer last made progress
   */
  private record Transfer(long through, boolean installed, long lastProgressNanos) {
    boolean isPassedBy(long index) {
      return through >= 0 && (index > through || (index == through && !installed));
    }

    boolean isFinished(long wanted, long now) {
      boolean idle = now - lastProgressNanos > IDLE_MAX.toNanos();
      return through >= 0 && (idle || (installed && through >= wanted));
    }
  }

  RetainedEntries(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** Records that a snapshot is about to be written for a member. */
  synchronized void writing(long member) {
    transfers.put(member, new Transfer(-1, false, nanoTime.getAsLong()));
  }

  /** Records that the snapshot has been written, and covers all entries up to {@code index}. */
  synchronized void written(long member, long index) {
    transfers.put(member, new Transfer(index, false, nanoTime.getAsLong()));
  }

  /** Records that the snapshot could not be written. */
  synchronized void failed(long member) {
    transfers.remove(member);
  }

  /** Records that the member has received a chunk of its snapshot. */
  synchronized void sent(long member) {
    transfers.computeIfPresent(
        member, (id, copy) -> new Transfer(copy.through, copy.installed, nanoTime.getAsLong()));
  }

  /**
   * Returns the index of the last entry that may be deleted.
   *
   * @param wanted the last entry that could be deleted if no snapshot were in progress
   * @param others the progress of the other members, or empty if this member isn't the leader
   */
  synchronized long deletable(long wanted, List<PeerProgress> others) {
    long now = nanoTime.getAsLong();
    for (PeerProgress other : others) {
      Transfer copy = transfers.get(other.peerId());
      if (copy != null && copy.isPassedBy(other.matchIndex())) {
        transfers.put(other.peerId(), new Transfer(other.matchIndex(), true, now));
      }
    }
    transfers.values().removeIf(copy -> copy.isFinished(wanted, now));
    return transfers.values().stream().mapToLong(Transfer::through).reduce(wanted, Math::min);
  }
}
