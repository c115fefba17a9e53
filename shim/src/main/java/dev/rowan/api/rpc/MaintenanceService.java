package dev.rowan.api.rpc;

import dev.rowan.base.etcd.DowngradeVersion;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.Replies;
import dev.rowan.features.backup.snapshot.Snapshots;
import dev.rowan.proto.etcdserverpb.AlarmRequest;
import dev.rowan.proto.etcdserverpb.AlarmRequest.AlarmAction;
import dev.rowan.proto.etcdserverpb.AlarmResponse;
import dev.rowan.proto.etcdserverpb.DefragmentRequest;
import dev.rowan.proto.etcdserverpb.DefragmentResponse;
import dev.rowan.proto.etcdserverpb.DowngradeRequest;
import dev.rowan.proto.etcdserverpb.DowngradeRequest.DowngradeAction;
import dev.rowan.proto.etcdserverpb.DowngradeResponse;
import dev.rowan.proto.etcdserverpb.HashKVRequest;
import dev.rowan.proto.etcdserverpb.HashKVResponse;
import dev.rowan.proto.etcdserverpb.HashRequest;
import dev.rowan.proto.etcdserverpb.HashResponse;
import dev.rowan.proto.etcdserverpb.MaintenanceGrpc;
import dev.rowan.proto.etcdserverpb.MoveLeaderRequest;
import dev.rowan.proto.etcdserverpb.MoveLeaderResponse;
import dev.rowan.proto.etcdserverpb.SnapshotRequest;
import dev.rowan.proto.etcdserverpb.SnapshotResponse;
import dev.rowan.proto.etcdserverpb.StatusRequest;
import dev.rowan.proto.etcdserverpb.StatusResponse;
import dev.rowan.store.Store;
import dev.rowan.store.request.Command;
import dev.rowan.store.request.Credentials;
import io.grpc.stub.StreamObserver;

/**
 * The Maintenance service. Alarms and downgrades are submitted as commands, so they are ordered
 * with respect to writes.
 */
public final class MaintenanceService extends MaintenanceGrpc.MaintenanceImplBase {
  private final Store store;

  private final Snapshots snapshots;

  public MaintenanceService(Store store, Snapshots snapshots) {
    this.store = store;

    this.snapshots = snapshots;
  }

  @Override
  public void status(StatusRequest request, StreamObserver<StatusResponse> reply) {
    Replies.respond(reply, store.status());
  }

  /** Lists or changes alarms (M-2). An unknown action is rejected, whereas it crashes etcd. */
  @Override
  public void alarm(AlarmRequest request, StreamObserver<AlarmResponse> reply) {
    if (request.getAction() == AlarmAction.UNRECOGNIZED) {
      reply.onError(EtcdError.UNKNOWN_ALARM_ACTION.exception());
      return;
    }
    store.submit(new Command.Alarm(request), Credentials.current(), reply);
  }

  @Override
  public void defragment(DefragmentRequest request, StreamObserver<DefragmentResponse> reply) {
    store.defragment(reply);
  }

  @Override
  public void hash(HashRequest request, StreamObserver<HashResponse> reply) {
    store.hash(reply);
  }

  @Override
  public void hashKV(HashKVRequest request, StreamObserver<HashKVResponse> reply) {
    store.hashKv(request, reply);
  }

  /** Transfers leadership to another member (M-7). The response has no header. */
  @Override
  public void moveLeader(MoveLeaderRequest request, StreamObserver<MoveLeaderResponse> reply) {
    var _ =
        store
            .leadership()
            .moveTo(request.getTargetID())
            .whenComplete((moved, rejection) -> {
              if (rejection == null) {
                Replies.respond(reply, MoveLeaderResponse.getDefaultInstance());
              } else {
                reply.onError(rejection);
              }
            });
  }

  /** Validates, enables or cancels a downgrade (M-8). */
  @Override
  public void downgrade(DowngradeRequest request, StreamObserver<DowngradeResponse> reply) {
    try {
      if (request.getAction() == DowngradeAction.UNRECOGNIZED) {
        throw EtcdError.UNKNOWN_METHOD.exception();
      }
      String target =
          request.getAction() == DowngradeAction.CANCEL
              ? null
              : DowngradeVersion.target(request.getVersion());
      store.submit(
          new Command.Downgrade(request.getAction(), target), Credentials.current(), reply);
    } catch (EtcdException rejection) {
      reply.onError(rejection);
    }
  }

  @Override
  public void snapshot(SnapshotRequest request, StreamObserver<SnapshotResponse> reply) {
    snapshots.send(reply);
  }
}
