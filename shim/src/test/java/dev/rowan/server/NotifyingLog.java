package dev.rowan.server;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.SharedLog;
import dev.rowan.store.commit.InterceptedLog;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A log that is shared by several instances in this process, each through its own handle. Every
 * instance is notified of an append immediately, but a test can prevent an instance from reading
 * what the others have appended.
 */
final class NotifyingLog {
  private static final Set<String> MUTATING_METHODS =
      Set.of("append", "prune", "idle", "defragment");

  private final RevisionLog log;
  private long position;

  NotifyingLog(RevisionLog log) {
    this.log = log;
  }

  /** Returns the log's position after the last append. */
  synchronized long position() {
    return position;
  }

  /** One instance's handle on the log. */
  final class Access {
    /**
     * The number of batches that this instance has appended, excluding empty ones such as the batch
     * that follows a stall.
     */
    final AtomicInteger appends = new AtomicInteger();

    /** Whether appends fail, as they do on a quorum member that isn't the leader. */
    volatile boolean leaderless;

    private boolean held;
    private long notifiedPosition;

    /** Hides the other instances' appends from this instance until the test releases them. */
    void hold() {
      synchronized (NotifyingLog.this) {
        held = true;
      }
    }

    void release() {
      synchronized (NotifyingLog.this) {
        held = false;
        NotifyingLog.this.notifyAll();
      }
    }

    RevisionLog log() {
      return InterceptedLog.shared((method, arguments) -> {
        return switch (method.getName()) {
          case "awaitAppend" -> awaitAppend((Duration) arguments[0]);
          case "interrupt", "close" -> null;
          default -> {
            if (method.getName().equals("changesSince")) {
              awaitRelease();
            }
            if (leaderless && method.getName().equals("append")) {
              throw new LogException.Unavailable("appending", new IOException("no leader"));
            }
            if (!MUTATING_METHODS.contains(method.getName())) {
              yield method.invoke(log, arguments);
            }
            synchronized (NotifyingLog.this) {
              Object done = method.invoke(log, arguments);
              if (method.getName().equals("append")) {
                appended((Batch) arguments[0]);
              }
              yield done;
            }
          }
        };
      });
    }

    private void appended(Batch batch) {
      if (!batch.rows().isEmpty() || !batch.meta().isEmpty()) {
        appends.incrementAndGet();
      }
      position = batch.expectedPosition() + 1;
      NotifyingLog.this.notifyAll();
    }

    private void awaitRelease() throws InterruptedException {
      synchronized (NotifyingLog.this) {
        while (held) {
          NotifyingLog.this.wait();
        }
      }
    }

    private long awaitAppend(Duration atMost) throws InterruptedException {
      long deadline = System.nanoTime() + atMost.toNanos();
      synchronized (NotifyingLog.this) {
        for (long left = atMost.toMillis();
            position <= notifiedPosition && left > 0;
            left = (deadline - System.nanoTime()) / 1_000_000) {
          NotifyingLog.this.wait(left);
        }
        if (position <= notifiedPosition) {
          return SharedLog.NO_NOTIFICATION;
        }
        notifiedPosition = position;
        return position;
      }
    }
  }
}
