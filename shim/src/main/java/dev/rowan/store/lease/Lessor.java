package dev.rowan.store.lease;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * All leases, with their keys and the times at which they expire. Used by the sequencer's thread
 * alone.
 *
 * <p>{@link #rollback} undoes the changes since the last {@link #commit}. Renewals stay: they don't
 * change the store.
 */
public final class Lessor {
  /** The longest time to live, in seconds. etcd's (L-1). */
  public static final long TTL_SECONDS_MAX = 9_000_000_000L;

  private static final long NANOS_PER_SECOND = 1_000_000_000L;

  private final LongSupplier nanoTime;
  private final Map<Long, Lease> leases = new HashMap<>();
  private final Deque<Runnable> undo = new ArrayDeque<>();

  /** When to check each lease next. A renewal doesn't move the entry: the next check does. */
  private final PriorityQueue<Due> due =
      new PriorityQueue<>(Comparator.comparingLong(Due::relativeNanos));

  private long originNanos;

  public Lessor(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.originNanos = nanoTime.getAsLong();
  }

  private record Due(long relativeNanos, long leaseId) {}

  public static final class Lease {
    private final long id;
    private final long ttlSeconds;
    private final Set<ByteString> keys = new HashSet<>();
    private long endNanos;

    private Lease(long id, long ttlSeconds) {
      this.id = id;
      this.ttlSeconds = ttlSeconds;
    }

    public long id() {
      return id;
    }

    public long ttlSeconds() {
      return ttlSeconds;
    }

    public Collection<ByteString> keys() {
      return keys;
    }
  }

  public int size() {
    return leases.size();
  }

  public @Nullable Lease find(long id) {
    return leases.get(id);
  }

  /** Adds a lease that expires after its time to live and {@code extraSeconds}. */
  public void grant(long id, long ttlSeconds, double extraSeconds) {
    Lease lease = new Lease(id, ttlSeconds);
    lease.endNanos = now() + (long) ((ttlSeconds + extraSeconds) * NANOS_PER_SECOND);
    leases.put(id, lease);
    due.add(new Due(lease.endNanos, id));
    undo.push(() -> leases.remove(id));
  }

  /** Adds a lease, or gives an existing one another time to live. It keeps its keys. */
  public void set(long id, long ttlSeconds) {
    Lease before = leases.get(id);
    if (before != null) {
      remove(before);
    }
    grant(id, ttlSeconds, 0);
    if (before != null) {
      before.keys.forEach(key -> attach(id, key));
    }
  }

  /** Removes a lease. The caller deletes its keys. */
  public void remove(Lease lease) {
    leases.remove(lease.id);
    undo.push(() -> {
      leases.put(lease.id, lease);
      due.add(new Due(lease.endNanos, lease.id));
    });
  }

  /** Attaches a key to a lease. Does nothing if there is no such lease; 0 stands for none. */
  public void attach(long leaseId, ByteString key) {
    Lease lease = leases.get(leaseId);
    if (lease != null && lease.keys.add(key)) {
      undo.push(() -> lease.keys.remove(key));
    }
  }

  public void detach(long leaseId, ByteString key) {
    Lease lease = leases.get(leaseId);
    if (lease != null && lease.keys.remove(key)) {
      undo.push(() -> lease.keys.add(key));
    }
  }

  /** Restarts a lease's time to live. */
  public void renew(Lease lease) {
    lease.endNanos = endIfRenewed(lease);
  }

  private long endIfRenewed(Lease lease) {
    return now() + lease.ttlSeconds * NANOS_PER_SECOND;
  }

  /** Restarts the time to live of every lease, unless more is left of it. */
  public void renewAll() {
    for (Lease lease : leases.values()) {
      lease.endNanos = Math.max(lease.endNanos, endIfRenewed(lease));
    }
  }

  /** Extends every lease, by a time in which clients couldn't renew any (L-8). */
  public void extendAll(long nanos) {
    originNanos += nanos;
  }

  /** Takes back the time that has passed so far, in which the store was still loading (L-8). */
  public void resetClock() {
    originNanos = nanoTime.getAsLong();
  }

  public boolean ended(Lease lease) {
    return lease.endNanos <= now();
  }

  /** Seconds until the lease expires, rounded down; negative afterwards. */
  public long remainingSeconds(Lease lease) {
    return Math.floorDiv(lease.endNanos - now(), NANOS_PER_SECOND);
  }

  /** Finds leases that expired at least this long ago, the earliest first. */
  public List<Lease> ended(int leasesMax, Duration overdue) {
    List<Lease> ended = new ArrayList<>();
    long now = now() - overdue.toNanos();
    List<Due> again = new ArrayList<>();
    Set<Long> seen = new HashSet<>();
    while (ended.size() < leasesMax && !due.isEmpty() && due.peek().relativeNanos <= now) {
      Lease lease = leases.get(due.remove().leaseId);
      if (lease != null && seen.add(lease.id)) {
        if (lease.endNanos <= now) {
          ended.add(lease);
        }
        // Kept for another check even if the caller removes the lease: a rollback may restore it.
        again.add(new Due(Math.max(lease.endNanos, now + 1), lease.id));
      }
    }
    due.addAll(again);
    return ended;
  }

  /** All leases, the first to expire in front. */
  public List<Lease> byRemainingTime() {
    List<Lease> all = new ArrayList<>(leases.values());
    all.sort(Comparator.comparingLong((Lease lease) -> lease.endNanos));
    return all;
  }

  /** Forgets all leases. {@link #rollback} doesn't restore them. */
  public void clear() {
    leases.clear();
    due.clear();
    undo.clear();
  }

  public void commit() {
    undo.clear();
  }

  public void rollback() {
    while (!undo.isEmpty()) {
      undo.pop().run();
    }
  }

  private long now() {
    return nanoTime.getAsLong() - originNanos;
  }
}
