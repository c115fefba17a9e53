package dev.rowan.features.backup.snapshot;

import dev.rowan.proto.etcdserverpb.SnapshotResponse;
import io.grpc.stub.ServerCallStreamObserver;
import java.time.Duration;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;

/**
 * The gRPC call through which one client receives a snapshot. One thread sends the messages, and
 * blocks while the client isn't reading. An event loop signals that thread when the client becomes
 * ready or cancels the call.
 */
final class SnapshotCall {
  /**
   * How long a client may stop reading. The limit is needed because each snapshot occupies a thread
   * from a small pool, and a file as large as the store.
   */
  private static final Duration STALL_MAX = Duration.ofMinutes(5);

  /**
   * The minimum average download speed. A client also gets a grace period of {@link #STALL_MAX}.
   * Without this limit, a very slow client could tie up the file and the thread indefinitely. At
   * this speed, downloading 2 GiB takes 2.3 hours.
   */
  private static final long BYTES_PER_SECOND_MIN = 256L << 10;

  /**
   * The maximum number of buffered bytes. With gRPC's default of 32 KiB, each message would have to
   * wait until the previous one has been sent.
   */
  private static final int UNSENT_BYTES_MAX = 1 << 20;

  private final ServerCallStreamObserver<SnapshotResponse> call;
  private final LongSupplier nanoTime;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();

  /** The deadline by which the client must have received the whole file. */
  private long deadlineNanos;

  /**
   * Wraps a call and registers its handlers. gRPC requires this to happen before the service method
   * returns.
   */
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

  /** Sets the deadline by which the client must have received the given number of bytes. */
  void setDeadlineFor(long bytes) {
    Duration time = STALL_MAX.plusSeconds(bytes / BYTES_PER_SECOND_MIN);
    deadlineNanos = nanoTime.getAsLong() + time.toNanos();
  }

  /**
   * Waits until the client is ready for more data. Returns false if the client has cancelled the
   * call or is too slow.
   */
  boolean awaitReady() throws InterruptedException {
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
