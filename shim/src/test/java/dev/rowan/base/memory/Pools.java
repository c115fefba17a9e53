package dev.rowan.base.memory;

/** Creates memory pools with the limits that a test needs. */
public final class Pools {

  private Pools() {}

  /** Returns a pool without a cache, whose sizes are in MiB. */
  public static MemoryPool of(long heapMib, long offHeapMib) {
    return new MemoryPool(new PoolSize(heapMib << 20, offHeapMib << 20, 0));
  }

  /** Returns a pool whose index is full at about this size. */
  public static MemoryPool withIndexBytes(long bytes) {
    var pool = new MemoryPool(new PoolSize(bytes, 64 << 20, 8 << 20));
    long heap = bytes;
    while (pool.indexBytesMax() < bytes) {
      heap += bytes - pool.indexBytesMax();
      pool = new MemoryPool(new PoolSize(heap, 64 << 20, 8 << 20));
    }
    return pool;
  }

  /** Charges an account until it has this much left. */
  public static MemoryPool leaving(MemoryPool pool, Account account, long bytes) {
    pool.add(account, pool.free(account) - bytes);
    return pool;
  }

  public static MemoryPool leaving(Account account, long bytes) {
    return leaving(of(256, 64), account, bytes);
  }

  /** Returns the pool of a server that has half of this container as its heap, or 36 of 128 MiB. */
  public static MemoryPool ofContainer(long mib, int features) {
    long heapMib = mib <= 256 ? Math.min(mib / 2, mib - 92) : mib / 2;
    return new MemoryPool(PoolSize.of(heapMib << 20, mib <= 256, features));
  }
}
