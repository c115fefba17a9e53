package dev.rowan.store.request;

import dev.rowan.proto.etcdserverpb.AlarmMember;
import io.grpc.stub.StreamObserver;
import java.util.List;

/**
 * The source that this store mirrors, or may mirror again later. Methods may be called from any
 * thread unless documented otherwise, and must not block.
 */
public interface Upstream {
  /**
   * Executes a client's command either on the source or locally, depending on which of the two
   * currently accepts writes.
   */
  <R> void submit(Command.OfClient<R> command, Caller caller, StreamObserver<R> reply);

  /**
   * Runs a read once the mirror has every write that its source has acknowledged. Called after the
   * mirror has caught up with its own log.
   *
   * <p>If the source is available but the mirror is bypassed, the read is rejected with
   * OWNER_CHANGED, so that the source serves it instead.
   */
  void whenCurrent(LinearizableRead read);

  /** Called on the sequencer thread after the store has published a batch. */
  void published();

  /**
   * Returns true if the source is responding and its events can reach this store, or if this store
   * isn't currently following the source.
   */
  boolean hasLeader();

  /** Returns the source's alarms that affect this store's clients. */
  List<AlarmMember> alarms();
}
