package dev.rowan.features.mirror.takeover;

import dev.rowan.store.host.Clock;
import java.time.Duration;
import java.util.BitSet;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Remembers the revisions and lease renewals that this instance has recently relayed. Thread-safe.
 */
public final class RelayedWrites {
  /**
   * The minimum number of revisions that are remembered. This covers ten minutes at 14,000 writes
   * per second, and takes 1 MiB.
   */
  private static final int RETAINED_REVISIONS = 1 << 23;

  private BitSet bits = new BitSet();

  /** The revision that corresponds to the first bit. */
  private long first;

  /** The time at which each lease was last renewed. */
  private final Map<Long, Long> renewalNanos = new ConcurrentHashMap<>();

  private final Clock clock;

  public RelayedWrites(Clock clock) {
    this.clock = clock;
  }

  public void addRenewal(long leaseId) {
    renewalNanos.put(leaseId, clock.nanoTime());
  }

  boolean hasRenewed(long leaseId, Duration within) {
    Long nanos = renewalNanos.get(leaseId);
    return nanos != null && clock.nanoTime() - nanos <= within.toNanos();
  }

  void forgetRenewals(Duration olderThan) {
    renewalNanos.values().removeIf(nanos -> clock.nanoTime() - nanos > olderThan.toNanos());
  }

  public synchronized void add(long revision) {
    if (revision - first >= 2L * RETAINED_REVISIONS) {
      long kept = revision - RETAINED_REVISIONS;
      bits = between(kept, revision);
      first = kept;
    }
    if (revision >= first) {
      bits.set((int) (revision - first));
    }
  }

  /**
   * Returns a bit set of the relayed revisions in the given inclusive range, where bit 0 is the
   * start of the range.
   */
  synchronized BitSet between(long from, long to) {
    BitSet found = new BitSet();
    int start = Math.clamp(from - first, 0, Integer.MAX_VALUE);
    for (int i = bits.nextSetBit(start); i >= 0 && first + i <= to; i = bits.nextSetBit(i + 1)) {
      found.set(Math.toIntExact(first + i - from));
    }
    return found;
  }
}
