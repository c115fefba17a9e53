package dev.rowan.store.host;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.dialects.LogException;
import dev.rowan.telemetry.tracing.CallTrace;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs reads that may ask the database, on the readers' threads. A database that doesn't answer
 * holds a thread for as long as its driver waits. The client doesn't wait for that: it is rejected
 * when the request's time is over without progress. Any thread.
 */
public final class Readers {
  private static final Logger log = LoggerFactory.getLogger(Readers.class);

  private final Executor executor;
  private final Clock clock;
  private final long timeoutNanos;
  private final Set<TimedReply<?>> waiting = ConcurrentHashMap.newKeySet();

  /**
   * Runs reads on the given threads.
   *
   * @param executor rejects what it has no room for
   */
  public Readers(Executor executor, Clock clock, Duration requestTimeout) {
    this.clock = clock;
    this.executor = executor;
    this.timeoutNanos = requestTimeout.toNanos();
  }

  /** A read, which answers the call. */
  public interface Task<R> {
    void run(Reply<R> reply) throws LogException;
  }

  /** A read that sends a piece of a stream. */
  public interface Piece {
    void run() throws LogException;
  }

  /** Takes the answer of a read. */
  public interface Reply<R> extends StreamObserver<R> {
    /** Notes that the database has answered a part of the read. */
    default void progress() {}
  }

  /**
   * Runs a read and answers its failures.
   *
   * @throws EtcdException if too many reads wait already
   */
  public <R> void run(Task<R> task, StreamObserver<R> reply) {
    CallTrace trace = CallTrace.current();
    TimedReply<R> timed = new TimedReply<>(reply, trace);
    trace.enter(CallTrace.Stage.READ_DATABASE);
    try {
      runPiece(() -> task.run(timed), timed::onError);
    } catch (EtcdException rejection) {
      var _ = timed.withdraw();
      throw rejection;
    }
  }

  /** Rejects expired reads, as {@link Deadlines.WaitingCalls}. */
  public long rejectLate(long nowNanos) {
    return TimedCall.failLate(waiting, nowNanos);
  }

  /**
   * Runs a read for a piece of a stream and answers its failures. It has no time limit: the client
   * decides how long a stream may take.
   *
   * @throws EtcdException if too many reads wait already
   */
  public void runPiece(Piece piece, Consumer<Throwable> failed) {
    try {
      executor.execute(() -> runNow(piece, failed));
    } catch (RejectedExecutionException e) {
      throw EtcdError.TOO_MANY_REQUESTS.exception();
    }
  }

  private static void runNow(Piece piece, Consumer<Throwable> failed) {
    try {
      piece.run();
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

  /** The reply to a unary call whose response a reader's thread makes. Ends the call by itself. */
  private final class TimedReply<R> extends TimedCall implements Reply<R> {
    private final StreamObserver<R> reply;

    /** Makes a reply that is in {@code waiting} until it is given. */
    TimedReply(StreamObserver<R> reply, CallTrace trace) {
      super(clock.nanoTime() + timeoutNanos, trace);
      this.reply = reply;
      waiting.add(this);
    }

    @Override
    public void progress() {
      extend(clock.nanoTime() + timeoutNanos);
    }

    /**
     * Gives the call back to its caller, who answers it. Returns false if it is answered already.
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
    protected void answerError(EtcdException error) {
      waiting.remove(this);
      reply.onError(error);
    }

    /** Does nothing: the response has ended the call. */
    @Override
    public void onCompleted() {}
  }
}
