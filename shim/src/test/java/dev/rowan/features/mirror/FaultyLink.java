package dev.rowan.features.mirror;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.Message;
import dev.rowan.proto.etcdserverpb.AlarmRequest;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import dev.rowan.raft.RaftConfig.Listener;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.net.URI;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/**
 * A simulated network link from one instance to the source, which can drop, delay and abort calls.
 * Thread-safe.
 */
final class FaultyLink {
  static final int LARGE_BYTES = 600;

  private final Faults faults;
  private final Runnable crash;
  private final Runnable stall;
  private final SimulatedTakeover simulation;
  private final Set<Sent<?, ?>> open = ConcurrentHashMap.newKeySet();

  /**
   * A latch that counts down with each lease renewal sent. Responses to renewals are held back
   * until it reaches zero.
   */
  volatile CountDownLatch renewalsAwaited = new CountDownLatch(0);

  /** Runs before each call that {@code rowan switch} makes to the source. */
  volatile Runnable beforeSwitchStep = () -> {};

  FaultyLink(Faults faults, Runnable crash, Runnable stall, SimulatedTakeover simulation) {
    this.faults = faults;
    this.crash = crash;
    this.stall = stall;
    this.simulation = simulation;
  }

  /** Aborts all in-flight calls. Their requests may already have taken effect. */
  void breakCalls() {
    open.forEach(call -> call.cancel("cut", null));
  }

  void breakWatches() {
    open.stream().filter(call -> call.watches).forEach(call -> call.cancel("cut", null));
  }

  void breakCallsTo(URI member) {
    open.stream()
        .filter(call -> call.member.equals(member))
        .forEach(call -> call.cancel("cut", null));
  }

  ClientInterceptor to(URI member) {
    return new ClientInterceptor() {
      @Override
      public <Q, R> ClientCall<Q, R> interceptCall(
          MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        return call(member, method, options, next);
      }
    };
  }

  private <Q, R> ClientCall<Q, R> call(
      URI member, MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    boolean isSwitchStep = Thread.currentThread().getName().equals("rowan-switch");
    if (isSwitchStep) {
      beforeSwitchStep.run();
    }
    Faults.Kind fault = isSwitchStep ? faults.step() : Faults.Kind.NONE;
    if (fault == Faults.Kind.STALL) {
      stall.run();
    } else if (fault == Faults.Kind.RIVAL) {
      simulation.rivalFences();
    } else if (fault == Faults.Kind.CRASH_BEFORE) {
      crash.run();
    }
    boolean lost = fault == Faults.Kind.LOSE_REQUEST || fault == Faults.Kind.ARRIVE_LATE;
    boolean watches = "Watch".equals(method.getBareMethodName());
    return lost || isCut(member, watches)
        ? new Unsent<>(fault == Faults.Kind.ARRIVE_LATE)
        : new Sent<>(next.newCall(method, options), fault, member, watches);
  }

  private boolean isCut(URI member, boolean watches) {
    return faults.crashed
        || faults.cut
        || (watches && faults.watchesCut)
        || !simulation.isRunning(member);
  }

  private final class Unsent<Q, R> extends ClientCall<Q, R> {
    private final boolean arrives;

    Unsent(boolean arrives) {
      this.arrives = arrives;
    }

    @Override
    public void start(Listener<R> listener, Metadata headers) {
      listener.onClose(Status.UNAVAILABLE.withDescription("lost"), new Metadata());
    }

    @Override
    public void sendMessage(Q message) {
      if (arrives && message instanceof AlarmRequest alarm) {
        simulation.lateAlarms.add(alarm);
      }
    }

    @Override
    public void request(int messages) {}

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {}

    @Override
    public void halfClose() {}
  }

  /**
   * A call that reaches the source. Its methods are synchronized because cutting the link cancels
   * the call from another thread.
   */
  private final class Sent<Q, R> extends SimpleForwardingClientCall<Q, R> {
    private final Faults.Kind fault;
    private final URI member;
    private final boolean watches;
    private boolean cancelled;
    private volatile boolean blocked;

    Sent(ClientCall<Q, R> call, Faults.Kind fault, URI member, boolean watches) {
      super(call);
      this.member = member;
      this.watches = watches;
      this.fault = fault;
    }

    @Override
    public synchronized void start(Listener<R> listener, Metadata headers) {
      boolean losesResponse =
          fault == Faults.Kind.LOSE_RESPONSE || fault == Faults.Kind.CRASH_AFTER;
      super.start(
          new SimpleForwardingClientCallListener<>(listener) {
            @Override
            public void onMessage(R message) {
              if (member.equals(simulation.losesLargeMessages)
                  && ((Message) message).getSerializedSize() >= LARGE_BYTES) {
                blocked = true;
                if (!watches) {
                  cancel("timed out", null);
                }
              }
              if (blocked) {
                return;
              }
              if (message instanceof WatchResponse) {
                trickle(listener);
                Faults.delay(simulation.latency, faults.eventMillisMax);
              }
              Faults.delay(simulation.transferTime(((Message) message).getSerializedSize()));
              if (message instanceof LeaseKeepAliveResponse) {
                boolean _ =
                    Uninterruptibles.awaitUninterruptibly(
                        renewalsAwaited, SimulatedTakeover.AWAIT_MAX);
              }
              if (!losesResponse) {
                super.onMessage(message);
              }
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
              open.remove(Sent.this);
              if (fault == Faults.Kind.CRASH_AFTER) {
                crash.run();
              }
              if (blocked) {
                super.onClose(Status.DEADLINE_EXCEEDED, trailers);
                return;
              }
              boolean lost = losesResponse || status.getCode() == Status.Code.CANCELLED;
              super.onClose(lost ? Status.UNAVAILABLE.withDescription("lost") : status, trailers);
            }
          },
          headers);
      open.add(this);
      if (isCut(member, watches)) {
        cancel("cut", null);
      }
    }

    /**
     * Delivers empty responses, which stand for the parts of a large one. Time passes quickly until
     * the mirror is bypassed.
     */
    @SuppressWarnings("unchecked") // Only a watch's listener is passed.
    private void trickle(Listener<R> listener) {
      while (faults.eventsTrickle && !isCut(member, watches)) {
        listener.onMessage((R) WatchResponse.getDefaultInstance());
        Faults.delay(Duration.ofMillis(1));
        if (!simulation.ownership().getDelayed()) {
          simulation.clock.advance(Duration.ofMillis(10));
        }
      }
    }

    @Override
    public synchronized void sendMessage(Q message) {
      if (!cancelled) {
        super.sendMessage(message);
        if (message instanceof LeaseKeepAliveRequest) {
          renewalsAwaited.countDown();
        }
      }
    }

    @Override
    public synchronized void halfClose() {
      if (!cancelled) {
        super.halfClose();
      }
    }

    @Override
    public synchronized void cancel(@Nullable String message, @Nullable Throwable cause) {
      cancelled = true;
      super.cancel(message, cause);
    }
  }
}
