package dev.rowan.api.access;

import dev.rowan.store.request.LinearizableRead;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A call that begins once this instance has read what other instances wrote before it. Events that
 * arrive earlier are kept, and delivered in their order when it begins.
 *
 * <p>The events and the beginning come on different threads, each of which may hold locks that the
 * other needs. So nothing is delivered while this class holds its lock.
 */
final class AwaitedCall<Q> extends ServerCall.Listener<Q> {
  private List<Consumer<ServerCall.Listener<Q>>> kept = new ArrayList<>();

  /** Set once all kept events are delivered. Later events go to it directly. */
  private ServerCall.@Nullable Listener<Q> begun;

  AwaitedCall() {}

  /**
   * Makes a call wait until this instance is current.
   *
   * @param beginning begins the call and returns its listener
   */
  static <Q> ServerCall.Listener<Q> start(
      Consumer<LinearizableRead> gate,
      ServerCall<Q, ?> call,
      Supplier<ServerCall.Listener<Q>> beginning) {
    AwaitedCall<Q> awaited = new AwaitedCall<>();
    gate.accept(
        LinearizableRead.of(
            () -> {
              if (!call.isCancelled()) {
                awaited.begin(beginning);
              }
            },
            rejection -> call.close(rejection.error().status(), new Metadata())));
    return awaited;
  }

  /** Begins the call and delivers the kept events, with those that arrive in the meantime. */
  void begin(Supplier<ServerCall.Listener<Q>> beginning) {
    ServerCall.Listener<Q> listener = beginning.get();
    List<Consumer<ServerCall.Listener<Q>>> events = takeKept(listener);
    while (!events.isEmpty()) {
      events.forEach(event -> event.accept(listener));
      events = takeKept(listener);
    }
  }

  /** Takes the kept events. If there are none, later events go to the listener directly. */
  private synchronized List<Consumer<ServerCall.Listener<Q>>> takeKept(
      ServerCall.Listener<Q> listener) {
    List<Consumer<ServerCall.Listener<Q>>> events = kept;
    kept = new ArrayList<>();
    if (events.isEmpty()) {
      begun = listener;
    }
    return events;
  }

  private void deliver(Consumer<ServerCall.Listener<Q>> event) {
    ServerCall.Listener<Q> listener;
    synchronized (this) {
      listener = begun;
      if (listener == null) {
        kept.add(event);
        return;
      }
    }
    event.accept(listener);
  }

  @Override
  public void onMessage(Q message) {
    deliver(listener -> listener.onMessage(message));
  }

  @Override
  public void onHalfClose() {
    deliver(ServerCall.Listener::onHalfClose);
  }

  @Override
  public void onCancel() {
    deliver(ServerCall.Listener::onCancel);
  }

  @Override
  public void onComplete() {
    deliver(ServerCall.Listener::onComplete);
  }

  @Override
  public void onReady() {
    deliver(ServerCall.Listener::onReady);
  }
}
