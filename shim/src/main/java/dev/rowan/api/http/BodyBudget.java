package dev.rowan.api.http;

import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the memory of all request bodies together, or of all large answers. Bodies arrive before
 * the client is authenticated. Safe for any thread.
 */
final class BodyBudget {
  /** Bodies may take the heap's size divided by this. */
  private static final int HEAP_PART = 8;

  /** Large answers may take the heap's size divided by this. */
  private static final int ANSWERS_HEAP_PART = 2;

  /** Large bodies parsed at the same time. Their objects take more memory than their bytes. */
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

  /** Takes bytes. Returns false if too few are left. */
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

  /** Parses a large body. Waits while too many others are being parsed. */
  void read(Runnable reading) {
    readers.acquireUninterruptibly();
    try {
      reading.run();
    } finally {
      readers.release();
    }
  }
}
