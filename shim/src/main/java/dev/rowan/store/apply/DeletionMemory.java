package dev.rowan.store.apply;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.dialects.DeletionCost;
import dev.rowan.store.apply.ChangeLimit.Keys;
import dev.rowan.store.apply.ResponseRows.NoMemory;
import dev.rowan.store.host.ResponseMemory;

/**
 * Accounts for the heap of a batch's deletions, and rejects those that would exhaust it. Their
 * memory counts as that of a response, so that the value cache and large reads make room for them.
 * Runs on the sequencer's thread.
 */
final class DeletionMemory implements AutoCloseable {
  /** Deletions up to this size are never rejected, so that a full store can be cleaned up. */
  private static final long ALWAYS_ALLOWED_BYTES = 8L << 20;

  /**
   * The share of the free heap that an expiry may use. It leaves a margin, because an expiry that
   * exhausted the heap would recur after every restart.
   */
  private static final double EXPIRY_SHARE = 0.85;

  private final DeletionCost cost;
  private final ResponseMemory memory;
  private final long freeBytes;
  private long bytes;

  /** Creates the account of one batch, which shares {@code freeBytes} with all responses. */
  DeletionMemory(DeletionCost cost, ResponseMemory memory, long freeBytes) {
    this.freeBytes = freeBytes;
    this.cost = cost;
    this.memory = memory;
  }

  /**
   * Reserves the memory for deleting keys.
   *
   * @param revocation whether the keys are those of a lease that is being revoked
   * @param responseBytes the memory of the rows that the batch has read for its responses
   * @throws NoMemory if the deletion doesn't fit. The batch must then be rolled back
   */
  void reserve(Keys keys, boolean revocation, long responseBytes) {
    long more = (revocation ? cost.ofRevocation() : cost).heapBytes(keys.count(), keys.bytes());
    long total = bytes + more;
    if (total <= ALWAYS_ALLOWED_BYTES || more == 0) {
      var _ = memory.add(more);
    } else if (total + responseBytes > freeBytes) {
      long left = Math.max(ALWAYS_ALLOWED_BYTES, freeBytes - responseBytes) - bytes;
      String reason =
          "the heap has room to delete %s keys in one request, not %s. Delete them in parts"
              .formatted(keys.count() * left / more, keys.count());
      throw new NoMemory(EtcdError.REQUEST_TOO_LARGE.status().withDescription(reason), false);
    } else if (!memory.tryAdd(more, freeBytes)) {
      throw new NoMemory(EtcdError.TOO_MANY_REQUESTS.status(), true);
    }
    bytes = total;
  }

  /** Reserves the memory for revoking an expired lease, and returns whether it was free. */
  boolean tryReserveExpiry(Keys keys) {
    long more = cost.heapBytes(keys.count(), keys.bytes());
    boolean free = memory.tryAdd(more, (long) (freeBytes * EXPIRY_SHARE));
    if (free) {
      bytes += more;
    }
    return free;
  }

  /** Returns the memory that has been reserved. */
  long bytes() {
    return bytes;
  }

  @Override
  public void close() {
    var _ = memory.add(-bytes);
    bytes = 0;
  }
}
