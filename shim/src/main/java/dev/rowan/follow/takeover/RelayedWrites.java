package dev.rowan.follow.takeover;

import dev.rowan.store.host.Clock;
import java.time.Duration;
import java.util.BitSet;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The last revisions and renewals that this instance has relayed. Safe for any thread. */
public final class RelayedWrites {
  /** Revisions that are remembered at least: ten minutes of 14,000 writes a second, in 1 MiB. */
  private static final int KEPT = 1 << 23;

  private BitSet bits = new BitSet();

  /** The revision of the first bit. */
  private long first;

  /** When each lease was last renewed. */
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
    if (revision - first >= 2L * KEPT) {
      long kept = revision - KEPT;
      bits = between(kept, revision);
      first = kept;
    }
    if (revision >= first) {
      bits.set((int) (revision - first));
    }
  }

  /** One bit for each revision from one to another, both included. */
  synchronized BitSet between(long from, long to) {
    BitSet found = new BitSet();
    int start = Math.clamp(from - first, 0, Integer.MAX_VALUE);
    for (int i = bits.nextSetBit(start); i >= 0 && first + i <= to; i = bits.nextSetBit(i + 1)) {
      found.set(Math.toIntExact(first + i - from));
    }
    return found;
  }
}
