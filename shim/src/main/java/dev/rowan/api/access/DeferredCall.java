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
 * A call whose start is deferred until this instance has read the earlier writes of other
 * instances. Events that arrive before then are buffered, and delivered in order when the call
 * starts.
 *
 * <p>One thread delivers events, and another starts the call. Each may hold locks that the other
 * needs, so this class never delivers an event while holding its own lock.
 */
final class DeferredCall<Q> extends ServerCall.Listener<Q> {
  private List<Consumer<ServerCall.Listener<Q>>> buffered = new ArrayList<>();

  /**
   * The call's listener, which is set once all buffered events have been delivered. Later events go
   * to it directly.
   */
  private ServerCall.@Nullable Listener<Q> delegate;

  DeferredCall() {}

  /**
   * Defers a call until this instance has caught up.
   *
   * @param starter starts the call and returns its listener
   */
  static <Q> ServerCall.Listener<Q> start(
      Consumer<LinearizableRead> gate,
      ServerCall<Q, ?> call,
      Supplier<ServerCall.Listener<Q>> starter) {
    DeferredCall<Q> awaited = new DeferredCall<>();
    gate.accept(
        LinearizableRead.of(
            () -> {
              if (!call.isCancelled()) {
                awaited.begin(starter);
              }
            },
            rejection -> call.close(rejection.error().status(), new Metadata())));
    return awaited;
  }

  /**
   * Starts the call and delivers the buffered events, including those that arrive in the meantime.
   */
  void begin(Supplier<ServerCall.Listener<Q>> starter) {
    ServerCall.Listener<Q> listener = starter.get();
    List<Consumer<ServerCall.Listener<Q>>> events = takeBuffered(listener);
    while (!events.isEmpty()) {
      events.forEach(event -> event.accept(listener));
      events = takeBuffered(listener);
    }
  }

  /**
   * Removes and returns the buffered events. If there are none, later events go directly to the
   * listener.
   */
  private synchronized List<Consumer<ServerCall.Listener<Q>>> takeBuffered(
      ServerCall.Listener<Q> listener) {
    List<Consumer<ServerCall.Listener<Q>>> events = buffered;
    buffered = new ArrayList<>();
    if (events.isEmpty()) {
      delegate = listener;
    }
    return events;
  }

  private void deliver(Consumer<ServerCall.Listener<Q>> event) {
    ServerCall.Listener<Q> listener;
    synchronized (this) {
      listener = delegate;
      if (listener == null) {
        buffered.add(event);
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
