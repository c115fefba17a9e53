package dev.rowan.store.request;

import dev.rowan.base.etcd.EtcdException;
import dev.rowan.dialects.Head;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The sequencer as the store's cluster uses it. Any thread; nothing waits. */
public interface CommandQueue {
  /**
   * Queues a command of the server itself.
   *
   * @return the response, or the rejection as an {@link EtcdException}. Dependent stages run on the
   *     sequencer's thread and must not block
   */
  <R> CompletableFuture<R> submit(Command<R> command);

  /** Forwards commands to a leader. Called before the start. */
  void forwardTo(Forwarding there);

  /**
   * Queues a command that another instance forwarded, and never forwards it again.
   *
   * @param atMost time until the command is rejected
   */
  <R> void submitHere(Command<R> command, Caller caller, StreamObserver<R> reply, Duration atMost);

  /** Queues the command here, even if it was first meant for the leader. */
  void queue(QueuedCommand<?> queued);

  /**
   * Reads what other instances appended, at least up to a position.
   *
   * @param certain whether the log is known to reach that far
   * @return the position reached
   */
  CompletableFuture<Long> sync(long position, boolean certain);

  /** Whether commands have waited for a request's time without any progress. */
  boolean isStalled();

  /** Whether owners take turns in the queue. */
  boolean isFair();

  /** The head that the index is at, or is just being published at. */
  Head head();
}
