package dev.rowan.store.maintenance;

import com.google.common.base.Stopwatch;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogMaintenance;
import dev.rowan.proto.etcdserverpb.DefragmentResponse;
import dev.rowan.store.commit.Sequencer;
import dev.rowan.telemetry.metrics.Metrics;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Defragments the log (M-3). If this instance has exclusive use of the log, the sequencer
 * defragments it in short steps between batches; a shared log is defragmented concurrently with
 * appends. The store's size is measured before the response is sent, so that the client can disarm
 * the NOSPACE alarm immediately afterwards.
 *
 * <p>Defragmentation may take longer than a client is willing to wait, in which case the client
 * retries. All requests that arrive during a run therefore share the next run, which is skipped if
 * all of them have been cancelled. Thread-safe; a single thread does the work.
 */
public final class Defragmenter {
  /** The maximum number of requests that can be queued for the next run. */
  private static final int QUEUED_MAX = 100;

  private static final Duration PAUSE_MAX = Duration.ofMillis(20);

  /** How much shorter than its step a pause is if nothing has been written since the last one. */
  private static final int IDLE_PAUSE_DIVISOR = 16;

  /**
   * The timeout for one step. The usual request timeout doesn't apply, because the first step on an
   * old database file rewrites the entire file.
   */
  private static final Duration STEP_MAX = Duration.ofDays(1);

  private static final Logger log = LoggerFactory.getLogger(Defragmenter.class);

  private final Work work;
  private final LongSupplier position;
  private final StoreSize size;
  private final Executor thread;
  private final Metrics metrics;
  private final List<StreamObserver<DefragmentResponse>> waiting = new ArrayList<>();
  private boolean running;

  /** Performs one defragmentation step, and returns whether more steps remain. */
  interface Work {
    boolean step() throws LogException, InterruptedException;
  }

  /**
   * Creates a defragmenter.
   *
   * @param thread a dedicated thread for defragmentation
   */
  public Defragmenter(
      LogMaintenance revisionLog,
      Sequencer sequencer,
      StoreSize size,
      Executor thread,
      Metrics metrics) {
    this(
        () -> sequencer.runMaintenance(revisionLog::defragment, STEP_MAX),
        () -> sequencer.head().position(),
        size,
        thread,
        metrics);
  }

  /**
   * @param position supplies the log's position, which shows whether clients are writing
   */
  Defragmenter(Work work, LongSupplier position, StoreSize size, Executor thread, Metrics metrics) {
    this.position = position;
    this.work = work;
    this.size = size;
    this.thread = thread;
    this.metrics = metrics;
  }

  public void defragment(StreamObserver<DefragmentResponse> reply) {
    if (!enqueue(reply)) {
      reply.onError(EtcdError.TOO_MANY_REQUESTS.exception());
    }
  }

  private synchronized boolean enqueue(StreamObserver<DefragmentResponse> reply) {
    if (waiting.size() >= QUEUED_MAX) {
      return false;
    }
    if (!running) {
      try {
        thread.execute(this::runAll);
      } catch (RejectedExecutionException e) {
        return false;
      }
      running = true;
    }
    waiting.add(reply);
    return true;
  }

  private void runAll() {
    for (List<StreamObserver<DefragmentResponse>> round = nextRound();
        !round.isEmpty();
        round = nextRound()) {
      run(round);
    }
  }

  /** Removes and returns the queued requests, dropping any that their clients have cancelled. */
  private synchronized List<StreamObserver<DefragmentResponse>> nextRound() {
    List<StreamObserver<DefragmentResponse>> next =
        waiting.stream().filter(reply -> !cancelled(reply)).toList();
    waiting.clear();
    running = !next.isEmpty();
    return next;
  }

  private static boolean cancelled(StreamObserver<?> reply) {
    return reply instanceof ServerCallStreamObserver<?> call && call.isCancelled();
  }

  private void run(List<StreamObserver<DefragmentResponse>> round) {
    Stopwatch total = Stopwatch.createStarted();
    metrics.defragmenting(true);
    try {
      long before = position.getAsLong();
      for (Stopwatch step = Stopwatch.createStarted(); work.step(); step.reset().start()) {
        // While clients write, they get half of the time. Without any pause, this thread would
        // reacquire the lock on a quorum member's file before a waiting thread had woken up.
        long now = position.getAsLong();
        long pauseNanos = step.elapsed().toNanos() / (now == before ? IDLE_PAUSE_DIVISOR : 1);
        before = now;
        LockSupport.parkNanos(Math.min(pauseNanos, PAUSE_MAX.toNanos()));
      }
      metrics.defragmented(total.elapsed().toNanos());
      size.measure();
      log.atInfo()
          .addKeyValue("bytes", size.measured().bytes())
          .addKeyValue("bytesInUse", size.measured().bytesInUse())
          .log("defragmented the database");
      round.forEach(Defragmenter::respond);
    } catch (LogException e) {
      log.atWarn().addKeyValue("error", e.getMessage()).log("could not defragment the database");
      fail(round, rejection(e).exception());
    } catch (EtcdException rejection) {
      fail(round, rejection);
    } catch (InterruptedException e) {
      fail(round, EtcdError.STOPPED.exception());
    } catch (RuntimeException e) {
      log.atError().setCause(e).log("defragmentation failed");
      fail(round, EtcdError.INTERNAL.exception());
    } finally {
      metrics.defragmenting(false);
    }
  }

  private static EtcdError rejection(LogException e) {
    return switch (e) {
      case LogException.Full _ -> EtcdError.NO_SPACE;
      case LogException.Corrupt _ -> EtcdError.CORRUPT;
      case LogException.Conflict _,
          LogException.Unavailable _,
          LogException.UnknownOutcome _,
          LogException.Rejected _,
          LogException.Pruned _ ->
          EtcdError.TIMED_OUT;
    };
  }

  private static void respond(StreamObserver<DefragmentResponse> reply) {
    try {
      reply.onNext(DefragmentResponse.getDefaultInstance());
      reply.onCompleted();
    } catch (RuntimeException e) {
      log.atDebug().setCause(e).log("the client disconnected before the response was sent");
    }
  }

  private static void fail(
      List<StreamObserver<DefragmentResponse>> round, EtcdException rejection) {
    for (StreamObserver<DefragmentResponse> reply : round) {
      if (!cancelled(reply)) {
        reply.onError(rejection);
      }
    }
  }
}
