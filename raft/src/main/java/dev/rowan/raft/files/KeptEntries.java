package dev.rowan.raft.files;

import dev.rowan.raft.PeerProgress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Retains the log's entries that follow a copy of the store, until the copy's receiver has them.
 * Writing, sending and installing a large copy takes long. Without those entries, the receiver
 * would need one copy after another.
 *
 * <pre>
 * entry 100   a copy for member 3 is begun         nothing is deleted
 * entry 900   the copy is written, at entry 100    101 and later entries stay
 * entry 950   member 3 has installed it            101 and later entries stay
 * entry 990   member 3 has the entries up to 970   971 and later entries stay
 * </pre>
 *
 * <p>Any thread.
 */
final class KeptEntries {
  /** Longest time without progress, such as the installation of a copy. */
  static final Duration IDLE_MAX = Duration.ofMinutes(10);

  private final LongSupplier nanoTime;

  /** By the receiving member. Guarded by this object. */
  private final Map<Long, Copy> copies = new HashMap<>();

  /**
   * @param through the last entry that the receiver has, or will have with the copy; -1 while the
   *     copy is being written
   * @param installed whether the receiver has that entry
   * @param usedNanos time of the last progress
   */
  private record Copy(long through, boolean installed, long usedNanos) {
    boolean isPassedBy(long index) {
      return through >= 0 && (index > through || (index == through && !installed));
    }

    boolean isOver(long wanted, long now) {
      boolean idle = now - usedNanos > IDLE_MAX.toNanos();
      return through >= 0 && (idle || (installed && through >= wanted));
    }
  }

  KeptEntries(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** Records that a copy is about to be written for a member. */
  synchronized void writing(long member) {
    copies.put(member, new Copy(-1, false, nanoTime.getAsLong()));
  }

  /** Records that the copy is written, with all entries up to an index. */
  synchronized void written(long member, long index) {
    copies.put(member, new Copy(index, false, nanoTime.getAsLong()));
  }

  /** Records that the copy could not be written. */
  synchronized void failed(long member) {
    copies.remove(member);
  }

  /** Records that the member has received a piece of its copy. */
  synchronized void sent(long member) {
    copies.computeIfPresent(
        member, (id, copy) -> new Copy(copy.through, copy.installed, nanoTime.getAsLong()));
  }

  /**
   * Returns the last entry that may be deleted.
   *
   * @param wanted the last entry that isn't needed otherwise
   * @param others the progress of the other members; empty if this one doesn't lead
   */
  synchronized long deletable(long wanted, List<PeerProgress> others) {
    long now = nanoTime.getAsLong();
    for (PeerProgress other : others) {
      Copy copy = copies.get(other.peerId());
      if (copy != null && copy.isPassedBy(other.matchIndex())) {
        copies.put(other.peerId(), new Copy(other.matchIndex(), true, now));
      }
    }
    copies.values().removeIf(copy -> copy.isOver(wanted, now));
    return copies.values().stream().mapToLong(Copy::through).reduce(wanted, Math::min);
  }
}
