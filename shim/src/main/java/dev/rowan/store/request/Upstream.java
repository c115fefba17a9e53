package dev.rowan.store.request;

import io.grpc.stub.StreamObserver;

/**
 * The store that this one follows, or may follow again. Any thread, unless a method says otherwise.
 * Must not block.
 */
public interface Upstream {
  /** Carries out a client's command wherever the store's ownership demands it. */
  <R> void submit(Command.OfClient<R> command, Caller caller, StreamObserver<R> reply);

  /**
   * Runs a read once the store has every write that its source has acknowledged. Called after the
   * store has read its own log.
   */
  void whenCurrent(LinearizableRead read);

  /** The store has published a batch. On the sequencer's thread. */
  void published();
}
