package dev.rowan.features.quorum;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.rowan.dialects.sqlite.MemberFile;
import dev.rowan.raft.RaftMetrics;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;

/** Blocks a running member's access to its store file, to its Raft log, or to both. */
final class StalledDisk implements RaftMetrics.Observer, AutoCloseable {
  enum Part {
    FILE,
    LOG,
    BOTH
  }

  private final CountDownLatch released = new CountDownLatch(1);

  StalledDisk(QuorumLog log, Part part) {
    if (part != Part.FILE) {
      log.member().measures().setObserver(this);
    }
    if (part != Part.LOG) {
      var held = new CompletableFuture<Void>();
      Thread.ofPlatform().start(() -> hold(log.machine().file(), held));
      held.join();
    }
  }

  /**
   * Holds the file's monitor until the stall ends. Every write to the file needs that monitor, so
   * writes block as they would on a stalled disk.
   */
  private void hold(MemberFile file, CompletableFuture<Void> held) {
    synchronized (file) {
      held.complete(null);
      Uninterruptibles.awaitUninterruptibly(released);
    }
  }

  @Override
  public void synced(long nanos) {
    Uninterruptibles.awaitUninterruptibly(released);
  }

  @Override
  public void pingCompleted(long peerId, long nanos) {}

  @Override
  public void received(long nanos, long syncNanos) {}

  @Override
  public void close() {
    released.countDown();
  }
}
