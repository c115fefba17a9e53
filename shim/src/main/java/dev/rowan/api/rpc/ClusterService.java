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
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The Cluster service over a shared database. Its members are the running instances. An instance
 * joins by starting and leaves by stopping, and has no peers, so the calls that change members are
 * rejected as etcd rejects impossible changes.
 */
public final class ClusterService extends ClusterGrpc.ClusterImplBase {
  private final Store store;
  private final InstanceCluster instances;
  private final Readers readers;
  private final List<String> peerUrls;

  /**
   * Creates the service.
   *
   * @param peerUrls what a server that shares its database with no other lists as its peer URLs, so
   *     that clients find what etcd lists
   */
  public ClusterService(
      Store store, InstanceCluster instances, Readers readers, List<String> peerUrls) {
    this.store = store;
    this.instances = instances;
    this.readers = readers;
    this.peerUrls = store.isShared() ? List.of() : List.copyOf(peerUrls);
  }

  /**
   * CL-1, CL-2. A linearizable list asks the database, because this instance may not know yet that
   * another one has started.
   */
  @Override
  public void memberList(MemberListRequest request, StreamObserver<MemberListResponse> reply) {
    if (request.getLinearizable() && store.isShared()) {
      readers.run(timed -> list(instances.announce(), timed), reply);
    } else {
      list(instances.living(), reply);
    }
  }

  /** The header is without a revision, as etcd's (C-5). */
  private void list(List<InstanceRow> living, StreamObserver<MemberListResponse> reply) {
    MemberListResponse.Builder response =
        MemberListResponse.newBuilder().setHeader(store.identity().header(0));
    members(living).values().forEach(response::addMembers);
    reply.onNext(response.build());
    reply.onCompleted();
  }

  /**
   * Sorted by unsigned id. Two instances with the same name and URLs are one member to their
   * clients.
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

  /** CL-3. No member is ever added. */
  @Override
  public void memberAdd(MemberAddRequest request, StreamObserver<MemberAddResponse> reply) {
    boolean valid = PeerUrls.valid(request.getPeerURLsList());
    reply.onError((valid ? EtcdError.NO_PEERS : EtcdError.BAD_MEMBER_URLS).exception());
  }

  /** CL-4. A running instance can't be removed. */
  @Override
  public void memberRemove(
      MemberRemoveRequest request, StreamObserver<MemberRemoveResponse> reply) {
    reply.onError(rejection(request.getID(), EtcdError.TOO_FEW_MEMBERS));
  }

  /** CL-5. There are no peer URLs to change. */
  @Override
  public void memberUpdate(
      MemberUpdateRequest request, StreamObserver<MemberUpdateResponse> reply) {
    reply.onError(rejection(request.getID(), EtcdError.NO_PEERS));
  }

  /** CL-6. No instance is a learner. */
  @Override
  public void memberPromote(
      MemberPromoteRequest request, StreamObserver<MemberPromoteResponse> reply) {
    reply.onError(rejection(request.getID(), EtcdError.NO_LEARNER));
  }

  private EtcdException rejection(long memberId, EtcdError ofAMember) {
    boolean known = members(instances.living()).containsKey(memberId);
    return (known ? ofAMember : EtcdError.MEMBER_NOT_FOUND).exception();
  }
}
