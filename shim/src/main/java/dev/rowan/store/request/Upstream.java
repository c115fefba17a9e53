package dev.rowan.store.request;

import dev.rowan.proto.etcdserverpb.AlarmMember;
import io.grpc.stub.StreamObserver;
import java.util.List;

/**
 * The store that this one follows, or may follow again. Any thread, unless a method says otherwise.
 * Must not block.
 */
public interface Upstream {
  /** Carries out a client's command wherever the store's ownership demands it. */
  <R> void submit(Command.OfClient<R> command, Caller caller, StreamObserver<R> reply);

  /**
   * Runs a read once the store has every write that its source has acknowledged. Called after the
   * store has read its own log. The read is rejected with OWNER_CHANGED if the source is available
   * and has to serve it, because the copy is overtaken.
   */
  void whenCurrent(LinearizableRead read);

  /** The store has published a batch. On the sequencer's thread. */
  void published();

  /** Whether the source answers and its events can reach the store, or it isn't needed. */
  boolean hasLeader();

  /** The alarms of the source that affect this store's clients. */
  List<AlarmMember> alarms();
}
