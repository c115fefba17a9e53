package dev.rowan.store.lease;

import com.google.common.annotations.VisibleForTesting;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.base.etcd.EtcdError;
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
 * Tracks all leases, with their attached keys and their expiry times. Only the sequencer thread
 * uses this class.
 *
 * <p>{@link #rollback} undoes the changes since the last {@link #commit}. Renewals are not rolled
 * back, because they don't modify the store.
 */
public final class Lessor {
  /** The maximum TTL in seconds, which is the same as etcd's (L-1). */
  public static final long TTL_SECONDS_MAX = 9_000_000_000L;

  /**
   * The TTL of an expired lease whose keys are being deleted in parts. No client is granted this
   * TTL, and the lease stays expired after a restart or an outage.
   */
  public static final long EXPIRED_TTL_SECONDS = 0;

  /** The heap that a lease uses, excluding its keys. */
  public static final int HEAP_BYTES = 300;

  private static final long NANOS_PER_SECOND = 1_000_000_000L;

  /** The queue of expiry checks is never rebuilt below this size. */
  private static final int REBUILD_CHECKS_MIN = 1_000;

  private static final Comparator<Lease> EARLIEST_FIRST =
      Comparator.comparingLong(lease -> lease.expiryNanos);

  private final LongSupplier nanoTime;
  private final Map<Long, Lease> leases = new HashMap<>();
  private final Deque<Runnable> undo = new ArrayDeque<>();

  /**
   * The time at which each lease is next checked for expiry. A renewal doesn't update this queue;
   * the lease is rescheduled at its next check instead.
   */
  private final PriorityQueue<Expiration> expiryChecks =
      new PriorityQueue<>(Comparator.comparingLong(Expiration::relativeNanos));

  private long originNanos;

  public Lessor(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.originNanos = nanoTime.getAsLong();
  }

  private record Expiration(long relativeNanos, long leaseId) {}

  public static final class Lease {
    private final long id;
    private final Set<ByteString> keys = new HashSet<>();
    private long ttlSeconds;
    private long keyBytes;
    private long expiryNanos;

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

    /** Returns the total length of the attached keys. */
    public long keyBytes() {
      return keyBytes;
    }

    private boolean add(ByteString key) {
      boolean added = keys.add(key);
      keyBytes += added ? key.size() : 0;
      return added;
    }

    private boolean remove(ByteString key) {
      boolean removed = keys.remove(key);
      keyBytes -= removed ? key.size() : 0;
      return removed;
    }
  }

  public int size() {
    return leases.size();
  }

  public @Nullable Lease find(long id) {
    return leases.get(id);
  }

  /**
   * Returns the lease that a client wants to attach a key to or revoke. A lease that is stored as
   * expired isn't found, because clients may have seen the deletion of some of its keys.
   */
  public Lease require(long id) {
    Lease lease = leases.get(id);
    if (lease == null || lease.ttlSeconds == EXPIRED_TTL_SECONDS) {
      throw EtcdError.LEASE_NOT_FOUND.exception();
    }
    return lease;
  }

  /** Adds a lease that expires after its TTL plus {@code extraSeconds}. */
  public void grant(long id, long ttlSeconds, double extraSeconds) {
    Lease lease = new Lease(id, ttlSeconds);
    leases.put(id, lease);
    undo.push(() -> leases.remove(id));
    expireAt(lease, now() + (long) ((ttlSeconds + extraSeconds) * NANOS_PER_SECOND));
  }

  private void expireAt(Lease lease, long expiryNanos) {
    lease.expiryNanos = expiryNanos;
    expiryChecks.add(new Expiration(expiryNanos, lease.id));
    if (expiryChecks.size() > Math.max(REBUILD_CHECKS_MIN, 2L * leases.size())) {
      rebuildExpiryChecks();
    }
  }

  /**
   * Drops the checks of removed leases. They would otherwise stay for the whole TTL, and
   * indefinitely on a follower, which never looks for expired leases.
   */
  private void rebuildExpiryChecks() {
    expiryChecks.clear();
    leases.values().forEach(lease -> expiryChecks.add(new Expiration(lease.expiryNanos, lease.id)));
  }

  @VisibleForTesting
  int expiryCheckCount() {
    return expiryChecks.size();
  }

  /** Adds a lease, or changes the TTL of an existing lease while keeping its attached keys. */
  public void set(long id, long ttlSeconds) {
    Lease lease = leases.get(id);
    if (lease == null) {
      grant(id, ttlSeconds, 0);
      return;
    }
    long oldTtlSeconds = lease.ttlSeconds;
    long oldExpiryNanos = lease.expiryNanos;
    undo.push(() -> {
      lease.ttlSeconds = oldTtlSeconds;
      expireAt(lease, oldExpiryNanos);
    });
    lease.ttlSeconds = ttlSeconds;
    expireAt(lease, expiryIfRenewed(lease));
  }

  /** Removes a lease. The caller is responsible for deleting its keys. */
  public void remove(Lease lease) {
    leases.remove(lease.id);
    undo.push(() -> {
      leases.put(lease.id, lease);
      expiryChecks.add(new Expiration(lease.expiryNanos, lease.id));
    });
  }

  /**
   * Attaches a key to a lease. Does nothing if the lease doesn't exist, or if the id is 0, which
   * means no lease.
   *
   * @param indexKey the index's own array, which the lease shares so that the key is stored once
   */
  public void attach(long leaseId, byte[] indexKey) {
    Lease lease = leases.get(leaseId);
    if (lease == null) {
      return;
    }
    ByteString key = UnsafeByteOperations.unsafeWrap(indexKey);
    if (lease.add(key)) {
      undo.push(() -> lease.remove(key));
    }
  }

  public void detach(long leaseId, ByteString key) {
    Lease lease = leases.get(leaseId);
    if (lease != null && lease.remove(key)) {
      undo.push(() -> lease.add(key));
    }
  }

  /** Resets a lease's remaining time to its full TTL. */
  public void renew(Lease lease) {
    lease.expiryNanos = expiryIfRenewed(lease);
  }

  private long expiryIfRenewed(Lease lease) {
    return now() + lease.ttlSeconds * NANOS_PER_SECOND;
  }

  /** Resets every lease's remaining time to its full TTL, unless that would shorten the lease. */
  public void renewAll() {
    for (Lease lease : leases.values()) {
      lease.expiryNanos = Math.max(lease.expiryNanos, expiryIfRenewed(lease));
    }
  }

  /**
   * Extends every lease to make up for a period during which clients couldn't renew their leases
   * (L-8).
   */
  public void extendAll(long nanos) {
    originNanos += nanos;
  }

  /**
   * Restarts the countdown of all leases, so that the time spent loading the store doesn't count
   * against their TTLs (L-8).
   */
  public void resetClock() {
    originNanos = nanoTime.getAsLong();
  }

  public boolean expired(Lease lease) {
    return lease.ttlSeconds == EXPIRED_TTL_SECONDS || lease.expiryNanos <= now();
  }

  /**
   * Returns the number of seconds until the lease expires, rounded down. The result is negative
   * once the expiry time has passed.
   */
  public long remainingSeconds(Lease lease) {
    return Math.floorDiv(lease.expiryNanos - now(), NANOS_PER_SECOND);
  }

  /**
   * Returns the leases that expired at least {@code overdue} ago, earliest first. A lease that
   * expires in parts counts from its latest part, so that it doesn't hold up the others.
   */
  public List<Lease> expired(int leasesMax, Duration overdue) {
    List<Lease> expired = new ArrayList<>();
    long now = now() - overdue.toNanos();
    List<Expiration> rescheduled = new ArrayList<>();
    Set<Long> seen = new HashSet<>();
    while (expired.size() < leasesMax
        && !expiryChecks.isEmpty()
        && expiryChecks.peek().relativeNanos <= now) {
      Lease lease = leases.get(expiryChecks.remove().leaseId);
      if (lease != null && seen.add(lease.id)) {
        if (lease.expiryNanos <= now) {
          expired.add(lease);
        }
        // The lease is rescheduled even if the caller is about to remove it, because a rollback may
        // restore it.
        rescheduled.add(new Expiration(Math.max(lease.expiryNanos, now + 1), lease.id));
      }
    }
    expiryChecks.addAll(rescheduled);
    expired.sort(EARLIEST_FIRST);
    return expired;
  }

  /** Returns all leases, ordered by expiry time with the earliest first. */
  public List<Lease> byRemainingTime() {
    List<Lease> all = new ArrayList<>(leases.values());
    all.sort(EARLIEST_FIRST);
    return all;
  }

  /** Removes all leases. {@link #rollback} doesn't restore them. */
  public void clear() {
    leases.clear();
    expiryChecks.clear();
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
