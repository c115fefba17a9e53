package dev.rowan.api.lock;

import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import dev.rowan.proto.etcdserverpb.WatchGrpc;
import dev.rowan.proto.etcdserverpb.WatchRequest;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The client of KV, Lease and Watch that carries out one call of Lock or Election, with the
 * caller's credentials. Each call has a virtual thread, on which the methods here block.
 *
 * <p>When the caller cancels, its watches end with an error. Its other requests run to their end,
 * because only a change whose outcome is known can be undone.
 */
final class BlockingClient {
  private static final Logger log = LoggerFactory.getLogger(BlockingClient.class);

  /** Time to live of a lease for a caller that names none. etcd's default. */
  private static final long LEASE_TTL_SECONDS = 60;

  private final Channel channel;
  private final ServerCallStreamObserver<?> reply;
  private final Context.CancellableContext untilCancelled =
      Context.current().fork().withCancellation();

  /** Released when the caller can take another response, and when it cancels. */
  private final Semaphore wakeups = new Semaphore(0);

  private BlockingClient(Channel channel, StreamObserver<?> reply) {
    this.channel = channel;
    this.reply = (ServerCallStreamObserver<?>) reply;
  }

  /** Sends the responses of a call and returns, or throws the error to answer. */
  interface Call {
    void run(BlockingClient client) throws StatusException, InterruptedException;
  }

  /** Starts the thread of a call. */
  static void start(Channel channel, StreamObserver<?> reply, Call call) {
    var client = new BlockingClient(channel, reply);
    client.reply.setOnReadyHandler(client.wakeups::release);
    client.reply.setOnCancelHandler(() -> {
      var _ = client.untilCancelled.cancel(null);
      client.wakeups.release();
    });
    Runnable task = Context.current().fork().wrap(() -> client.run(call));
    var _ = Thread.ofVirtual().name("rowan-lock").start(task);
  }

  private void run(Call call) {
    try {
      call.run(this);
      reply.onCompleted();
    } catch (StatusException e) {
      String text = e.getStatus().getDescription();
      reply.onError(error(text != null ? text : e.getStatus().getCode().name()));
    } catch (InterruptedException | RuntimeException e) {
      log.atError().setCause(e).log("a call of Lock or Election failed");
      reply.onError(error("internal error"));
    }
  }

  /** An error of these services. Its code is always Unknown; only the text differs (C-12). */
  static StatusException error(String text) {
    return Status.UNKNOWN.withDescription(text).asException();
  }

  KVGrpc.KVBlockingV2Stub kv() {
    return KVGrpc.newBlockingV2Stub(channel);
  }

  /** The lease that the caller names, or a new one if the id is 0. Nobody renews a new one. */
  long lease(long leaseId) throws StatusException {
    var grant = LeaseGrantRequest.newBuilder().setTTL(LEASE_TTL_SECONDS).build();
    return leaseId != 0 ? leaseId : LeaseGrpc.newBlockingV2Stub(channel).leaseGrant(grant).getID();
  }

  void requireCaller() throws StatusException {
    if (untilCancelled.isCancelled()) {
      throw Status.CANCELLED.asException();
    }
  }

  /** Waits until the caller can take another response, or cancels. */
  void awaitRoom() throws InterruptedException {
    while (!reply.isReady() && !untilCancelled.isCancelled()) {
      wakeups.acquire();
    }
  }

  Watch watch(WatchCreateRequest.Builder request) throws StatusException, InterruptedException {
    Context previous = untilCancelled.attach();
    try {
      var call = WatchGrpc.newBlockingV2Stub(channel).watch();
      var _ = call.write(WatchRequest.newBuilder().setCreateRequest(request).build());
      return new Watch(call);
    } finally {
      untilCancelled.detach(previous);
    }
  }

  /** A watch with a stream of its own. Events wait in the Watch service until they are read. */
  record Watch(BlockingClientCall<WatchRequest, WatchResponse> call) implements AutoCloseable {

    /** Waits for events. A response without events means that compaction overtook the watch. */
    WatchResponse next() throws StatusException, InterruptedException {
      WatchResponse response;
      do {
        response = call.read();
        if (response == null) {
          throw error("the watch was closed");
        }
        if (response.getCanceled() && response.getCompactRevision() == 0) {
          throw error(response.getCancelReason());
        }
      } while (response.getEventsCount() == 0 && !response.getCanceled());
      return response;
    }

    @Override
    public void close() {
      call.cancel("the watch is over", null);
    }
  }
}
