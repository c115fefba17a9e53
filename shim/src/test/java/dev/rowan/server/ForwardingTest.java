package dev.rowan.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.net.grpc.TestCall;
import dev.rowan.proto.etcdserverpb.AuthEnableRequest;
import dev.rowan.proto.etcdserverpb.AuthGrpc;
import dev.rowan.proto.etcdserverpb.AuthUserAddRequest;
import dev.rowan.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.rowan.proto.etcdserverpb.AuthenticateRequest;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.KVGrpc.KVBlockingStub;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.rowan.proto.etcdserverpb.LeaseRevokeRequest;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.PutResponse;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.rowanpb.Call;
import dev.rowan.proto.rowanpb.Reply;
import dev.rowan.server.TwoMembers.Delivery;
import dev.rowan.store.StoreInternals;
import dev.rowan.store.request.Command;
import dev.rowan.store.request.Credentials;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests clients that are connected to a follower, which forwards their requests to the leader for
 * sequencing.
 */
class ForwardingTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");

  @TempDir Path directory;
  private TwoMembers members;
  private KVBlockingStub kv;

  @BeforeEach
  void open() throws Exception {
    members = new TwoMembers(directory);
    members.lead(members.one);
    members.one.serve();
    members.other.serve();
    kv = KVGrpc.newBlockingStub(members.other.channel());
  }

  @AfterEach
  void close() {
    members.close();
  }

  private static PutRequest put(String value) {
    return PutRequest.newBuilder().setKey(KEY).setValue(ByteString.copyFromUtf8(value)).build();
  }

  private Future<PutResponse> asked(String value) {
    return KVGrpc.newFutureStub(members.other.channel()).put(put(value));
  }

  private static <T> T get(Future<T> future) throws Exception {
    return future.get(20, TimeUnit.SECONDS);
  }

  private static RangeResponse serializable(TwoMembers.Member member) {
    return KVGrpc.newBlockingStub(member.channel())
        .range(RangeRequest.newBuilder().setKey(KEY).setSerializable(true).build());
  }

  /**
   * The header comes from the member that received the request (C-5), and that member has applied
   * the write by the time it responds (KV-3).
   */
  @Test
  void putOnFollowerIsAppendedByLeaderAndReturnsFollowerHeader() {
    int before = members.other.access.appends.get();
    for (int i = 1; i <= 20; i++) {
      PutResponse response = kv.put(put("v" + i));

      assertThat(response.getHeader())
          .isEqualTo(members.other.instance.identity().header(response.getHeader().getRevision()));
      RangeResponse read = serializable(members.other);
      assertThat(read.getKvs(0).getModRevision()).isEqualTo(response.getHeader().getRevision());
      assertThat(read.getKvs(0).getValue().toStringUtf8()).isEqualTo("v" + i);
    }
    assertThat(members.other.access.appends.get()).isEqualTo(before);
    assertThat(members.other.calls.get()).isEqualTo(20);
    assertThat(members.one.calls.get()).isZero();
  }

  @Test
  void followerRespondsOnlyAfterApplyingTheWrite() throws Exception {
    kv.put(put("known"));
    members.other.access.hold();
    Future<PutResponse> written = asked("written");

    await().until(() -> serializable(members.one).getKvs(0).getVersion() == 2);
    assertThat(serializable(members.other).getKvs(0).getVersion()).isEqualTo(1);
    assertThat(written.isDone()).isFalse();
    members.other.access.release();

    assertThat(get(written).getHeader().getRevision())
        .isEqualTo(serializable(members.other).getKvs(0).getModRevision());
  }

  @Test
  void leaseRenewalSucceedsWhileFollowerLags() throws Exception {
    var grant = LeaseGrantRequest.newBuilder().setTTL(100).build();
    long lease = LeaseGrpc.newBlockingStub(members.other.channel()).leaseGrant(grant).getID();
    members.other.access.hold();
    var _ = KVGrpc.newBlockingStub(members.one.channel()).put(put("unread"));
    var answer = new TestCall<LeaseKeepAliveResponse>();

    LeaseGrpc.newStub(members.other.channel())
        .leaseKeepAlive(answer)
        .onNext(LeaseKeepAliveRequest.newBuilder().setID(lease).build());

    assertThat(get(answer.answer).getTTL()).isEqualTo(100);
    assertThat(serializable(members.other).getKvsList()).isEmpty();
  }

  @Test
  void leaderErrorsReachClientUnchanged() {
    LeaseGrpc.LeaseBlockingStub leases = LeaseGrpc.newBlockingStub(members.other.channel());

    assertThatThrownBy(() -> leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(5).build()))
        .hasMessage("NOT_FOUND: etcdserver: requested lease not found");
    assertThatThrownBy(() -> kv.put(put("v").toBuilder().setLease(5).build()))
        .hasMessage("NOT_FOUND: etcdserver: requested lease not found");
    assertThatThrownBy(() -> kv.compact(CompactionRequest.newBuilder().setRevision(99).build()))
        .hasMessage("OUT_OF_RANGE: etcdserver: mvcc: required revision is a future revision");
    assertThat(members.other.calls.get()).isEqualTo(3);
  }

  /**
   * The caller's identity is forwarded with the command, and the leader checks the permissions
   * (T-8).
   */
  @Test
  void leaderChecksPermissionsOfForwardedCaller() {
    var auth = AuthGrpc.newBlockingStub(members.other.channel());
    for (String name : List.of("root", "alice")) {
      var _ = auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(name).build());
    }
    var _ =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());

    assertThatThrownBy(() -> kv.put(put("nobody's")))
        .hasMessage("INVALID_ARGUMENT: etcdserver: user name is empty");
    assertThatThrownBy(() -> as("alice").put(put("alice's")))
        .hasMessage("PERMISSION_DENIED: etcdserver: permission denied");
    assertThat(as("root").put(put("root's")).getHeader().getRevision()).isGreaterThan(1);
    // The follower's only append is the batch that started its term.
    assertThat(members.other.access.appends.get()).isLessThanOrEqualTo(1);
  }

  private KVBlockingStub as(String name) {
    String token =
        AuthGrpc.newBlockingStub(members.other.channel())
            .authenticate(AuthenticateRequest.newBuilder().setName(name).setPassword(name).build())
            .getToken();
    return KVGrpc.newBlockingStub(members.other.as(token));
  }

  @Test
  void commandsQueuedBehindInFlightCallsAreForwardedInBatches() throws Exception {
    members.other.delivery = Delivery.HOLDS;
    List<Future<PutResponse>> asked = new ArrayList<>();
    for (int i = 0; i < 500; i++) {
      asked.add(asked("v" + i));
    }
    await().until(() -> members.other.heldCalls() == 4);
    assertThat(asked).noneMatch(Future::isDone);
    members.other.releaseHeldCalls();
    for (Future<PutResponse> one : asked) {
      get(one);
    }

    assertThat(serializable(members.other).getKvs(0).getVersion()).isEqualTo(500);
    assertThat(members.other.calls.get()).isLessThan(50);
  }

  @Test
  void undeliveredCommandsAreRetriedAndAppliedOnce() throws Exception {
    members.other.delivery = Delivery.LOSES_CALLS;
    List<Future<PutResponse>> asked = List.of(asked("a"), asked("b"), asked("c"));
    await().until(() -> members.other.calls.get() >= 3);
    assertThat(asked).noneMatch(Future::isDone);
    members.other.delivery = Delivery.CARRIES;

    for (Future<PutResponse> one : asked) {
      get(one);
    }
    assertThat(serializable(members.other).getKvs(0).getVersion()).isEqualTo(3);
  }

  @Test
  void undeliveredCommandIsAppliedLocallyAfterBecomingLeader() throws Exception {
    members.other.delivery = Delivery.LOSES_CALLS;
    Future<PutResponse> asked = asked("a");
    await().until(() -> members.other.calls.get() >= 1);
    int before = members.other.access.appends.get();
    members.lead(members.other);

    assertThat(get(asked).getHeader().getMemberId()).isEqualTo(members.other.id());
    assertThat(serializable(members.other).getKvs(0).getVersion()).isEqualTo(1);
    assertThat(members.other.access.appends.get()).isGreaterThan(before);
  }

  @Test
  void formerLeaderDoesNotApplyForwardedCommands() throws Exception {
    members.one.relay.changed(7, 0);
    Future<PutResponse> asked = asked("a");
    await().until(() -> members.other.calls.get() >= 2);
    assertThat(asked.isDone()).isFalse();
    assertThat(serializable(members.one).getKvsCount()).isZero();
    members.lead(members.one);

    get(asked);
    assertThat(serializable(members.other).getKvs(0).getVersion()).isEqualTo(1);
  }

  /**
   * The old leader forwards its own clients' commands as well as the commands that it received from
   * the other member.
   */
  @Test
  void leaderThatCannotAppendForwardsCommandsToNextLeader() throws Exception {
    members.one.access.leaderless = true;
    var own = KVGrpc.newFutureStub(members.one.channel()).put(put("own"));
    Future<PutResponse> forwarded = asked("forwarded");
    await().until(() -> members.other.calls.get() >= 1);
    assertThat(own.isDone() || forwarded.isDone()).isFalse();
    members.lead(members.other);

    assertThat(get(own).getHeader().getMemberId()).isEqualTo(members.one.id());
    assertThat(get(forwarded).getHeader().getMemberId()).isEqualTo(members.other.id());
    assertThat(serializable(members.other).getKvs(0).getVersion()).isEqualTo(2);
  }

  /**
   * Internal commands, such as revoking leases and expiring tokens, are left to the next leader.
   */
  @Test
  void internalCommandFailsWhenLeadershipIsLost() {
    members.one.access.leaderless = true;
    var term = members.one.instance.submit(new Command.BeginTerm(9));
    members.lead(members.other);

    assertThat(term)
        .failsWithin(Duration.ofSeconds(20))
        .withThrowableThat()
        .havingCause()
        .isSameAs(EtcdError.NOT_LEADER.exception());
    assertThat(members.one.calls.get()).isZero();
  }

  @Test
  void writeWithLostResponseTimesOutAndIsNotRetried() throws Exception {
    members.other.delivery = Delivery.LOSES_REPLIES;

    assertThatThrownBy(() -> kv.put(put("a")))
        .hasMessage(
            "UNAVAILABLE: etcdserver: request timed out, possibly due to previous leader failure");
    members.other.delivery = Delivery.CARRIES;
    kv.put(put("b"));

    assertThat(serializable(members.other).getKvs(0).getVersion()).isEqualTo(2);
  }

  @Test
  void readOnlyCommandWithLostResponseIsRetried() throws Exception {
    var leases = LeaseGrpc.newFutureStub(members.other.channel());
    get(leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(5).setTTL(100).build()));
    members.other.delivery = Delivery.LOSES_REPLIES;
    var asked = leases.leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(5).build());
    await().until(() -> members.other.calls.get() >= 3);
    members.other.delivery = Delivery.CARRIES;

    assertThat(get(asked).getGrantedTTL()).isEqualTo(100);
  }

  @Test
  void commandsWaitForLeaderUntilTheirDeadline() throws Exception {
    members.one.relay.changed(7, 0);
    members.other.relay.changed(7, 0);
    Future<PutResponse> late = asked("late");
    await().until(() -> !late.isDone());
    StoreInternals.sequencer(members.other.instance).rejectLate(System.nanoTime());
    assertThat(late.isDone()).isFalse();
    StoreInternals.sequencer(members.other.instance)
        .rejectLate(System.nanoTime() + Duration.ofSeconds(8).toNanos());

    assertThatThrownBy(() -> get(late))
        .hasRootCauseMessage("DEADLINE_EXCEEDED: context deadline exceeded");
    Future<PutResponse> patient = asked("patient");
    members.lead(members.one);
    get(patient);
    assertThat(serializable(members.other).getKvs(0).getVersion()).isEqualTo(1);
  }

  /**
   * As in etcd, the error depends on whether the leader changed after the request was sent (C-10).
   */
  @Test
  void commandTimesOutIfLeaderNeverResponds() {
    members.other.delivery = Delivery.HOLDS;
    Future<PutResponse> before = asked("before");
    await().until(() -> members.other.heldCalls() == 1);
    members.lead(members.one);
    Future<PutResponse> after = asked("after");
    await().until(() -> members.other.heldCalls() == 2);
    StoreInternals.sequencer(members.other.instance)
        .rejectLate(System.nanoTime() + Duration.ofSeconds(8).toNanos());

    assertThatThrownBy(() -> get(before))
        .hasRootCauseMessage(
            "UNAVAILABLE: etcdserver: request timed out, possibly due to previous leader failure");
    assertThatThrownBy(() -> get(after))
        .hasRootCauseMessage("UNAVAILABLE: etcdserver: request timed out");
  }

  @Test
  void timeoutErrorMentionsLostConnectionIfNoLeaderRemains() {
    members.other.delivery = Delivery.HOLDS;
    Future<PutResponse> asked = asked("a");
    await().until(() -> members.other.heldCalls() == 1);
    members.other.relay.changed(7, 0);
    StoreInternals.sequencer(members.other.instance)
        .rejectLate(System.nanoTime() + Duration.ofSeconds(8).toNanos());

    assertThatThrownBy(() -> get(asked))
        .hasRootCauseMessage(
            "UNAVAILABLE: etcdserver: request timed out, possibly due to connection lost");
  }

  @Test
  void commandIsRejectedWhenForwardingQueueIsFull() {
    members.other.relay.changed(7, 0);
    List<TestCall<PutResponse>> calls = new ArrayList<>();
    for (int i = 0; i <= 10_000; i++) {
      TestCall<PutResponse> call = new TestCall<>();
      calls.add(call);
      members.other.instance.put(put("v"), Credentials.NONE, call);
    }

    assertThat(calls.removeLast().answer)
        .failsWithin(Duration.ofSeconds(20))
        .withThrowableThat()
        .withMessageContaining("etcdserver: too many requests");
    assertThat(calls).noneMatch(call -> call.answer.isDone());
    calls.getFirst().cancel();
    StoreInternals.sequencer(members.other.instance).rejectLate(System.nanoTime());
    TestCall<PutResponse> next = new TestCall<>();
    members.other.instance.put(put("v"), Credentials.NONE, next);
    assertThat(next.answer.isDone()).isFalse();
    StoreInternals.sequencer(members.other.instance).close();
    assertThat(next.answer)
        .failsWithin(Duration.ofSeconds(20))
        .withThrowableThat()
        .withMessageContaining("etcdserver: server stopped");
  }

  @Test
  void malformedCommandDoesNotAffectOtherCommandsInSameCall() throws Exception {
    Call call =
        Call.newBuilder()
            .addCommands(dev.rowan.proto.rowanpb.Command.getDefaultInstance())
            .addCommands(
                dev.rowan.proto.rowanpb.Command.newBuilder().setPut(put("v")).setMillisLeft(7_000))
            .build();

    Reply reply = Reply.parseFrom(get(members.one.relay.call(5, call.toByteString())));

    assertThat(reply.getAnswers(0).getRefusal()).isEqualTo("INTERNAL");
    assertThat(PutResponse.parseFrom(reply.getAnswers(1).getResponse()).getHeader())
        .isEqualTo(members.one.instance.identity().header(2));
    assertThat(reply.getPosition())
        .isEqualTo(StoreInternals.sequencer(members.one.instance).head().position());
    assertThat(members.one.relay.call(5, ByteString.copyFromUtf8("\n")))
        .failsWithin(Duration.ofSeconds(20));
  }

  /**
   * Internal commands, such as starting a term, expiring leases and pruning, are never forwarded.
   */
  @Test
  void internalCommandsAreNotForwarded() throws Exception {
    int before = members.other.calls.get();
    long term = get(members.other.instance.submit(new Command.BeginTerm(9)));
    int ended = get(members.other.instance.submit(new Command.ExpireLeases(10, Duration.ZERO)));

    assertThat(term).isEqualTo(9);
    assertThat(ended).isZero();
    assertThat(members.other.calls.get()).isEqualTo(before);
  }

  @Test
  void pendingCommandsGetServerStoppedErrorAtShutdown() {
    members.other.delivery = Delivery.HOLDS;
    Future<PutResponse> asked = asked("a");
    await().until(() -> members.other.heldCalls() == 1);
    StoreInternals.sequencer(members.other.instance).close();

    assertThatThrownBy(() -> get(asked))
        .hasRootCauseMessage("UNAVAILABLE: etcdserver: server stopped");
  }
}
