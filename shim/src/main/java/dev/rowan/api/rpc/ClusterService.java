package dev.rowan.api.rpc;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.PeerUrls;
import dev.rowan.dialects.InstanceRow;
import dev.rowan.proto.etcdserverpb.ClusterGrpc;
import dev.rowan.proto.etcdserverpb.Member;
import dev.rowan.proto.etcdserverpb.MemberAddRequest;
import dev.rowan.proto.etcdserverpb.MemberAddResponse;
import dev.rowan.proto.etcdserverpb.MemberListRequest;
import dev.rowan.proto.etcdserverpb.MemberListResponse;
import dev.rowan.proto.etcdserverpb.MemberPromoteRequest;
import dev.rowan.proto.etcdserverpb.MemberPromoteResponse;
import dev.rowan.proto.etcdserverpb.MemberRemoveRequest;
import dev.rowan.proto.etcdserverpb.MemberRemoveResponse;
import dev.rowan.proto.etcdserverpb.MemberUpdateRequest;
import dev.rowan.proto.etcdserverpb.MemberUpdateResponse;
import dev.rowan.store.InstanceCluster;
import dev.rowan.store.Store;
import dev.rowan.store.host.Readers;
import dev.rowan.store.model.HeartbeatRequest;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The Cluster service for a shared database, where the members are the running instances. An
 * instance joins when it starts, leaves when it stops, and has no peers. Calls that change the
 * membership are therefore rejected, in the same way as etcd rejects impossible changes.
 */
public final class ClusterService extends ClusterGrpc.ClusterImplBase {
  private final Store store;
  private final InstanceCluster instances;
  private final Readers readers;
  private final List<String> peerUrls;

  /**
   * Creates the service.
   *
   * @param peerUrls the peer URLs to report, so that the member list looks like etcd's. Used only
   *     if this server doesn't share its database
   */
  public ClusterService(
      Store store, InstanceCluster instances, Readers readers, List<String> peerUrls) {
    this.store = store;
    this.instances = instances;
    this.readers = readers;
    this.peerUrls = store.isShared() ? List.of() : List.copyOf(peerUrls);
  }

  /**
   * Lists the members (CL-1, CL-2). A linearizable request queries the database, because this
   * instance may not yet know that another instance has started.
   */
  @Override
  public void memberList(MemberListRequest request, StreamObserver<MemberListResponse> reply) {
    if (request.getLinearizable() && store.isShared()) {
      HeartbeatRequest heartbeat = instances.nextHeartbeat();
      readers.run(timed -> list(heartbeat.send(), timed), reply);
    } else {
      list(instances.liveInstances(), reply);
    }
  }

  /** Sends the member list. As in etcd, the response header has no revision (C-5). */
  private void list(List<InstanceRow> living, StreamObserver<MemberListResponse> reply) {
    MemberListResponse.Builder response =
        MemberListResponse.newBuilder().setHeader(store.identity().header(0));
    members(living).values().forEach(response::addMembers);
    reply.onNext(response.build());
    reply.onCompleted();
  }

  /**
   * Returns the members, sorted by unsigned id. Two instances with the same name and URLs appear to
   * clients as one member.
   */
  private SortedMap<Long, Member> members(List<InstanceRow> living) {
    SortedMap<Long, Member> members = new TreeMap<>(Long::compareUnsigned);
    for (InstanceRow instance : living) {
      members.putIfAbsent(
          instance.memberId(),
          Member.newBuilder()
              .setID(instance.memberId())
              .setName(instance.name())
              .addAllPeerURLs(peerUrls)
              .addAllClientURLs(instance.clientUrls())
              .build());
    }
    return members;
  }

  /** Always fails, because members can't be added through the API (CL-3). */
  @Override
  public void memberAdd(MemberAddRequest request, StreamObserver<MemberAddResponse> reply) {
    boolean valid = PeerUrls.valid(request.getPeerURLsList());
    reply.onError((valid ? EtcdError.NO_PEERS : EtcdError.BAD_MEMBER_URLS).exception());
  }

  /** Always fails, because a running instance can't be removed (CL-4). */
  @Override
  public void memberRemove(
      MemberRemoveRequest request, StreamObserver<MemberRemoveResponse> reply) {
    reply.onError(rejection(request.getID(), EtcdError.TOO_FEW_MEMBERS));
  }

  /** Always fails, because there are no peer URLs to change (CL-5). */
  @Override
  public void memberUpdate(
      MemberUpdateRequest request, StreamObserver<MemberUpdateResponse> reply) {
    reply.onError(rejection(request.getID(), EtcdError.NO_PEERS));
  }

  /** Always fails, because an instance is never a learner (CL-6). */
  @Override
  public void memberPromote(
      MemberPromoteRequest request, StreamObserver<MemberPromoteResponse> reply) {
    reply.onError(rejection(request.getID(), EtcdError.NO_LEARNER));
  }

  private EtcdException rejection(long memberId, EtcdError errorIfMember) {
    boolean known = members(instances.liveInstances()).containsKey(memberId);
    return (known ? errorIfMember : EtcdError.MEMBER_NOT_FOUND).exception();
  }
}
