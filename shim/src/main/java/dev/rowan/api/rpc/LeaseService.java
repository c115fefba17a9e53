package dev.rowan.api.rpc;

import dev.rowan.base.etcd.Replies;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrantResponse;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.rowan.proto.etcdserverpb.LeaseLeasesRequest;
import dev.rowan.proto.etcdserverpb.LeaseLeasesResponse;
import dev.rowan.proto.etcdserverpb.LeaseRevokeRequest;
import dev.rowan.proto.etcdserverpb.LeaseRevokeResponse;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.rowan.store.Store;
import dev.rowan.store.request.Credentials;
import io.grpc.Context;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The Lease service. Every call is submitted as a command, so all lease reads and changes are
 * applied in a single order.
 */
public final class LeaseService extends LeaseGrpc.LeaseImplBase {
  /**
   * The maximum number of in-flight renewals per stream. If each renewal takes a 40 ms round trip,
   * this allows 6,400 renewals per second.
   */
  private static final int RENEWALS_MAX = 256;

  private final Store store;

  public LeaseService(Store store) {
    this.store = store;
  }

  @Override
  public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> reply) {
    store.leaseGrant(request, Credentials.current(), reply);
  }

  @Override
  public void leaseRevoke(LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> reply) {
    store.leaseRevoke(request, Credentials.current(), reply);
  }

  /** Renews leases concurrently, but responds in the order of the requests (L-4). */
  @Override
  public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
      StreamObserver<LeaseKeepAliveResponse> reply) {
    ServerCallStreamObserver<LeaseKeepAliveResponse> call =
        (ServerCallStreamObserver<LeaseKeepAliveResponse>) reply;
    call.disableAutoRequest();
    call.setOnCancelHandler(() -> {});
    call.request(RENEWALS_MAX);
    return new KeepAlives(call);
  }

  private final class KeepAlives implements StreamObserver<LeaseKeepAliveRequest> {
    private final ServerCallStreamObserver<LeaseKeepAliveResponse> call;

    /**
     * Identifies this client's stream. A mirror needs it because renewals from different client
     * streams are relayed to the source over separate streams.
     */
    private final Context.CancellableContext session = Context.current().withCancellation();

    /**
     * Completes once a response has been sent for every request received so far. Only accessed by
     * the call's thread.
     */
    private CompletableFuture<Void> allResponded = CompletableFuture.completedFuture(null);

    KeepAlives(ServerCallStreamObserver<LeaseKeepAliveResponse> call) {
      this.call = call;
    }

    @Override
    public void onNext(LeaseKeepAliveRequest request) {
      var renewed = new CompletableFuture<LeaseKeepAliveResponse>();
      session.run(() ->
          store.leaseKeepAlive(
              request,
              Credentials.current(),
              Replies.of(renewed::complete, renewed::completeExceptionally)));
      // If a renewal fails, the later stages of the chain don't run, so no further responses are
      // sent.
      allResponded =
          allResponded.thenCompose(_ -> renewed.whenComplete(this::answer).thenRun(() -> {}));
    }

    private void answer(LeaseKeepAliveResponse response, @Nullable Throwable failure) {
      if (failure == null) {
        call.onNext(response);
        call.request(1);
      } else {
        session.close();
        call.onError(failure);
      }
    }

    @Override
    public void onError(Throwable t) {
      // The client has disconnected, so the responses to in-flight renewals can't be delivered.
      session.close();
    }

    @Override
    public void onCompleted() {
      var _ = allResponded.thenRun(session::close).thenRun(call::onCompleted);
    }
  }

  @Override
  public void leaseTimeToLive(
      LeaseTimeToLiveRequest request, StreamObserver<LeaseTimeToLiveResponse> reply) {
    store.leaseTimeToLive(request, Credentials.current(), reply);
  }

  @Override
  public void leaseLeases(LeaseLeasesRequest request, StreamObserver<LeaseLeasesResponse> reply) {
    store.leaseLeases(request, Credentials.current(), reply);
  }
}
