package dev.rowan.features.mirror.source;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rowan.base.etcd.Replies;
import dev.rowan.net.client.LiveEtcd;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends lease renewals to one member, without waiting for earlier renewals to complete. Thread-safe
 * and non-blocking.
 *
 * <p>etcd processes the renewals on a stream sequentially, and a follower forwards each one to the
 * leader. Renewing an expired lease even blocks the stream until the lease is revoked. Each client
 * stream therefore gets several long-lived streams to the source, which are closed when the
 * client's stream closes.
 *
 * <p>While the member might be etcd's gRPC proxy, each renewal gets its own stream instead. The
 * proxy responds immediately only to a lease's first renewal on a stream, and delays the next
 * response by up to a third of the TTL. The stream stays open until the response arrives, because
 * the proxy cancels half-closed streams.
 */
final class Renewals {
  /**
   * The number of streams to the source per client stream. Each carries 100 renewals per second if
   * the latency to the leader is 10 ms.
   */
  private static final int STREAMS = 8;

  final RenewalConnections connections;

  @GuardedBy("this")
  private final Map<Context, Map<Integer, RenewalStream>> longLived = new HashMap<>();

  private volatile boolean keepsOpen;
  private volatile boolean closed;

  Renewals(Supplier<LiveEtcd> connect, LiveEtcd fallback) {
    connections = new RenewalConnections(connect, fallback);
  }

  /** Records that the member is not a proxy, so that long-lived streams can be used. */
  void keepStreamsOpen() {
    keepsOpen = true;
  }

  /**
   * Sends a renewal.
   *
   * @param client the client's context, which is cancelled when the client's stream closes
   * @param atMost the timeout if the renewal gets its own stream. A long-lived stream lasts as long
   *     as its connection
   * @param reply receives the response, and must not block
   */
  void send(
      LeaseKeepAliveRequest request,
      Context client,
      Duration atMost,
      StreamObserver<LeaseKeepAliveResponse> reply) {
    RenewalStream own;
    try {
      if (keepsOpen && sendOnLongLived(request, client, reply)) {
        return;
      }
      own = new RenewalStream(connections, Deadline.after(atMost.toNanos(), TimeUnit.NANOSECONDS));
    } catch (StatusRuntimeException e) {
      reply.onError(e);
      return;
    }
    if (!own.send(request, reply)) {
      reply.onError(own.failure());
    }
    own.retire();
  }

  private boolean sendOnLongLived(
      LeaseKeepAliveRequest request, Context client, StreamObserver<LeaseKeepAliveResponse> reply) {
    int slot = Math.floorMod(Long.hashCode(request.getID()), STREAMS);
    RenewalStream stream;
    boolean first;
    synchronized (this) {
      if (closed) {
        return false;
      }
      first = !longLived.containsKey(client);
      stream =
          longLived
              .computeIfAbsent(client, _ -> new HashMap<>())
              .compute(
                  slot,
                  (_, open) ->
                      open == null || open.hasEnded()
                          ? new RenewalStream(connections, null)
                          : open);
    }
    boolean sent = stream.send(request, reply);
    if (first) {
      client.addListener(this::retire, MoreExecutors.directExecutor());
    }
    return sent;
  }

  private void retire(Context client) {
    Map<Integer, RenewalStream> streams;
    synchronized (this) {
      streams = Objects.requireNonNullElse(longLived.remove(client), Map.of());
    }
    streams.values().forEach(RenewalStream::retire);
  }

  /** Closes all streams. Their pending renewals fail, and can be resent to another member. */
  void close() {
    List<RenewalStream> open;
    synchronized (this) {
      closed = true;
      open = longLived.values().stream().flatMap(streams -> streams.values().stream()).toList();
      longLived.clear();
    }
    open.forEach(RenewalStream::abort);
    connections.close();
  }

  private static final class RenewalStream implements StreamObserver<LeaseKeepAliveResponse> {
    private final Runnable release;
    private final StreamObserver<LeaseKeepAliveRequest> requests;

    @GuardedBy("this")
    private final Queue<StreamObserver<LeaseKeepAliveResponse>> waiting = new ArrayDeque<>();

    @GuardedBy("this")
    private boolean retired;

    @GuardedBy("this")
    private boolean halfClosed;

    private volatile @Nullable Throwable failure;

    RenewalStream(RenewalConnections connections, @Nullable Deadline deadline) {
      LiveEtcd connection = connections.reserve();
      release = () -> connections.release(connection);
      // The root context is used because the stream must outlive the client call that opens it.
      Context before = Context.ROOT.attach();
      try {
        requests =
            LeaseGrpc.newStub(connection.channel()).withDeadline(deadline).leaseKeepAlive(this);
      } finally {
        Context.ROOT.detach(before);
      }
    }

    boolean hasEnded() {
      return failure != null;
    }

    Throwable failure() {
      return Objects.requireNonNull(failure);
    }

    /** Sends a renewal, or returns false if the stream is closed. */
    synchronized boolean send(
        LeaseKeepAliveRequest request, StreamObserver<LeaseKeepAliveResponse> reply) {
      if (hasEnded() || halfClosed) {
        return false;
      }
      waiting.add(reply);
      requests.onNext(request);
      return true;
    }

    /** Closes the stream once all pending responses have arrived. */
    synchronized void retire() {
      retired = true;
      if (waiting.isEmpty() && !halfClosed) {
        halfClosed = true;
        requests.onCompleted();
      }
    }

    void abort() {
      Throwable reason = lost("the member is no longer in use");
      onError(reason);
      synchronized (this) {
        if (!halfClosed) {
          halfClosed = true;
          requests.onError(reason);
        }
      }
    }

    @Override
    public void onNext(LeaseKeepAliveResponse response) {
      StreamObserver<LeaseKeepAliveResponse> reply;
      synchronized (this) {
        reply = waiting.poll();
        if (retired) {
          retire();
        }
      }
      if (reply != null) {
        Replies.respond(reply, response);
      }
    }

    @Override
    public void onError(Throwable error) {
      List<StreamObserver<LeaseKeepAliveResponse>> unanswered;
      boolean first;
      synchronized (this) {
        first = failure == null;
        failure = error;
        unanswered = List.copyOf(waiting);
        waiting.clear();
      }
      if (first) {
        release.run();
      }
      unanswered.forEach(reply -> reply.onError(error));
    }

    @Override
    public void onCompleted() {
      onError(lost("the source closed the lease renewal stream"));
    }

    private static Throwable lost(String reason) {
      return Status.UNAVAILABLE.withDescription(reason).asRuntimeException();
    }
  }
}
