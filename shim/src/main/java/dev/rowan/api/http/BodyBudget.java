package dev.rowan.api.http;

import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the total memory used by request bodies, or by large responses. Request bodies need a
 * limit because they arrive before the client is authenticated. Thread-safe.
 */
final class BodyBudget {
  /** The heap size is divided by this number to get the budget for request bodies. */
  private static final int HEAP_PART = 8;

  /** The heap size is divided by this number to get the budget for large responses. */
  private static final int ANSWERS_HEAP_PART = 2;

  /**
   * The maximum number of large bodies that are parsed concurrently. The parsed objects need more
   * memory than the raw bytes.
   */
  private static final int READ_AT_A_TIME = 4;

  private final long bytesMax;
  private final AtomicLong held = new AtomicLong();
  private final Semaphore readers = new Semaphore(READ_AT_A_TIME);

  BodyBudget(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  static BodyBudget ofHeap() {
    return new BodyBudget(Runtime.getRuntime().maxMemory() / HEAP_PART);
  }

  static BodyBudget forAnswers() {
    return new BodyBudget(Runtime.getRuntime().maxMemory() / ANSWERS_HEAP_PART);
  }

  long bytesMax() {
    return bytesMax;
  }

  /** Reserves bytes from the budget. Returns false if not enough are available. */
  boolean take(long bytes) {
    if (held.addAndGet(bytes) <= bytesMax) {
      return true;
    }
    held.addAndGet(-bytes);
    return false;
  }

  void giveBack(long bytes) {
    held.addAndGet(-bytes);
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
