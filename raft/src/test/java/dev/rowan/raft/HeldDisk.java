package dev.rowan.raft;

import java.util.concurrent.CountDownLatch;

/**
 * Simulates a stalled disk by blocking the log's thread after an fsync, before the waiting
 * operations are notified.
 */
final class HeldDisk implements RaftMetrics.Observer {
  private final CountDownLatch released = new CountDownLatch(1);

  void release() {
    released.countDown();
  }

  @Override
  public void synced(long nanos) {
    try {
      released.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void pingCompleted(long peerId, long nanos) {}

  @Override
  public void received(long nanos, long syncNanos) {}
}
