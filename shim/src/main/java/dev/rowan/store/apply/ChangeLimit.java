package dev.rowan.store.apply;

import dev.rowan.store.host.MemoryBudget;
import dev.rowan.store.lease.Lessor.Lease;

/**
 * The number of keys that one commit can change without exhausting the heap, which depends on their
 * length, or exceeding the database's limit for a transaction.
 *
 * @param indexUsedBytes the heap that the key index used before the commit
 * @param expiryKeysMax the number of keys that an expiry may delete in one database transaction
 */
public record ChangeLimit(MemoryBudget memory, long indexUsedBytes, long expiryKeysMax) {
  /** A number of changed keys, and their total length in bytes. */
  record Keys(long count, long bytes) {
    static final Keys NONE = new Keys(0, 0);

    static Keys of(Lease lease) {
      return new Keys(lease.keys().size(), lease.keyBytes());
    }

    Keys plus(long moreKeys, long moreBytes) {
      return new Keys(count + moreKeys, bytes + moreBytes);
    }

    private long averageBytes() {
      return bytes / Math.max(1, count);
    }
  }

  /** Returns how many keys of this length can be changed in the memory that is free. */
  long fitting(Keys keys) {
    return memory.changesThatFit(indexUsedBytes, keys.averageBytes());
  }

  /** Returns how many keys of this length can expire in one commit in the memory that is free. */
  long expiring(Keys keys) {
    return Math.min(fitting(keys), expiryKeysMax);
  }

  /** Returns how many keys of this length can be changed at most, however much memory is free. */
  long max(Keys keys) {
    return MemoryBudget.changesMax(keys.averageBytes());
  }
}
