package dev.rowan.features.quorum.members;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.Identity;
import dev.rowan.base.etcd.PeerUrls;
import dev.rowan.base.etcd.Replies;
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
import dev.rowan.proto.etcdserverpb.ResponseHeader;
import dev.rowan.proto.rowanpb.MemberChange;
import dev.rowan.proto.rowanpb.Members;
import dev.rowan.store.host.Clock;
import dev.rowan.store.request.LinearizableRead;
import io.grpc.stub.StreamObserver;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/**
 * The Cluster service of a quorum, which lists and changes its members. As in etcd, response
 * headers carry no revision (C-5). Thread-safe and non-blocking.
 */
final class QuorumClusterService extends ClusterGrpc.ClusterImplBase {
  private final Identity identity;
  private final Membership membership;
  private final MemberRequests requests;
  private final Consumer<LinearizableRead> gate;
  private final int learnersMax;

  /**
   * @param gate runs a linearizable read once this member has applied all earlier changes
   */
  QuorumClusterService(
      Identity identity,
      Membership membership,
      MemberRequests requests,
      Consumer<LinearizableRead> gate,
      int learnersMax) {
    this.identity = identity;
    this.membership = membership;
    this.requests = requests;
    this.gate = gate;
    this.learnersMax = learnersMax;
  }

  /** Lists the members (CL-1, CL-2). */
  @Override
  public void memberList(MemberListRequest request, StreamObserver<MemberListResponse> reply) {
    if (!request.getLinearizable()) {
      list(reply);
      return;
    }
    gate.accept(LinearizableRead.of(() -> list(reply), reply::onError));
  }

  private void list(StreamObserver<MemberListResponse> reply) {
    Replies.respond(
        reply,
        MemberListResponse.newBuilder()
            .setHeader(header())
            .addAllMembers(toEtcdProto(membership.view().members()))
            .build());
  }

  /** Adds a member (CL-3). */
  @Override
  public void memberAdd(MemberAddRequest request, StreamObserver<MemberAddResponse> reply) {
    if (!PeerUrls.valid(request.getPeerURLsList())) {
      reply.onError(EtcdError.BAD_MEMBER_URLS.exception());
      return;
    }
    var added =
        NewMember.of(
            request.getPeerURLsList(),
            request.getIsLearner(),
            Instant.ofEpochMilli(Clock.SYSTEM.millis()),
            membership.view());
    change(
        change().setAdd(added).setLearnersMax(learnersMax),
        reply,
        (header, members) ->
            MemberAddResponse.newBuilder()
                .setHeader(header)
                .setMember(toEtcdProto(added))
                .addAllMembers(members)
                .build());
  }

  /** Removes a member (CL-4). */
  @Override
  public void memberRemove(
      MemberRemoveRequest request, StreamObserver<MemberRemoveResponse> reply) {
    change(
        change().setRemove(request.getID()),
        reply,
        (header, members) ->
            MemberRemoveResponse.newBuilder().setHeader(header).addAllMembers(members).build());
  }

  /** Updates a member's peer URLs (CL-5). */
  @Override
  public void memberUpdate(
      MemberUpdateRequest request, StreamObserver<MemberUpdateResponse> reply) {
    var updated =
        dev.rowan.proto.rowanpb.Member.newBuilder()
            .setId(request.getID())
            .addAllPeerUrls(request.getPeerURLsList());
    change(
        change().setUpdate(updated),
        reply,
        (header, members) ->
            MemberUpdateResponse.newBuilder().setHeader(header).addAllMembers(members).build());
  }

  /** Promotes a learner to a voter (CL-6). */
  @Override
  public void memberPromote(
      MemberPromoteRequest request, StreamObserver<MemberPromoteResponse> reply) {
    change(
        change().setPromote(request.getID()),
        reply,
        (header, members) ->
            MemberPromoteResponse.newBuilder().setHeader(header).addAllMembers(members).build());
  }

  private static MemberChange.Builder change() {
    return MemberChange.newBuilder().setToken(MemberRequests.token());
  }

  private <R> void change(
      MemberChange.Builder change,
      StreamObserver<R> reply,
      BiFunction<ResponseHeader, List<Member>, R> response) {
    var _ =
        requests
            .request(change.build())
            .whenComplete((members, rejection) -> {
              if (members == null) {
                reply.onError(MemberProposals.rejection(rejection));
              } else {
                Replies.respond(reply, response.apply(header(), toEtcdProto(sorted(members))));
              }
            });
  }

  private static Collection<dev.rowan.proto.rowanpb.Member> sorted(Members members) {
    return MemberList.of(members).members();
  }

  private ResponseHeader header() {
    return identity.header(0);
  }

  private static List<Member> toEtcdProto(Collection<dev.rowan.proto.rowanpb.Member> members) {
    return members.stream().map(QuorumClusterService::toEtcdProto).toList();
  }

  private static Member toEtcdProto(dev.rowan.proto.rowanpb.Member member) {
    return Member.newBuilder()
        .setID(member.getId())
        .setName(member.getName())
        .addAllPeerURLs(member.getPeerUrlsList())
        .addAllClientURLs(member.getClientUrlsList())
        .setIsLearner(member.getLearner())
        .build();
  }
}
