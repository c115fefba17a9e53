package dev.rowan.follow.source;

import com.google.common.collect.Iterables;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.rowan.backup.transfer.LiveEtcd;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.Replies;
import dev.rowan.dialects.LogRow;
import dev.rowan.proto.etcdserverpb.AlarmMember;
import dev.rowan.proto.etcdserverpb.AlarmRequest;
import dev.rowan.proto.etcdserverpb.AlarmRequest.AlarmAction;
import dev.rowan.proto.etcdserverpb.AlarmResponse;
import dev.rowan.proto.etcdserverpb.AlarmType;
import dev.rowan.proto.etcdserverpb.AuthGrpc;
import dev.rowan.proto.etcdserverpb.AuthStatusRequest;
import dev.rowan.proto.etcdserverpb.AuthStatusResponse;
import dev.rowan.proto.etcdserverpb.ClusterGrpc;
import dev.rowan.proto.etcdserverpb.Compare;
import dev.rowan.proto.etcdserverpb.Compare.CompareResult;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.rowan.proto.etcdserverpb.LeaseLeasesRequest;
import dev.rowan.proto.etcdserverpb.LeaseStatus;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.rowan.proto.etcdserverpb.MaintenanceGrpc;
import dev.rowan.proto.etcdserverpb.MemberListRequest;
import dev.rowan.proto.etcdserverpb.MemberListResponse;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.ResponseHeader;
import dev.rowan.proto.etcdserverpb.StatusRequest;
import dev.rowan.proto.etcdserverpb.StatusResponse;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.proto.rowanpb.HistoryGrpc;
import dev.rowan.proto.rowanpb.HistoryResourcesRequest;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.proto.rowanpb.SourceMember;
import dev.rowan.store.request.Command;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.AbstractStub;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The calls to one member of the source. They block, and throw {@link StatusRuntimeException},
 * unless a method says otherwise. Any thread.
 */
public final class Member implements AutoCloseable {
  /** The cluster id of a source that isn't known yet. */
  public static final long ANY_CLUSTER = 0;

  /** With this first key and this end, a range has all keys. */
  public static final ByteString ALL = ByteString.copyFrom(new byte[] {0});

  /**
   * The time to live, in seconds, of a lease that had ended when it was fetched. The deletions of
   * its keys are then among the events.
   */
  public static final long ENDED_TTL_SECONDS = 1;

  /** Leases that are fetched at a time. */
  public static final int LEASES_AT_ONCE = 200;

  private static final int FINGERPRINT_KEYS = 100;

  /** A larger value might not arrive in time over a slow link. */
  private static final int COMPARED_BYTES_MAX = 64 << 10;

  public final LiveEtcd etcd;
  private final long clusterId;
  private final Duration answerMax;
  private final Renewals renewals;

  /** The source's revisions at one moment. */
  public record Position(long revision, long compactRevision) {}

  /** A connection leads to another cluster. Other connections may still lead to the source. */
  public static final class OtherCluster extends StatusRuntimeException {
    private static final long serialVersionUID = 1;

    OtherCluster(String description) {
      super(Status.UNAVAILABLE.withDescription(description));
    }
  }

  /** A member with a single connection. */
  public Member(LiveEtcd etcd, long clusterId, Duration answerMax) {
    this(etcd, clusterId, answerMax, new Renewals(() -> etcd, etcd));
  }

  Member(LiveEtcd etcd, long clusterId, Duration answerMax, Renewals renewals) {
    this.renewals = renewals;
    this.etcd = etcd;
    this.clusterId = clusterId;
    this.answerMax = answerMax;
  }

  /** The same connection, with another time for each answer. */
  public Member within(Duration time) {
    return new Member(etcd, clusterId, time, renewals);
  }

  public String url() {
    return etcd.toString();
  }

  /** A channel whose calls fail, and whose watches end, if the member has no leader. */
  Channel led() {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
    return ClientInterceptors.intercept(
        etcd.channel(), MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private <S extends AbstractStub<S>> S soon(Function<Channel, S> stub) {
    return stub.apply(led()).withDeadlineAfter(answerMax.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Whether a response comes from the expected cluster. */
  public boolean isOfSource(ResponseHeader header) {
    return clusterId == ANY_CLUSTER || header.getClusterId() == clusterId;
  }

  /** Throws {@link OtherCluster} for a response of another cluster. */
  public ResponseHeader checked(ResponseHeader header) {
    if (!isOfSource(header)) {
      throw new OtherCluster(
          "%s is a member of cluster %x, and this store is a copy of cluster %x"
              .formatted(this, header.getClusterId(), clusterId));
    }
    return header;
  }

  /** Reads the source's newest revision. The member has applied every earlier write then. */
  public long revision() {
    return read(0, false).getRevision();
  }

  /**
   * Reads the source's revisions, linearizably. Compactions have no event. So this reads at the
   * known compact revision, and searches the new one if that fails.
   */
  public Position position(long knownCompactRevision) {
    for (long compactRevision = knownCompactRevision; ; ) {
      long oldest = Math.max(1, compactRevision);
      try {
        return new Position(read(oldest, false).getRevision(), compactRevision);
      } catch (StatusRuntimeException e) {
        if (is(e, EtcdError.FUTURE_REVISION)) {
          throw wentBackwards(revision(), oldest);
        }
        if (!is(e, EtcdError.COMPACTED)) {
          throw e;
        }
        compactRevision = oldestAfter(oldest);
      }
    }
  }

  /**
   * A binary search. Its reads are serializable: each other one would wait for the source's log.
   * The newest revision is not read that way, because etcd's gRPC proxy would answer from its
   * cache.
   */
  private long oldestAfter(long compacted) {
    long gone = compacted;
    long kept = revision();
    while (kept - gone > 1) {
      long middle = gone + (kept - gone) / 2;
      try {
        var _ = read(middle, true);
        kept = middle;
      } catch (StatusRuntimeException e) {
        if (!is(e, EtcdError.COMPACTED)) {
          throw e;
        }
        gone = middle;
      }
    }
    return kept;
  }

  public SourceLost wentBackwards(long revision, long known) {
    return SourceLost.diverged(
        "the source went backwards: %s is at revision %d, and the copy has revision %d"
            .formatted(this, revision, known));
  }

  private static RangeRequest.Builder noKeys() {
    return RangeRequest.newBuilder().setKey(ALL).setCountOnly(true);
  }

  private ResponseHeader read(long revision, boolean serializable) {
    var request = noKeys().setRevision(revision).setSerializable(serializable).build();
    return checked(soon(KVGrpc::newBlockingStub).range(request).getHeader());
  }

  /** Whether the source had this change of a key. True if it was compacted meanwhile. */
  public boolean had(LogRow change) {
    boolean withValue = change.value().size() <= COMPARED_BYTES_MAX;
    var request =
        RangeRequest.newBuilder()
            .setKey(change.key())
            .setRevision(change.revision())
            .setKeysOnly(!withValue);
    List<KeyValue> found;
    try {
      found = soon(KVGrpc::newBlockingStub).range(request.build()).getKvsList();
    } catch (StatusRuntimeException e) {
      if (is(e, EtcdError.COMPACTED)) {
        return true;
      }
      throw e;
    }
    if (change.deleted() || found.isEmpty()) {
      return change.deleted() == found.isEmpty();
    }
    return found.getFirst().getModRevision() == change.revision()
        && (!withValue || found.getFirst().getValue().equals(change.value()));
  }

  /** A hash of the first keys at a revision, and of the revisions that changed them. */
  public ByteString fingerprint(long revision) {
    var first =
        RangeRequest.newBuilder()
            .setKey(ALL)
            .setRangeEnd(ALL)
            .setRevision(revision)
            .setKeysOnly(true)
            .setLimit(FINGERPRINT_KEYS);
    RangeResponse keys = soon(KVGrpc::newBlockingStub).range(first.build());
    Hasher hash = Hashing.sha256().newHasher().putLong(keys.getCount());
    keys.getKvsList()
        .forEach(
            kv -> hash.putBytes(kv.getKey().asReadOnlyByteBuffer()).putLong(kv.getModRevision()));
    return ByteString.copyFrom(hash.hash().asBytes());
  }

  /**
   * Tests whether the member serves the source. The read is linearizable, because a learner and a
   * member with a stalled disk still answer other reads. Doesn't block, and fails as a call would.
   */
  CompletableFuture<?> probe() {
    var answer = new CompletableFuture<RangeResponse>();
    soon(KVGrpc::newStub)
        .range(noKeys().build(), Replies.of(answer::complete, answer::completeExceptionally));
    return answer.thenApply(response -> checked(response.getHeader()));
  }

  /** Completes with whether the connection passes a {@link #probe}, or only needs a login. */
  public CompletableFuture<Boolean> answers() {
    return probe().handle((_, failure) -> failure == null || needsLogin(failure));
  }

  /** Whether new connections for renewals don't answer, as when the URL's name has moved. */
  public boolean rejectsNewConnections() {
    return renewals.connections.keepFailing();
  }

  /** Limits renewals to the connections that are open. Nobody checks new ones any more. */
  void openNoConnection() {
    renewals.connections.openNoMore();
  }

  /** Replaces the connections for renewals that don't answer in time. Doesn't block. */
  public void checkRenewals() {
    renewals.connections.check(
        connection -> new Member(connection, clusterId, answerMax, renewals).answers());
  }

  /** Lists the source's members that have started; none if this is a gRPC proxy, or no etcd. */
  public List<SourceMember> members() {
    MemberListResponse list;
    try {
      var request = MemberListRequest.newBuilder().setLinearizable(true).build();
      list = soon(ClusterGrpc::newBlockingStub).memberList(request);
    } catch (StatusRuntimeException e) {
      if (LiveEtcd.notServed(e.getStatus())) {
        return List.of();
      }
      throw e;
    }
    // The proxy lists only itself, in a response without a header.
    if (list.getHeader().getClusterId() == 0) {
      return List.of();
    }
    checked(list.getHeader());
    renewals.keepStreamsOpen();
    return list.getMembersList().stream()
        .filter(member -> member.getClientURLsCount() > 0)
        .sorted(Comparator.comparingLong(member -> member.getID()))
        .map(member ->
            SourceMember.newBuilder().addAllClientUrls(member.getClientURLsList()).build())
        .toList();
  }

  public StatusResponse status() {
    return soon(MaintenanceGrpc::newBlockingStub).status(StatusRequest.getDefaultInstance());
  }

  /** Whether the member is a Rowan that follows another store, or is frozen. */
  public boolean follows() {
    return rowanPhase().orElse(Ownership.Phase.OWN) != Ownership.Phase.OWN;
  }

  public boolean isRowan() {
    return rowanPhase().isPresent();
  }

  private Optional<Ownership.Phase> rowanPhase() {
    try {
      var request = HistoryResourcesRequest.getDefaultInstance();
      return Optional.of(
          soon(HistoryGrpc::newBlockingStub).resources(request).getFollow().getPhase());
    } catch (StatusRuntimeException e) {
      if (LiveEtcd.notServed(e.getStatus())) {
        return Optional.empty();
      }
      throw e;
    }
  }

  public AuthStatusResponse auth() {
    return soon(AuthGrpc::newBlockingStub).authStatus(AuthStatusRequest.getDefaultInstance());
  }

  /** Lists the alarms. This takes a place in the source's log, like a write. */
  public List<AlarmMember> alarms() {
    return alarm(AlarmRequest.newBuilder().setAction(AlarmAction.GET));
  }

  /** Raises or disarms the alarm CORRUPT with a member id that no member has. */
  public void fence(AlarmAction action, long id) {
    alarm(AlarmRequest.newBuilder().setAction(action).setAlarm(AlarmType.CORRUPT).setMemberID(id));
  }

  private List<AlarmMember> alarm(AlarmRequest.Builder request) {
    AlarmResponse response = soon(MaintenanceGrpc::newBlockingStub).alarm(request.build());
    checked(response.getHeader());
    return response.getAlarmsList();
  }

  /** Whether the source refuses a deletion, which would change nothing, with CORRUPT. */
  public boolean isFenced() {
    return rejects(withoutEffect().build(), EtcdError.CORRUPT);
  }

  /** Whether the source accepts a write of this size. The request changes nothing. */
  public boolean acceptsBytes(int bytes) {
    var large = Compare.newBuilder().setKey(ALL).setTarget(Compare.CompareTarget.VALUE);
    large.setValue(ByteString.copyFrom(new byte[bytes]));
    try {
      return !rejects(withoutEffect().addCompare(large).build(), EtcdError.REQUEST_TOO_LARGE);
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() == Status.Code.RESOURCE_EXHAUSTED) {
        return false;
      }
      throw e;
    }
  }

  /** Whether the source accepts a transaction of so many operations. It only reads. */
  public boolean acceptsOperations(int count) {
    RequestOp read = RequestOp.newBuilder().setRequestRange(noKeys()).build();
    var txn = TxnRequest.newBuilder().addAllFailure(Collections.nCopies(count, read));
    return !rejects(txn.build(), EtcdError.TOO_MANY_OPS);
  }

  /** A write whose condition is never true. Unlike a put, it can't raise the alarm NOSPACE. */
  private static TxnRequest.Builder withoutEffect() {
    var never = Compare.newBuilder().setKey(ALL).setResult(CompareResult.LESS).setVersion(0);
    var deletion =
        RequestOp.newBuilder().setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(ALL));
    return TxnRequest.newBuilder().addCompare(never).addSuccess(deletion);
  }

  private boolean rejects(TxnRequest request, EtcdError error) {
    try {
      var _ = soon(KVGrpc::newBlockingStub).txn(request);
      return false;
    } catch (StatusRuntimeException e) {
      if (is(e, error)) {
        return true;
      }
      throw e;
    }
  }

  /** Lists the leases, with every grant and revocation that was acknowledged before. */
  public Set<Long> leaseIds() {
    // etcd lists the member's own leases, however far behind it is.
    long _ = revision();
    return soon(LeaseGrpc::newBlockingStub)
        .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
        .getLeasesList()
        .stream()
        .map(LeaseStatus::getID)
        .collect(Collectors.toSet());
  }

  /** Fetches the times to live with which leases were granted, in seconds. */
  public Map<Long, Long> leases(Collection<Long> ids) throws InterruptedException {
    Map<Long, Long> found = new HashMap<>();
    timesToLive(ids)
        .forEach((id, lease) ->
            found.put(id, lease.getGrantedTTL() > 0 ? lease.getGrantedTTL() : ENDED_TTL_SECONDS));
    return found;
  }

  /** Fetches the granted and the remaining times of leases. */
  public Map<Long, LeaseTimeToLiveResponse> timesToLive(Collection<Long> ids)
      throws InterruptedException {
    Map<Long, LeaseTimeToLiveResponse> found = new HashMap<>();
    for (List<Long> part : Iterables.partition(ids, LEASES_AT_ONCE)) {
      var stub = soon(LeaseGrpc::newFutureStub);
      var calls =
          part.stream()
              .map(
                  id -> stub.leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(id).build()))
              .toList();
      for (int i = 0; i < part.size(); i++) {
        found.put(part.get(i), Calls.await(calls.get(i)));
      }
    }
    return found;
  }

  public List<ByteString> keysOf(long leaseId) {
    var request = LeaseTimeToLiveRequest.newBuilder().setID(leaseId).setKeys(true).build();
    return soon(LeaseGrpc::newBlockingStub).leaseTimeToLive(request).getKeysList();
  }

  /** Sends a client's command once. Doesn't block, and the reply must not either. */
  @SuppressWarnings("unchecked") // each case has the response of its command
  public <R> void send(
      Command.OfClient<R> command,
      Context client,
      Duration atMost,
      int answerBytesMax,
      StreamObserver<R> reply) {
    if (command instanceof Command.LeaseKeepAlive(LeaseKeepAliveRequest request)) {
      renewals.send(request, client, atMost, (StreamObserver<LeaseKeepAliveResponse>) reply);
      return;
    }
    MethodDescriptor<?, ?> method =
        switch (command) {
          case Command.Put _ -> KVGrpc.getPutMethod();
          case Command.DeleteRange _ -> KVGrpc.getDeleteRangeMethod();
          case Command.Txn _ -> KVGrpc.getTxnMethod();
          case Command.Compact _ -> KVGrpc.getCompactMethod();
          case Command.LeaseGrant _ -> LeaseGrpc.getLeaseGrantMethod();
          case Command.LeaseRevoke _ -> LeaseGrpc.getLeaseRevokeMethod();
          case Command.LeaseKeepAlive _ -> throw new AssertionError("a renewal needs a stream");
          case Command.LeaseTimeToLive _ -> LeaseGrpc.getLeaseTimeToLiveMethod();
          case Command.LeaseLeases _ -> LeaseGrpc.getLeaseLeasesMethod();
          case Command.Alarm _ -> MaintenanceGrpc.getAlarmMethod();
        };
    CallOptions options =
        CallOptions.DEFAULT
            .withDeadlineAfter(atMost.toNanos(), TimeUnit.NANOSECONDS)
            .withMaxInboundMessageSize(answerBytesMax)
            .withExecutor(MoreExecutors.directExecutor());
    // The call outlives a client that cancels: a check needs to know its revision.
    Context.ROOT.run(() ->
        ClientCalls.asyncUnaryCall(
            etcd.channel().newCall((MethodDescriptor<Message, R>) method, options),
            command.request(),
            reply));
  }

  /** Whether a failure is this error of etcd. */
  public static boolean is(Throwable failure, EtcdError error) {
    return error.text().equals(Status.fromThrowable(failure).getDescription());
  }

  /** Describes a failure in a few words. */
  public static String describe(Throwable failure) {
    return Status.fromThrowable(failure).getCode() == Status.Code.DEADLINE_EXCEEDED
        ? "no answer in time"
        : LiveEtcd.describe(failure);
  }

  /** Whether a failure shows that the source has authentication on. */
  public static boolean needsLogin(Throwable failure) {
    return is(failure, EtcdError.USER_EMPTY) || is(failure, EtcdError.PERMISSION_DENIED);
  }

  /** Takes no more calls, and closes the connection once the running ones have ended. */
  public void closeWhenIdle() {
    renewals.close();
    etcd.closeWhenIdle();
  }

  @Override
  public String toString() {
    return url();
  }

  @Override
  public void close() {
    renewals.close();
    etcd.close();
  }
}
