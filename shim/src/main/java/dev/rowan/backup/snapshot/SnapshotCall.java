package dev.rowan.backup.snapshot;

import dev.rowan.proto.etcdserverpb.SnapshotResponse;
import io.grpc.stub.ServerCallStreamObserver;
import java.time.Duration;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;

/**
 * The call of one client that receives a snapshot. One thread sends, and waits while the client
 * takes nothing. An event loop reports when the client is ready or cancels.
 */
final class SnapshotCall {
  /**
   * The longest time for which a client may take nothing. Its snapshot occupies a file as large as
   * the store, and one of the few threads.
   */
  private static final Duration STALL_MAX = Duration.ofMinutes(5);

  /**
   * The lowest average speed of a client, which gets {@link #STALL_MAX} on top. Without it, a
   * client could keep file and thread by taking a little now and then. 2 GiB may take 2.3 hours.
   */
  private static final long BYTES_PER_SECOND_MIN = 256L << 10;

  /** With gRPC's default of 32 KiB, each message would wait until the one before it is sent. */
  private static final int UNSENT_BYTES_MAX = 1 << 20;

  private final ServerCallStreamObserver<SnapshotResponse> call;
  private final LongSupplier nanoTime;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();

  /** When the client must have taken the whole file. */
  private long deadlineNanos;

  /** Wraps a call. gRPC requires this before the called method returns. */
  SnapshotCall(ServerCallStreamObserver<SnapshotResponse> call, LongSupplier nanoTime) {
    this.call = call;
    this.nanoTime = nanoTime;
    call.setOnReadyThreshold(UNSENT_BYTES_MAX);
    call.setOnReadyHandler(this::signal);
    call.setOnCancelHandler(this::signal);
  }

  private void signal() {
    lock.lock();
    try {
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Starts the client's time for this many bytes. */
  void startTimeFor(long bytes) {
    Duration time = STALL_MAX.plusSeconds(bytes / BYTES_PER_SECOND_MIN);
    deadlineNanos = nanoTime.getAsLong() + time.toNanos();
  }

  /** Waits until the client takes more. Returns false if it has gone or is too slow. */
  boolean awaitRoom() throws InterruptedException {
    long left = deadlineNanos - nanoTime.getAsLong();
    if (left <= 0) {
      return false;
    }
    long nanos = Math.min(left, STALL_MAX.toNanos());
    lock.lock();
    try {
      while (!call.isReady() && !call.isCancelled() && nanos > 0) {
        nanos = changed.awaitNanos(nanos);
      }
    } finally {
      lock.unlock();
    }
    return call.isReady() && !call.isCancelled();
  }

  void send(SnapshotResponse response) {
    call.onNext(response);
  }

  void complete() {
    call.onCompleted();
  }

  void fail(RuntimeException rejection) {
    if (!call.isCancelled()) {
      call.onError(rejection);
    }
  }
}
