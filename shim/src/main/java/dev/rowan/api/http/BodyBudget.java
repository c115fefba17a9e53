package dev.rowan.api.http;

import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Limits the total memory used by request bodies, or by large responses. Request bodies need a
 * limit because they arrive before the client is authenticated. Thread-safe.
 */
final class BodyBudget {
  /** The heap size is divided by this number to get the budget for request bodies. */
  private static final int HEAP_DIVISOR = 8;

  /**
   * The maximum number of large bodies that are parsed concurrently. The parsed objects need more
   * memory than the raw bytes.
   */
  private static final int CONCURRENT_PARSES_MAX = 4;

  private final LongSupplier bytesMax;
  private final AtomicLong reservedBytes = new AtomicLong();
  private final Semaphore readers = new Semaphore(CONCURRENT_PARSES_MAX);

  BodyBudget(long bytesMax) {
    this(() -> bytesMax);
  }

  BodyBudget(LongSupplier bytesMax) {
    this.bytesMax = bytesMax;
  }

  static BodyBudget ofHeap() {
    return new BodyBudget(Runtime.getRuntime().maxMemory() / HEAP_DIVISOR);
  }

  long reservedBytes() {
    return reservedBytes.get();
  }

  long bytesMax() {
    return bytesMax.getAsLong();
  }

  /** Reserves bytes from the budget. Returns false if not enough are available. */
  boolean tryReserve(long bytes) {
    if (reservedBytes.addAndGet(bytes) <= bytesMax()) {
      return true;
    }
    reservedBytes.addAndGet(-bytes);
    return false;
  }

  void release(long bytes) {
    reservedBytes.addAndGet(-bytes);
  }

  /** Parses a large body. Blocks while too many other bodies are being parsed. */
  void read(Runnable reading) {
    readers.acquireUninterruptibly();
    try {
      reading.run();
    } finally {
      readers.release();
    }
  }
}
