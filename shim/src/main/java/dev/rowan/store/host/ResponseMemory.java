package dev.rowan.store.host;

import com.github.benmanes.caffeine.cache.Policy;
import dev.rowan.support.Memory;
import io.grpc.Status;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * The heap for all responses under construction, which is the part that the key index leaves. The
 * value cache is emptied for as long as responses need its memory. Thread-safe.
 */
public final class ResponseMemory {
  private final MemoryBudget budget;
  private final Policy.Eviction<?, ?> cache;
  private final long cacheBytes;
  private final AtomicLong heldBytes = new AtomicLong();
  private volatile LongSupplier indexBytes = () -> 0;
  private volatile LongSupplier jsonBytes = () -> 0;
  private volatile boolean cacheSuspended;

  public ResponseMemory(MemoryBudget budget, Policy.Eviction<?, ?> cache) {
    this.budget = budget;
    this.cache = cache;
    this.cacheBytes = cache.getMaximum();
  }

  /**
   * Returns the size of the largest response that counts as small under the given limit. Small
   * responses are allowed even when large ones have used up the memory.
   */
  public static long smallBytesMax(long bytesMax) {
    return bytesMax / 64;
  }

  /** Returns the error for a response that can never fit, in the words of etcd's gRPC library. */
  public static Status tooLarge(long bytes, long bytesMax) {
    return Status.RESOURCE_EXHAUSTED.withDescription(
        "grpc: trying to send message larger than max (" + bytes + " vs. " + bytesMax + ")");
  }

  /** Leaves room for the key index. */
  public void shareWithIndex(LongSupplier usedBytes) {
    indexBytes = usedBytes;
  }

  /** Leaves room for the finished responses that the JSON gateway holds. */
  public void shareWithGateway(LongSupplier usedBytes) {
    jsonBytes = usedBytes;
  }

  /** Returns the size limit for a response that doesn't compete with others. */
  public long bytesMax() {
    return bytesBeside(0);
  }

  /** Returns whether responses can fill the heap, so that uncounted memory may not fit. */
  public boolean isScarce() {
    return Memory.isTinyHeap() || bytesBeside(cacheBytes) < budget.responseBytes();
  }

  /** Returns the limit for the JSON gateway, which can't use the cache's memory. */
  public long jsonBytesMax() {
    return bytesBeside(cacheBytes);
  }

  /** Returns the current limit for all responses together. */
  public long totalBytesMax() {
    return bytesBeside(jsonBytes.getAsLong());
  }

  private long bytesBeside(long otherBytes) {
    return budget.responseBytesThatFit(indexBytes.getAsLong() + otherBytes);
  }

  /** Adds to the memory in use, or subtracts if the number is negative, and returns the total. */
  public long add(long bytes) {
    long held = heldBytes.addAndGet(bytes);
    updateCache();
    return held;
  }

  /** Adds to the memory in use if the total stays within its limit, and returns whether it did. */
  public boolean tryAdd(long bytes) {
    return tryAdd(bytes, totalBytesMax());
  }

  /** Like {@link #tryAdd(long)}, with the given limit for the total. */
  public boolean tryAdd(long bytes, long totalBytesMax) {
    long held;
    do {
      held = heldBytes.get();
      if (held + bytes > totalBytesMax) {
        return false;
      }
    } while (!heldBytes.compareAndSet(held, held + bytes));
    updateCache();
    return true;
  }

  private void updateCache() {
    if (needsCacheMemory() != cacheSuspended) {
      resizeCache();
    }
  }

  private boolean needsCacheMemory() {
    long free = budget.bytesLeft(indexBytes.getAsLong() + jsonBytes.getAsLong() + cacheBytes);
    return free < budget.responseBytes()
        && heldBytes.get() > Math.max(free, smallBytesMax(budget.responseBytes()));
  }

  private synchronized void resizeCache() {
    cacheSuspended = needsCacheMemory();
    cache.setMaximum(cacheSuspended ? 0 : cacheBytes);
  }
}
