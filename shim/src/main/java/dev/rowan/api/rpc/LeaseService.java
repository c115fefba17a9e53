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
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

/** The Lease service: every call is a command, so leases are read and changed in one order. */
public final class LeaseService extends LeaseGrpc.LeaseImplBase {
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

  /** Renews one lease at a time: the next request is read once the last one is answered (L-4). */
  @Override
  public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
      StreamObserver<LeaseKeepAliveResponse> reply) {
    ServerCallStreamObserver<LeaseKeepAliveResponse> call =
        (ServerCallStreamObserver<LeaseKeepAliveResponse>) reply;
    call.disableAutoRequest();
    call.setOnCancelHandler(() -> {});
    call.request(1);
    return new KeepAlives(call);
  }

  private final class KeepAlives implements StreamObserver<LeaseKeepAliveRequest> {
    private final ServerCallStreamObserver<LeaseKeepAliveResponse> call;
    private boolean renewing;
    private boolean halfClosed;

    KeepAlives(ServerCallStreamObserver<LeaseKeepAliveResponse> call) {
      this.call = call;
    }

    @Override
    public void onNext(LeaseKeepAliveRequest request) {
      synchronized (this) {
        renewing = true;
      }
      store.leaseKeepAlive(
          request, Credentials.current(), Replies.of(this::renewed, call::onError));
    }

    private void renewed(LeaseKeepAliveResponse response) {
      call.onNext(response);
      boolean end;
      synchronized (this) {
        renewing = false;
        end = halfClosed;
      }
      if (end) {
        call.onCompleted();
      } else {
        call.request(1);
      }
    }

    @Override
    public void onError(Throwable t) {
      // The client has gone. Nobody gets the answer to a renewal that is under way.
    }

    @Override
    public void onCompleted() {
      boolean end;
      synchronized (this) {
        halfClosed = true;
        end = !renewing;
      }
      if (end) {
        call.onCompleted();
      }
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
