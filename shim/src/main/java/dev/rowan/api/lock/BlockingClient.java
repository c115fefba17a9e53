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
 * A client of the KV, Lease and Watch services that executes one Lock or Election call with the
 * caller's credentials. Each call runs on its own virtual thread, and the methods of this class
 * block that thread.
 *
 * <p>If the caller cancels, any open watches fail with an error. Other requests run to completion,
 * because a change can only be undone if its outcome is known.
 */
final class BlockingClient {
  private static final Logger log = LoggerFactory.getLogger(BlockingClient.class);

  /**
   * The TTL of the lease that is granted when the caller doesn't specify a lease. This is etcd's
   * default.
   */
  private static final long LEASE_TTL_SECONDS = 60;

  private final Channel channel;
  private final ServerCallStreamObserver<?> reply;
  private final Context.CancellableContext untilCancelled =
      Context.current().fork().withCancellation();

  /** Released whenever the caller becomes ready for another response or cancels the call. */
  private final Semaphore wakeups = new Semaphore(0);

  private BlockingClient(Channel channel, StreamObserver<?> reply) {
    this.channel = channel;
    this.reply = (ServerCallStreamObserver<?>) reply;
  }

  /**
   * The body of a call. It either sends the responses and returns, or throws the error to return to
   * the caller.
   */
  interface Call {
    void run(BlockingClient client) throws StatusException, InterruptedException;
  }

  /** Runs a call on a new virtual thread. */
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
      log.atError().setCause(e).log("a Lock or Election call failed");
      reply.onError(error("internal error"));
    }
  }

  /**
   * Creates an error for the Lock and Election services. Their status code is always Unknown, and
   * only the message differs (C-12).
   */
  static StatusException error(String text) {
    return Status.UNKNOWN.withDescription(text).asException();
  }

  KVGrpc.KVBlockingV2Stub kv() {
    return KVGrpc.newBlockingV2Stub(channel);
  }

  /**
   * Returns the given lease id, or grants a new lease if the id is 0. A lease granted here is not
   * renewed.
   */
  long lease(long leaseId) throws StatusException {
    var grant = LeaseGrantRequest.newBuilder().setTTL(LEASE_TTL_SECONDS).build();
    return leaseId != 0 ? leaseId : LeaseGrpc.newBlockingV2Stub(channel).leaseGrant(grant).getID();
  }

  void throwIfCancelled() throws StatusException {
    if (untilCancelled.isCancelled()) {
      throw Status.CANCELLED.asException();
    }
  }

  /** Waits until the caller is ready for another response or cancels the call. */
  void awaitReady() throws InterruptedException {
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

  /** A watch on a dedicated stream. Its events remain in the Watch service until they are read. */
  record Watch(BlockingClientCall<WatchRequest, WatchResponse> call) implements AutoCloseable {

    /**
     * Waits for the next events. A response without events means that the watch was cancelled by a
     * compaction.
     */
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
      call.cancel("the watch is no longer needed", null);
    }
  }
}
