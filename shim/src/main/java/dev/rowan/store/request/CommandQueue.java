package dev.rowan.store.request;

import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.dialects.Head;
import dev.rowan.store.host.Clock;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * The interface through which other components, such as command forwarding, submit work to the
 * sequencer. All methods are thread-safe and non-blocking.
 */
public interface CommandQueue {
  /** Returns the clock that the deadlines of queued commands refer to. */
  Clock clock();

  /** Returns the pool that queued commands are charged to. */
  MemoryPool memory();

  /**
   * Queues a command on behalf of the server itself.
   *
   * @return a future that completes with the response, or fails with an {@link EtcdException}.
   *     Dependent stages run on the sequencer thread and must not block
   */
  <R> CompletableFuture<R> submit(Command<R> command);

  /**
   * Configures how commands are forwarded to the leader. Must be called before the sequencer
   * starts.
   */
  void forwardTo(Forwarding forwarding);

  /**
   * Queues a command that another instance has forwarded. The command is never forwarded again.
   *
   * @param timeout the timeout after which the command is rejected
   */
  <R> void submitLocally(
      Command<R> command, Caller caller, StreamObserver<R> reply, Duration timeout);

  /** Queues a command locally, even if it was originally meant for the leader. */
  void queue(QueuedCommand<?> queued);

  /**
   * Reads the batches that other instances have appended, at least up to the given position.
   *
   * @param certain whether the log is known to have reached that position
   * @return the position reached
   */
  CompletableFuture<Long> sync(long position, boolean certain);

  /** Returns whether commands have been queued for a full request timeout without any progress. */
  boolean isStalled();

  /** Returns whether the queue schedules commands fairly among key prefixes. */
  boolean isFair();

  /** Returns the latest log head that has been published or is being published. */
  Head head();
}
