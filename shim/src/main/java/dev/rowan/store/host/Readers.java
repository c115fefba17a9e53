package dev.rowan.store.host;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.memory.NoMemory;
import dev.rowan.base.memory.Reservation;
import dev.rowan.base.memory.ResponseQueue;
import dev.rowan.dialects.LogException;
import dev.rowan.telemetry.tracing.CallTrace;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs database reads on the reader threads. An unresponsive database blocks a thread until the
 * driver gives up. The client doesn't wait that long: its call is rejected once the request timeout
 * elapses without progress. A read that lacks memory gives up its thread, and runs again once it
 * has its reservation. Thread-safe.
 */
public final class Readers {
  private static final Logger log = LoggerFactory.getLogger(Readers.class);

  private final Executor executor;
  private final ResponseQueue memory;
  private final Clock clock;
  private final long timeoutNanos;
  private final Set<TimedReply<?>> waiting = ConcurrentHashMap.newKeySet();

  /** When any read last made progress. */
  private volatile long progressNanos;

  /**
   * Creates an instance that runs reads on the given executor.
   *
   * @param executor an executor that rejects tasks when it is saturated
   */
  public Readers(Executor executor, ResponseQueue memory, Clock clock, Duration requestTimeout) {
    this.memory = memory;
    this.progressNanos = clock.nanoTime();
    this.clock = clock;
    this.executor = executor;
    this.timeoutNanos = requestTimeout.toNanos();
  }

  /** A read that sends the response to a call. */
  public interface Task<R> {
    void run(Reply<R> reply) throws LogException;
  }

  /** A read that sends one part of a streamed response. */
  public interface StreamPart {
    /** Reads with the given memory, which is closed afterwards. */
    void run(Reservation memory) throws LogException;
  }

  /** Receives the result of a read. */
  public interface Reply<R> extends StreamObserver<R> {
    /** Records that the database has returned part of the result. */
    void progress();

    /** Returns the response's memory, which isn't empty if the read has waited for it. */
    Reservation memory();
  }

  /**
   * Runs a read, and reports any failure to the client.
   *
   * @throws EtcdException if too many reads are already queued
   */
  public <R> void run(Task<R> task, StreamObserver<R> reply) {
    CallTrace trace = CallTrace.current();
    TimedReply<R> timed = new TimedReply<>(reply, trace);
    trace.enter(CallTrace.Stage.READ_DATABASE);
    try {
      runStreamPart(reserved -> timed.run(task, reserved), timed::onError);
    } catch (EtcdException rejection) {
      var _ = timed.withdraw();
      throw rejection;
    }
  }

  /** Rejects reads that have exceeded their deadline. See {@link Deadlines.WaitingCalls}. */
  public long rejectLate(long nowNanos) {
    // A read that is queued behind others isn't late while those advance.
    waiting.forEach(reply -> reply.extendIfQueued(progressNanos + timeoutNanos));
    return TimedCall.failLate(waiting, nowNanos);
  }

  /**
   * Runs a read for one part of a stream, and reports any failure to the given handler. There is no
   * timeout, because the client decides how long a stream may take.
   *
   * @throws EtcdException if too many reads are already queued
   */
  public void runStreamPart(StreamPart piece, Consumer<Throwable> failed) {
    try {
      executor.execute(() -> runNow(piece, memory.reservation(), failed));
    } catch (RejectedExecutionException e) {
      throw EtcdError.TOO_MANY_REQUESTS.exception();
    }
  }

  private void resume(StreamPart piece, Reservation reserved, Consumer<Throwable> failed) {
    try {
      executor.execute(() -> runNow(piece, reserved, failed));
    } catch (RejectedExecutionException e) {
      reserved.close();
      failed.accept(EtcdError.TOO_MANY_REQUESTS.exception());
    }
  }

  private void runNow(StreamPart piece, Reservation reserved, Consumer<Throwable> failed) {
    try (reserved) {
      piece.run(reserved);
    } catch (NoMemory e) {
      if (e.temporary()) {
        memory.await(e.bytes(), granted -> resume(piece, granted, failed));
      } else {
        failed.accept(e);
      }
    } catch (StatusRuntimeException rejection) {
      failed.accept(rejection);
    } catch (LogException.Corrupt e) {
      log.atError().setCause(e).log("the store is damaged");
      failed.accept(EtcdError.CORRUPT.exception());
    } catch (LogException e) {
      failed.accept(EtcdError.TIMED_OUT.exception());
    } catch (RuntimeException e) {
      log.atError().setCause(e).log("a read failed");
      failed.accept(EtcdError.INTERNAL.exception());
    }
  }

  /**
   * The reply to a unary call whose response is built on a reader thread. It completes the call
   * automatically.
   */
  private final class TimedReply<R> extends TimedCall implements Reply<R> {
    private final StreamObserver<R> reply;
    private volatile @Nullable Reservation reserved;

    /** Creates a reply that stays in {@code waiting} until it is sent. */
    TimedReply(StreamObserver<R> reply, CallTrace trace) {
      super(clock.nanoTime() + timeoutNanos, trace);
      this.reply = reply;
      waiting.add(this);
    }

    /** Runs one attempt. The timeout is suspended while the read waits for memory. */
    void run(Task<R> task, Reservation attempt) throws LogException {
      if (claimed()) {
        return;
      }
      if (reserved != null) {
        progress();
        waiting.add(this);
      }
      reserved = attempt;
      try {
        task.run(this);
      } catch (NoMemory e) {
        waiting.remove(this);
        throw e;
      }
    }

    void extendIfQueued(long nanos) {
      if (reserved == null && nanos - deadlineNanos() > 0) {
        extend(nanos);
      }
    }

    @Override
    public Reservation memory() {
      return Objects.requireNonNull(reserved);
    }

    @Override
    public void progress() {
      long now = clock.nanoTime();
      progressNanos = now;
      extend(now + timeoutNanos);
    }

    /**
     * Claims the right to respond to the call. Returns false if the call already has a response.
     */
    boolean withdraw() {
      waiting.remove(this);
      return claim();
    }

    @Override
    public void onNext(R response) {
      if (withdraw()) {
        reply.onNext(response);
        reply.onCompleted();
      }
    }

    @Override
    public void onError(Throwable error) {
      if (withdraw()) {
        reply.onError(error);
      }
    }

    @Override
    protected void respondWithError(EtcdException error) {
      waiting.remove(this);
      reply.onError(error);
    }

    /** Does nothing, because sending the response has already completed the call. */
    @Override
    public void onCompleted() {}
  }
}
