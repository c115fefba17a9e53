package dev.rowan.store.maintenance;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.Identity;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.proto.etcdserverpb.HashKVRequest;
import dev.rowan.proto.etcdserverpb.HashKVResponse;
import dev.rowan.proto.etcdserverpb.HashResponse;
import dev.rowan.store.host.Clock;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.model.KvHash;
import dev.rowan.store.model.Term;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves Hash and HashKV requests (M-4, M-5) one at a time, on a reader thread. */
public final class HashCalls {
  /**
   * The delay before retrying a hash if the index hasn't yet applied the log's latest compaction.
   */
  private static final Duration RETRY_AFTER = Duration.ofMillis(50);

  private static final Logger log = LoggerFactory.getLogger(HashCalls.class);

  private final Identity identity;
  private final KeyIndex index;
  private final Clock clock;
  private final KvHasher hasher;
  private final CompactionHashes compactions;
  private final LongTasks tasks;
  private final ScheduledExecutorService timer;
  private final long timeoutNanos;

  /**
   * Creates the request handler.
   *
   * @param timeout how long a request may wait for the index to catch up with the log
   */
  public HashCalls(
      Identity identity,
      KeyIndex index,
      RevisionLog revisionLog,
      CompactionHashes compactions,
      LongTasks tasks,
      ScheduledExecutorService timer,
      Duration timeout,
      Clock clock) {
    this.clock = clock;
    this.identity = identity;
    this.index = index;
    this.hasher = new KvHasher(revisionLog);
    this.compactions = compactions;
    this.tasks = tasks;
    this.timer = timer;
    this.timeoutNanos = timeout.toNanos();
  }

  /**
   * Hashes the whole store except the meta row that holds the Raft term, which can change at a
   * startup.
   */
  public void hash(StreamObserver<HashResponse> reply) {
    runAsLongTask(
        () -> {
          int hash = hasher.hashAll(Term.BUCKET);
          long revision = index.view().revision();
          respond(
              reply,
              HashResponse.newBuilder().setHeader(identity.header(revision)).setHash(hash).build());
        },
        reply);
  }

  public void hashKv(HashKVRequest request, StreamObserver<HashKVResponse> reply) {
    Optional<KvHash> known = compactions.at(request.getRevision());
    if (known.isPresent()) {
      respond(reply, known.get(), index.view());
    } else {
      compute(request.getRevision(), reply, clock.nanoTime() + timeoutNanos);
    }
  }

  private void compute(long revision, StreamObserver<HashKVResponse> reply, long deadlineNanos) {
    runAsLongTask(
        () -> {
          if (reply instanceof ServerCallStreamObserver<?> call && call.isCancelled()) {
            return;
          }
          KeyIndexView view = index.view();
          check(revision, view);
          Optional<KvHash> hash = hasher.hash(view, revision == 0 ? view.revision() : revision);
          if (hash.isPresent()) {
            respond(reply, hash.get(), view);
          } else {
            computeLater(revision, reply, deadlineNanos);
          }
        },
        reply);
  }

  private static void check(long revision, KeyIndexView view) {
    if (revision > 0 && revision < view.compactRevision()) {
      throw EtcdError.COMPACTED.exception();
    }
    if (revision > view.revision()) {
      throw EtcdError.FUTURE_REVISION.exception();
    }
  }

  private void computeLater(
      long revision, StreamObserver<HashKVResponse> reply, long deadlineNanos) {
    if (clock.nanoTime() - deadlineNanos > 0) {
      throw EtcdError.TIMED_OUT.exception();
    }
    var _ =
        timer.schedule(
            () -> compute(revision, reply, deadlineNanos),
            RETRY_AFTER.toNanos(),
            TimeUnit.NANOSECONDS);
  }

  /** A task that may query the log. */
  private interface Task {
    void run() throws LogException;
  }

  private void runAsLongTask(Task task, StreamObserver<?> reply) {
    try {
      tasks.execute(() -> run(task, reply));
    } catch (RejectedExecutionException e) {
      reply.onError(EtcdError.TOO_MANY_REQUESTS.exception());
    }
  }

  private static void run(Task task, StreamObserver<?> reply) {
    try {
      task.run();
    } catch (EtcdException rejection) {
      reply.onError(rejection);
    } catch (LogException.Corrupt e) {
      log.atError().setCause(e).log("the store is damaged");
      reply.onError(EtcdError.CORRUPT.exception());
    } catch (LogException | RejectedExecutionException e) {
      reply.onError(EtcdError.TIMED_OUT.exception());
    } catch (RuntimeException e) {
      log.atError().setCause(e).log("hashing failed");
      reply.onError(EtcdError.INTERNAL.exception());
    }
  }

  private void respond(StreamObserver<HashKVResponse> reply, KvHash hash, KeyIndexView view) {
    respond(
        reply,
        HashKVResponse.newBuilder()
            .setHeader(identity.header(view.revision()))
            .setHash(hash.hash())
            .setCompactRevision(hash.compactRevision())
            .setHashRevision(hash.revision())
            .build());
  }

  private static <R> void respond(StreamObserver<R> reply, R response) {
    reply.onNext(response);
    reply.onCompleted();
  }
}
