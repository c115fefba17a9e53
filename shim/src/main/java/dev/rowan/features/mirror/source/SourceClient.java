package dev.rowan.features.mirror.source;

import com.google.common.collect.Iterables;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.Replies;
import dev.rowan.dialects.LogRow;
import dev.rowan.net.client.LiveEtcd;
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
 * A client for one member of the source. Unless documented otherwise, its methods block and throw
 * {@link StatusRuntimeException} on failure. Thread-safe.
 */
public final class SourceClient implements AutoCloseable {
  /** The cluster ID to use while the source's ID isn't known yet. */
  public static final long ANY_CLUSTER = 0;

  /** The zero byte. A range that uses it as both key and range end covers all keys. */
  public static final ByteString ALL = ByteString.copyFrom(new byte[] {0});

  /**
   * The TTL, in seconds, that is assumed for a lease that no longer exists on the source. The
   * deletions of its keys will arrive as watch events.
   */
  public static final long ENDED_TTL_SECONDS = 1;

  /** The maximum number of leases that are fetched concurrently. */
  public static final int LEASE_BATCH_SIZE = 200;

  private static final int FINGERPRINT_KEYS = 100;

  /**
   * The maximum size of a value that is fetched for comparison. A larger value might not arrive in
   * time over a slow link.
   */
  private static final int COMPARED_BYTES_MAX = 64 << 10;

  public final LiveEtcd etcd;
  private final long clusterId;
  private final Duration answerMax;
  private final Renewals renewals;

  /** The source's current revision and compact revision at one point in time. */
  public record Position(long revision, long compactRevision) {}

  /**
   * Indicates that a connection reached a different cluster. Other connections may still reach the
   * source.
   */
  public static final class OtherCluster extends StatusRuntimeException {
    private static final long serialVersionUID = 1;

    OtherCluster(String description) {
      super(Status.UNAVAILABLE.withDescription(description));
    }
  }

  /** Creates a client that uses a single connection for all calls, including renewals. */
  public SourceClient(LiveEtcd etcd, long clusterId, Duration answerMax) {
    this(etcd, clusterId, answerMax, new Renewals(() -> etcd, etcd));
  }

  SourceClient(LiveEtcd etcd, long clusterId, Duration answerMax, Renewals renewals) {
    this.renewals = renewals;
    this.etcd = etcd;
    this.clusterId = clusterId;
    this.answerMax = answerMax;
  }

  /** Returns a client that shares this connection but has a different timeout for each call. */
  public SourceClient withTimeout(Duration time) {
    return new SourceClient(etcd, clusterId, time, renewals);
  }

  public String url() {
    return etcd.toString();
  }

  /**
   * Returns a channel whose calls fail, and whose watches are terminated, if the member has no
   * leader.
   */
  Channel channelRequiringLeader() {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
    return ClientInterceptors.intercept(
        etcd.channel(), MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private <S extends AbstractStub<S>> S stubWithDeadline(Function<Channel, S> stub) {
    return stub.apply(channelRequiringLeader())
        .withDeadlineAfter(answerMax.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Returns whether a response comes from the expected cluster. */
  public boolean isOfSource(ResponseHeader header) {
    return clusterId == ANY_CLUSTER || header.getClusterId() == clusterId;
  }

  /**
   * Returns the header, or throws {@link OtherCluster} if the response comes from a different
   * cluster.
   */
  public ResponseHeader checked(ResponseHeader header) {
    if (!isOfSource(header)) {
      throw new OtherCluster(
          "%s is a member of cluster %x, but this store is a mirror of cluster %x"
              .formatted(this, header.getClusterId(), clusterId));
    }
    return header;
  }

  /**
   * Reads the source's current revision. The read is linearizable, so the member has applied all
   * earlier writes by the time it returns.
   */
  public long revision() {
    return read(0, false).getRevision();
  }

  /**
   * Reads the source's current and compact revisions linearizably. Compactions produce no watch
   * event, so this method reads at the last known compact revision. If that revision has been
   * compacted, it searches for the new compact revision.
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
        compactRevision = findCompactRevision(oldest);
      }
    }
  }

  /**
   * Finds the new compact revision by binary search. The search uses serializable reads, which
   * don't wait for the source's Raft log. Only the current revision is read linearizably, because
   * etcd's gRPC proxy would otherwise return a cached result.
   */
  private long findCompactRevision(long compacted) {
    long lastCompacted = compacted;
    long firstRetained = revision();
    while (firstRetained - lastCompacted > 1) {
      long middle = lastCompacted + (firstRetained - lastCompacted) / 2;
      try {
        var _ = read(middle, true);
        firstRetained = middle;
      } catch (StatusRuntimeException e) {
        if (!is(e, EtcdError.COMPACTED)) {
          throw e;
        }
        lastCompacted = middle;
      }
    }
    return firstRetained;
  }

  public SourceLostException wentBackwards(long revision, long known) {
    return SourceLostException.diverged(
        "the source went backwards: %s is at revision %s, but the mirror is at revision %s"
            .formatted(this, revision, known));
  }

  private static RangeRequest.Builder noKeys() {
    return RangeRequest.newBuilder().setKey(ALL).setCountOnly(true);
  }

  private ResponseHeader read(long revision, boolean serializable) {
    var request = noKeys().setRevision(revision).setSerializable(serializable).build();
    return checked(stubWithDeadline(KVGrpc::newBlockingStub).range(request).getHeader());
  }

  /**
   * Returns whether the source contains the same change to a key as the given row. Also returns
   * true if the revision has been compacted in the meantime.
   */
  public boolean containsChange(LogRow change) {
    boolean withValue = change.value().size() <= COMPARED_BYTES_MAX;
    var request =
        RangeRequest.newBuilder()
            .setKey(change.key())
            .setRevision(change.revision())
            .setKeysOnly(!withValue);
    List<KeyValue> found;
    try {
      found = stubWithDeadline(KVGrpc::newBlockingStub).range(request.build()).getKvsList();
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

  /** Returns a hash of the first few keys and their mod revisions, as of the given revision. */
  public ByteString fingerprint(long revision) {
    var first =
        RangeRequest.newBuilder()
            .setKey(ALL)
            .setRangeEnd(ALL)
            .setRevision(revision)
            .setKeysOnly(true)
            .setLimit(FINGERPRINT_KEYS);
    RangeResponse keys = stubWithDeadline(KVGrpc::newBlockingStub).range(first.build());
    Hasher hash = Hashing.sha256().newHasher().putLong(keys.getCount());
    keys.getKvsList()
        .forEach(
            kv -> hash.putBytes(kv.getKey().asReadOnlyByteBuffer()).putLong(kv.getModRevision()));
    return ByteString.copyFrom(hash.hash().asBytes());
  }

  /**
   * Checks asynchronously whether the member is serving as part of the source. The read is
   * linearizable, because a learner or a member with a stalled disk still responds to serializable
   * reads. The future fails with the same exceptions as a blocking call.
   */
  CompletableFuture<?> probe() {
    var answer = new CompletableFuture<RangeResponse>();
    stubWithDeadline(KVGrpc::newStub)
        .range(noKeys().build(), Replies.of(answer::complete, answer::completeExceptionally));
    return answer.thenApply(response -> checked(response.getHeader()));
  }

  /**
   * Returns a future that completes with true if a {@link #probe} succeeds, or if it fails only
   * because authentication is required.
   */
  public CompletableFuture<Boolean> isResponsive() {
    return probe().handle((_, failure) -> failure == null || needsLogin(failure));
  }

  /**
   * Returns whether new connections for renewals keep failing, for example because the URL's host
   * name now resolves to another address.
   */
  public boolean rejectsNewConnections() {
    return renewals.connections.areFailing();
  }

  /**
   * Restricts lease renewals to the connections that are already open. Called when the mirror stops
   * using this member, because new connections would then never be probed.
   */
  void stopOpeningConnections() {
    renewals.connections.stopOpening();
  }

  /** Replaces any renewal connections that don't respond in time. Doesn't block. */
  public void checkRenewals() {
    renewals.connections.check(
        connection -> new SourceClient(connection, clusterId, answerMax, renewals).isResponsive());
  }

  /**
   * Lists the source's members that have started. The list is empty if the server is a gRPC proxy
   * or isn't etcd.
   */
  public List<SourceMember> members() {
    MemberListResponse list;
    try {
      var request = MemberListRequest.newBuilder().setLinearizable(true).build();
      list = stubWithDeadline(ClusterGrpc::newBlockingStub).memberList(request);
    } catch (StatusRuntimeException e) {
      if (LiveEtcd.isUnsupported(e.getStatus())) {
        return List.of();
      }
      throw e;
    }
    // etcd's gRPC proxy lists only itself, in a response without a header.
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
    return stubWithDeadline(MaintenanceGrpc::newBlockingStub)
        .status(StatusRequest.getDefaultInstance());
  }

  /** Returns whether the member is a Rowan server that is itself a mirror or is frozen. */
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
          stubWithDeadline(HistoryGrpc::newBlockingStub).resources(request).getFollow().getPhase());
    } catch (StatusRuntimeException e) {
      if (LiveEtcd.isUnsupported(e.getStatus())) {
        return Optional.empty();
      }
      throw e;
    }
  }

  public AuthStatusResponse auth() {
    return stubWithDeadline(AuthGrpc::newBlockingStub)
        .authStatus(AuthStatusRequest.getDefaultInstance());
  }

  /** Lists the alarms. Like a write, this adds an entry to the source's Raft log. */
  public List<AlarmMember> alarms() {
    return alarm(AlarmRequest.newBuilder().setAction(AlarmAction.GET));
  }

  /** Raises or disarms a fence, which is a CORRUPT alarm with an ID that belongs to no member. */
  public void fence(AlarmAction action, long id) {
    alarm(AlarmRequest.newBuilder().setAction(action).setAlarm(AlarmType.CORRUPT).setMemberID(id));
  }

  private List<AlarmMember> alarm(AlarmRequest.Builder request) {
    AlarmResponse response =
        stubWithDeadline(MaintenanceGrpc::newBlockingStub).alarm(request.build());
    checked(response.getHeader());
    return response.getAlarmsList();
  }

  /**
   * Returns whether the source is fenced, by checking that it rejects a no-op deletion with
   * CORRUPT.
   */
  public boolean isFenced() {
    return rejects(noOpWrite().build(), EtcdError.CORRUPT);
  }

  /**
   * Returns whether the source accepts a write request of the given size. The request has no
   * effect.
   */
  public boolean acceptsBytes(int bytes) {
    var large = Compare.newBuilder().setKey(ALL).setTarget(Compare.CompareTarget.VALUE);
    large.setValue(ByteString.copyFrom(new byte[bytes]));
    try {
      return !rejects(noOpWrite().addCompare(large).build(), EtcdError.REQUEST_TOO_LARGE);
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() == Status.Code.RESOURCE_EXHAUSTED) {
        return false;
      }
      throw e;
    }
  }

  /**
   * Returns whether the source accepts a transaction with the given number of operations. The
   * transaction is read-only.
   */
  public boolean acceptsOperations(int count) {
    RequestOp read = RequestOp.newBuilder().setRequestRange(noKeys()).build();
    var txn = TxnRequest.newBuilder().addAllFailure(Collections.nCopies(count, read));
    return !rejects(txn.build(), EtcdError.TOO_MANY_OPS);
  }

  /**
   * Builds a write whose condition is never true. It uses a deletion because a put could raise the
   * NOSPACE alarm.
   */
  private static TxnRequest.Builder noOpWrite() {
    var never = Compare.newBuilder().setKey(ALL).setResult(CompareResult.LESS).setVersion(0);
    var deletion =
        RequestOp.newBuilder().setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(ALL));
    return TxnRequest.newBuilder().addCompare(never).addSuccess(deletion);
  }

  private boolean rejects(TxnRequest request, EtcdError error) {
    try {
      var _ = stubWithDeadline(KVGrpc::newBlockingStub).txn(request);
      return false;
    } catch (StatusRuntimeException e) {
      if (is(e, error)) {
        return true;
      }
      throw e;
    }
  }

  /**
   * Lists the IDs of all leases. The result reflects every grant and revocation that was
   * acknowledged before the call.
   */
  public Set<Long> leaseIds() {
    // A linearizable read comes first, because etcd lists leases from the member's local state,
    // which may be stale.
    long _ = revision();
    return stubWithDeadline(LeaseGrpc::newBlockingStub)
        .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
        .getLeasesList()
        .stream()
        .map(LeaseStatus::getID)
        .collect(Collectors.toSet());
  }

  /** Fetches the granted TTLs of the given leases, in seconds. */
  public Map<Long, Long> leases(Collection<Long> ids) throws InterruptedException {
    Map<Long, Long> found = new HashMap<>();
    timesToLive(ids)
        .forEach((id, lease) ->
            found.put(id, lease.getGrantedTTL() > 0 ? lease.getGrantedTTL() : ENDED_TTL_SECONDS));
    return found;
  }

  /** Fetches the granted and remaining TTLs of the given leases. */
  public Map<Long, LeaseTimeToLiveResponse> timesToLive(Collection<Long> ids)
      throws InterruptedException {
    Map<Long, LeaseTimeToLiveResponse> found = new HashMap<>();
    for (List<Long> part : Iterables.partition(ids, LEASE_BATCH_SIZE)) {
      var stub = stubWithDeadline(LeaseGrpc::newFutureStub);
      var calls =
          part.stream()
              .map(
                  id -> stub.leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(id).build()))
              .toList();
      for (int i = 0; i < part.size(); i++) {
        found.put(part.get(i), BlockingCalls.await(calls.get(i)));
      }
    }
    return found;
  }

  public List<ByteString> keysOf(long leaseId) {
    var request = LeaseTimeToLiveRequest.newBuilder().setID(leaseId).setKeys(true).build();
    return stubWithDeadline(LeaseGrpc::newBlockingStub).leaseTimeToLive(request).getKeysList();
  }

  /**
   * Sends a client's command exactly once, without retries. This method doesn't block, and the
   * reply callback must not block either.
   */
  @SuppressWarnings("unchecked") // Each method's response type matches that of its command.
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
    // The call continues even if the client cancels. The revision in the response must be recorded,
    // or the checks before a switch would conclude that a client wrote to the source directly.
    Context.ROOT.run(() ->
        ClientCalls.asyncUnaryCall(
            etcd.channel().newCall((MethodDescriptor<Message, R>) method, options),
            command.request(),
            reply));
  }

  /** Returns whether a failure is the given etcd error. */
  public static boolean is(Throwable failure, EtcdError error) {
    return error.text().equals(Status.fromThrowable(failure).getDescription());
  }

  /** Returns a short description of a failure. */
  public static String describe(Throwable failure) {
    return Status.fromThrowable(failure).getCode() == Status.Code.DEADLINE_EXCEEDED
        ? "no response in time"
        : LiveEtcd.describe(failure);
  }

  /** Returns whether a failure indicates that the source has authentication enabled. */
  public static boolean needsLogin(Throwable failure) {
    return is(failure, EtcdError.USER_EMPTY) || is(failure, EtcdError.PERMISSION_DENIED);
  }

  /** Stops accepting calls, and closes the connection once the in-flight calls have finished. */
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
