package dev.rowan.base.memory;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.LongConsumer;

/**
 * Divides a server's memory among the {@link Account}s. Each account has a guaranteed minimum, and
 * borrows what the others don't use. The cache shrinks whenever another account needs its memory.
 * Thread-safe.
 *
 * <pre>
 * pool 208   index 100   queues 30   the other minimums 36
 * free for responses: their minimum of 12, plus 42. Once the queues are empty, 25 more
 * </pre>
 */
@SuppressWarnings("EnumOrdinal") // The arrays are indexed by account, and never stored.
public final class MemoryPool {

  private static final Account[] ACCOUNTS = Account.values();

  private final PoolSize size;
  private final AtomicLongArray used = new AtomicLongArray(ACCOUNTS.length);
  private final long[] minimums = new long[ACCOUNTS.length];
  private final long[] maximums = new long[ACCOUNTS.length];
  private final long indexBytesMax;
  private final ResponseQueue responses;

  private final Object cacheLock = new Object();
  private volatile LongConsumer cache = _ -> {};
  private volatile long cacheBytes = -1;

  @SuppressWarnings("this-escape") // The queue only stores the reference.
  public MemoryPool(PoolSize size) {
    this.size = size;
    Arrays.setAll(minimums, i -> ACCOUNTS[i].minBytes(capacity(ACCOUNTS[i])));
    Arrays.setAll(maximums, i -> ACCOUNTS[i].maxBytes(capacity(ACCOUNTS[i])));
    this.indexBytesMax = max(Account.INDEX);
    this.responses = new ResponseQueue(this);
  }

  /** Returns a pool for a command or a store without further features. */
  public static MemoryPool ofProcess() {
    return new MemoryPool(PoolSize.ofProcess(0));
  }

  public PoolSize size() {
    return size;
  }

  public ResponseQueue responses() {
    return responses;
  }

  private long capacity(Account account) {
    return account.isOnHeap() ? size.heapBytes() : size.offHeapBytes();
  }

  /**
   * Returns the size at which the index is full. It is constant, so that equal servers accept the
   * same stores whatever their load.
   */
  public long indexBytesMax() {
    return indexBytesMax;
  }

  /** Returns what an account is guaranteed. */
  public long min(Account account) {
    return minimums[account.ordinal()];
  }

  public long used(Account account) {
    return used.get(account.ordinal());
  }

  /**
   * Returns how much more an account may take now, which is negative if it is overdrawn. A lasting
   * account disregards what temporary ones have borrowed, because they are about to return it.
   */
  public long free(Account account) {
    return limit(account, account.isTemporary()) - used(account);
  }

  /** Returns the most that an account can have, once no temporary account borrows anything. */
  public long max(Account account) {
    return limit(account, false);
  }

  private long limit(Account account, boolean countTemporary) {
    long left = capacity(account);
    for (Account other : ACCOUNTS) {
      if (other != account && other.isOnHeap() == account.isOnHeap()) {
        long taken = countTemporary || !other.isTemporary() ? used(other) : 0;
        left -= Math.max(taken, minimums[other.ordinal()]);
      }
    }
    return Math.max(minimums[account.ordinal()], Math.min(left, maximums[account.ordinal()]));
  }

  /** Charges an account if that much is free, and returns whether it was. */
  public boolean tryAdd(Account account, long bytes) {
    synchronized (this) {
      if (bytes > 0 && bytes > free(account)) {
        return false;
      }
      used.addAndGet(account.ordinal(), bytes);
    }
    changed(account, bytes < 0);
    return true;
  }

  /**
   * Charges an account for memory that can't be refused, or credits it if the number is negative.
   */
  public void add(Account account, long bytes) {
    if (bytes != 0) {
      used.addAndGet(account.ordinal(), bytes);
      changed(account, bytes < 0);
    }
  }

  /** Records the usage of an account that has a single owner. */
  public void set(Account account, long bytes) {
    if (used.getAndSet(account.ordinal(), bytes) != bytes) {
      changed(account, true);
    }
  }

  /** Returns an empty reservation. */
  public Reservation reservation(Account account) {
    return new Reservation(this, account);
  }

  /** Tells the cache its limit, now and whenever that changes. */
  public void limitCache(LongConsumer resize) {
    cache = resize;
    resizeCache();
  }

  private void changed(Account account, boolean mayAdmit) {
    if (account.isOnHeap() && cacheLimit() != cacheBytes) {
      resizeCache();
    }
    if (mayAdmit) {
      responses.admit();
    }
  }

  /** The limit is rounded down to three binary digits, so that it rarely changes. */
  private long cacheLimit() {
    long bytes = Math.min(free(Account.CACHE), size.cacheBytes() - size.ringBytes());
    return bytes - bytes % Math.max(1, Long.highestOneBit(bytes) / 4);
  }

  private void resizeCache() {
    synchronized (cacheLock) {
      long bytes = cacheLimit();
      cacheBytes = bytes;
      cache.accept(bytes);
    }
  }
}
