package dev.rowan.store;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.Identity;
import dev.rowan.base.etcd.Replies;
import dev.rowan.base.etcd.Version;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogMaintenance;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.proto.etcdserverpb.AlarmMember;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.CompactionResponse;
import dev.rowan.proto.etcdserverpb.DefragmentResponse;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.DeleteRangeResponse;
import dev.rowan.proto.etcdserverpb.DowngradeInfo;
import dev.rowan.proto.etcdserverpb.HashKVRequest;
import dev.rowan.proto.etcdserverpb.HashKVResponse;
import dev.rowan.proto.etcdserverpb.HashResponse;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrantResponse;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.rowan.proto.etcdserverpb.LeaseLeasesRequest;
import dev.rowan.proto.etcdserverpb.LeaseLeasesResponse;
import dev.rowan.proto.etcdserverpb.LeaseRevokeRequest;
import dev.rowan.proto.etcdserverpb.LeaseRevokeResponse;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.PutResponse;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.etcdserverpb.RangeStreamResponse;
import dev.rowan.proto.etcdserverpb.ResponseHeader;
import dev.rowan.proto.etcdserverpb.StatusResponse;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.etcdserverpb.TxnResponse;
import dev.rowan.proto.etcdserverpb.WatchRequest;
import dev.rowan.proto.rowanpb.HistoryResourcesResponse;
import dev.rowan.proto.rowanpb.MemoryStatus;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.store.access.Authenticator;
import dev.rowan.store.access.RequestChecks;
import dev.rowan.store.alarm.Alarms;
import dev.rowan.store.apply.ReadAhead;
import dev.rowan.store.apply.StoreState;
import dev.rowan.store.host.Host;
import dev.rowan.store.host.Scheduler;
import dev.rowan.store.host.Threads;
import dev.rowan.store.model.Leadership;
import dev.rowan.store.model.Origin;
import dev.rowan.store.model.StoreView;
import dev.rowan.store.read.KvReads;
import dev.rowan.store.read.RefusedReads;
import dev.rowan.store.read.UpstreamReads;
import dev.rowan.store.request.AuthCommand;
import dev.rowan.store.request.Caller;
import dev.rowan.store.request.Command;
import dev.rowan.store.request.Credentials;
import dev.rowan.store.request.LinearizableRead;
import dev.rowan.store.request.Upstream;
import dev.rowan.store.request.WatchFrame;
import dev.rowan.store.watch.WatchRequests;
import dev.rowan.telemetry.metrics.QuotaMetrics;
import dev.rowan.telemetry.metrics.ResourceMetrics;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.prometheus.metrics.model.registry.MultiCollector;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Implements etcd's operations on top of a revision log. Several stores may run in one JVM, and the
 * failure of one doesn't affect the others. A single thread opens and closes a store; all other
 * methods may be called from any thread.
 *
 * <p>Operations never block. The response or the {@link EtcdException} is passed to the reply
 * observer, which must not block either. The response to a write is sent once the write is durable
 * and visible to readers.
 *
 * <pre>
 * try (Store store = Store.open(log, StoreConfig.DEFAULTS, host)) {
 *   store.put(request, Credentials.SERVER, reply);
 * }
 * </pre>
 */
public final class Store implements AutoCloseable {
  final StoreParts parts;
  private final RequestChecks checks;
  private final Authenticator authenticator;
  private final KvReads reads;

  private Store(StoreParts parts, StoreConfig config) {
    this.parts = parts;
    checks = config.limits();
    StoreState state = parts.state;
    authenticator = new Authenticator(state.meta().auth(), config.signedTokens(), parts.sequencer);
    Threads threads = parts.threads;
    reads =
        new KvReads(
            identity(),
            authenticator,
            state.index(),
            state.values(),
            new ReadAhead(state.values()),
            this::whenLinearizable,
            threads.readsOn(threads.readers, config.requestTimeout()),
            threads.readsOn(threads.largeReads(), config.requestTimeout()),
            new RefusedReads(parts.host.clock()));
  }

  /** Opens and starts a store that has no client URLs. See {@link #load}. */
  public static Store open(RevisionLog log, StoreConfig config, Host host) throws LogException {
    Store store = load(log, config, host, new InstanceCluster("default", "", List::of));
    store.start();
    return store;
  }

  /**
   * Reads a log, and returns a store that is inactive until {@link #start} is called. This method
   * blocks.
   *
   * @param log the log, which the store owns from then on. It is closed if it cannot be read
   */
  public static Store load(RevisionLog log, StoreConfig config, Host host, Cluster cluster)
      throws LogException {
    try {
      return new Store(new StoreParts(log, config, host, cluster), config);
    } catch (LogException | RuntimeException e) {
      log.close();
      throw e;
    }
  }

  /** Starts the store's threads and periodic tasks. Must be called only once. */
  public void start() {
    parts.start();
  }

  /** Reads keys. Unless the request is serializable, the read sees every acknowledged write. */
  public void range(RangeRequest request, Credentials caller, StreamObserver<RangeResponse> reply) {
    try {
      checks.range(request);
      UpstreamReads followed = upstreamReads();
      if (followed == null) {
        reads.range(request, caller, reply);
      } else {
        followed.range(request, caller, reply);
      }
    } catch (EtcdException rejection) {
      reply.onError(rejection);
    }
  }

  /** Reads keys in chunks, and sends each chunk when the client is ready to receive it. */
  public void rangeStream(
      RangeRequest request,
      Credentials caller,
      ServerCallStreamObserver<RangeStreamResponse> reply) {
    try {
      checks.rangeStream(request);
      UpstreamReads followed = upstreamReads();
      int chunkBytes = checks.requestBytesMax() / 2;
      if (followed == null) {
        reads.rangeStream(request, chunkBytes, caller, reply, reply);
      } else {
        followed.rangeStream(request, chunkBytes, caller, reply);
      }
    } catch (EtcdException rejection) {
      reply.onError(rejection);
    }
  }

  /**
   * Returns the handler for a mirror's reads, or null if the store has no source or has taken over
   * from it.
   */
  private @Nullable UpstreamReads upstreamReads() {
    Upstream upstream = parts.upstream;
    return upstream == null || parts.owns()
        ? null
        : new UpstreamReads(reads, upstream, this::ownership);
  }

  public void put(PutRequest request, Credentials caller, StreamObserver<PutResponse> reply) {
    if (!parts.quota.allows(request)) {
      parts.quota.reject(reply);
      return;
    }
    try {
      checks.put(request);
      write(new Command.Put(request), request, caller, reply);
    } catch (EtcdException rejection) {
      reply.onError(rejection);
    }
  }

  public void deleteRange(
      DeleteRangeRequest request, Credentials caller, StreamObserver<DeleteRangeResponse> reply) {
    try {
      checks.deleteRange(request);
      write(new Command.DeleteRange(request), request, caller, reply);
    } catch (EtcdException rejection) {
      reply.onError(rejection);
    }
  }

  public void txn(TxnRequest request, Credentials caller, StreamObserver<TxnResponse> reply) {
    if (!parts.quota.allows(request)) {
      parts.quota.reject(reply);
      return;
    }
    try {
      checks.txn(request);
      UpstreamReads followed = upstreamReads();
      if (!RequestChecks.readOnly(request)) {
        write(new Command.Txn(request), request, caller, reply);
      } else if (followed == null) {
        reads.txn(request, caller, reply);
      } else {
        followed.txn(request, caller, reply);
      }
    } catch (EtcdException rejection) {
      reply.onError(rejection);
    }
  }

  /**
   * Makes older revisions unreadable. A physical compaction responds only after their rows have
   * been pruned.
   */
  public void compact(
      CompactionRequest request, Credentials caller, StreamObserver<CompactionResponse> reply) {
    write(
        new Command.Compact(request),
        request,
        caller,
        request.getPhysical() ? parts.pruner.afterPruning(reply) : reply);
  }

  /** Submits a write. The caller's token is checked before the size of the request (C-11). */
  private <R> void write(
      Command<R> command, MessageLite request, Credentials credentials, StreamObserver<R> reply) {
    try {
      Caller caller = authenticator.caller(credentials);
      checks.size(request);
      route(command, caller, reply);
    } catch (EtcdException rejection) {
      reply.onError(rejection);
    }
  }

  private <R> void route(Command<R> command, Caller caller, StreamObserver<R> reply) {
    Upstream upstream = parts.upstream;
    if (upstream != null && command instanceof Command.OfClient<R> ofClient) {
      upstream.submit(ofClient, caller, reply);
    } else {
      parts.sequencer.submit(command, caller, reply);
    }
  }

  /**
   * Opens a watch stream, and returns the observer that receives the client's requests.
   *
   * @param fragmentBytes the size from which a response may be split into fragments (W-16)
   * @param responses the response observer of a gRPC call, whose flow control the stream respects
   */
  public StreamObserver<WatchRequest> watch(
      Credentials caller, int fragmentBytes, StreamObserver<WatchFrame> responses) {
    var access =
        new WatchRequests.Access() {
          @Override
          public void whenPermissionsCurrent(LinearizableRead check) {
            if (authenticator.enabled()) {
              whenCurrent(check);
            } else {
              check.run();
            }
          }

          @Override
          public void whenProgressCurrent(LinearizableRead response) {
            if (parts.role.elected()) {
              response.run(); // The leader sends each commit to its followers.
            } else {
              whenCurrent(response);
            }
          }

          @Override
          public void require(ByteString key, ByteString rangeEnd) {
            authenticator.permitRead(caller, key, rangeEnd).confirm();
          }
        };
    return WatchRequests.open(parts.hub, access, fragmentBytes, responses);
  }

  /** Grants a lease. If the request has no id, the store chooses one. */
  public void leaseGrant(
      LeaseGrantRequest request, Credentials caller, StreamObserver<LeaseGrantResponse> reply) {
    if (!parts.quota.allowsLease()) {
      parts.quota.reject(reply);
      return;
    }
    LeaseGrantRequest.Builder grant =
        request.toBuilder().setTTL(Math.max(request.getTTL(), checks.leaseTtlSecondsMin()));
    if (request.getID() != 0) {
      submit(new Command.LeaseGrant(grant.build()), caller, reply);
    } else {
      grantAnyId(grant, caller, reply);
    }
  }

  private void grantAnyId(
      LeaseGrantRequest.Builder grant,
      Credentials caller,
      StreamObserver<LeaseGrantResponse> reply) {
    grant.setID(ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE));
    submit(
        new Command.LeaseGrant(grant.build()),
        caller,
        Replies.of(
            response -> Replies.respond(reply, response),
            t -> {
              if (t instanceof EtcdException rejection
                  && rejection.error() == EtcdError.LEASE_EXISTS) {
                grantAnyId(grant, caller, reply);
              } else {
                reply.onError(t);
              }
            }));
  }

  public void leaseRevoke(
      LeaseRevokeRequest request, Credentials caller, StreamObserver<LeaseRevokeResponse> reply) {
    submit(new Command.LeaseRevoke(request), caller, reply);
  }

  public void leaseKeepAlive(
      LeaseKeepAliveRequest request,
      Credentials caller,
      StreamObserver<LeaseKeepAliveResponse> reply) {
    submit(new Command.LeaseKeepAlive(request), caller, reply);
  }

  public void leaseTimeToLive(
      LeaseTimeToLiveRequest request,
      Credentials caller,
      StreamObserver<LeaseTimeToLiveResponse> reply) {
    submit(new Command.LeaseTimeToLive(request), caller, reply);
  }

  public void leaseLeases(
      LeaseLeasesRequest request, Credentials caller, StreamObserver<LeaseLeasesResponse> reply) {
    submit(new Command.LeaseLeases(request), caller, reply);
  }

  /** Reads or changes users and roles. */
  public <R> void auth(
      AuthCommand.OfClient<R> command, Credentials caller, StreamObserver<R> reply) {
    write(new Command.Auth<>(command), command.request(), caller, reply);
  }

  /**
   * Submits any other command, such as an alarm, so that it is ordered with the writes. Only the
   * caller's permission is checked.
   */
  public <R> void submit(Command<R> command, Credentials caller, StreamObserver<R> reply) {
    try {
      route(command, authenticator.caller(caller), reply);
    } catch (EtcdException rejection) {
      reply.onError(rejection);
    }
  }

  /**
   * Submits an internal command of the server. Stages that depend on the returned future must not
   * block.
   */
  public <R> CompletableFuture<R> submit(Command<R> command) {
    return parts.sequencer.submit(command);
  }

  /**
   * Runs a read once {@link #view} contains every write that this store acknowledged before the
   * call.
   */
  public void whenCurrent(LinearizableRead read) {
    if (parts.sharing == null) {
      read.run();
    } else {
      parts.sharing.gate().whenCurrent(read);
    }
  }

  /**
   * Like {@link #whenCurrent}, but a mirror also waits for the writes that its source acknowledged
   * before the call.
   */
  public void whenLinearizable(LinearizableRead read) {
    Upstream upstream = parts.upstream;
    whenCurrent(
        upstream == null
            ? read
            : LinearizableRead.of(() -> upstream.whenCurrent(read), read::reject));
  }

  /** Returns whether the database has run out of space, and no write has succeeded since. */
  public boolean isOutOfSpace() {
    return parts.health.isOutOfSpace();
  }

  /** Returns whether the store has been unable to commit for several seconds. */
  public boolean isStalled() {
    return parts.health.isStalled();
  }

  /**
   * Like {@link #whenLinearizable}, but for health checks, which also fail while the store cannot
   * commit.
   */
  public void whenHealthy(LinearizableRead read) {
    Upstream upstream = parts.upstream;
    if (isStalled()) {
      read.reject(EtcdError.TIMED_OUT.exception());
    } else if (upstream != null && !upstream.hasLeader()) {
      read.reject(EtcdError.NO_LEADER.exception());
    } else {
      whenLinearizable(
          LinearizableRead.of(
              read::run,
              rejection -> {
                if (UpstreamReads.mustReadFromSource(rejection)) {
                  read.run();
                } else {
                  read.reject(rejection);
                }
              }));
    }
  }

  /** Suspends lease expiry until {@link #beginServing} is called. */
  public void suspendLeaseExpiry() {
    parts.serving = false;
  }

  /**
   * Signals that clients can reach the store. All leases are renewed, because clients could not
   * renew them until now (L-8).
   */
  public void beginServing() {
    parts.sequencer.renewLeases(() -> parts.serving = true);
  }

  /** Returns the component that detects lost writes, or null for a quorum member. */
  public @Nullable LostWrites lostWrites() {
    return parts.failover == null ? null : new LostWrites(parts, parts.failover);
  }

  /** Returns the response to etcd's Status call (M-1). */
  public StatusResponse status() {
    LogMaintenance.LogSize size = parts.size.measured();
    long revision = view().revision();
    Leadership.LeaderStatus place = leadership().progress();
    ResponseHeader header = identity().header(revision);
    StatusResponse.Builder response =
        StatusResponse.newBuilder()
            .setHeader(header)
            .setVersion(Version.ETCD)
            .setDbSize(size.bytes())
            .setDbSizeInUse(size.bytesInUse())
            .setLeader(place.leaderId())
            .setRaftIndex(place.index())
            .setRaftAppliedIndex(place.appliedIndex())
            .setRaftTerm(header.getRaftTerm())
            .setIsLearner(place.learner())
            .setStorageVersion(Version.ETCD_STORAGE)
            .setDbSizeQuota(parts.quota.bytes())
            .setDowngradeInfo(downgradeInfo());
    if (!place.leaderKnown()) {
      response.addErrors(EtcdError.NO_LEADER.text());
    }
    alarms().forEach(alarm -> response.addErrors(Alarms.text(alarm)));
    return response.build();
  }

  private DowngradeInfo downgradeInfo() {
    String target = parts.state.downgrade().committedTarget();
    return target == null
        ? DowngradeInfo.getDefaultInstance()
        : DowngradeInfo.newBuilder().setEnabled(true).setTargetVersion(target).build();
  }

  /**
   * Returns the active alarms that this instance knows of, including those of a mirror's source.
   */
  public List<AlarmMember> alarms() {
    List<AlarmMember> own = parts.state.alarms().committed().all();
    Upstream upstream = parts.upstream;
    return upstream == null
        ? own
        : Stream.concat(own.stream(), upstream.alarms().stream()).toList();
  }

  public void hash(StreamObserver<HashResponse> reply) {
    parts.hashes.hash(reply);
  }

  public void hashKv(HashKVRequest request, StreamObserver<HashKVResponse> reply) {
    parts.hashes.hashKv(request, reply);
  }

  public void defragment(StreamObserver<DefragmentResponse> reply) {
    parts.defragmenter.defragment(reply);
  }

  /** Returns the size that counts towards the quota. */
  public long bytesInUse() {
    return parts.size.bytesInUse();
  }

  /**
   * Returns the state of the index's memory, and the latest read that didn't fit.
   *
   * @param readable tests whether the caller may see a prefix
   */
  public MemoryStatus memory(Predicate<ByteString> readable) {
    MemoryPool pool = parts.host.memory();
    MemoryStatus.Builder status =
        MemoryStatus.newBuilder()
            .setIndexBytes(parts.state.indexBytes())
            .setIndexMaxBytes(pool.indexBytesMax())
            .setKeysLeft(parts.keysLeft())
            .setResponseMaxBytes(pool.responses().bytesMax());
    RefusedReads.Refusal refusal = reads.refused().latest();
    if (refusal != null) {
      status
          .setRefusedReadMs(refusal.millis())
          .setRefusedReadBytes(refusal.bytes())
          .setRefusedReadPrefix(
              readable.test(refusal.resource()) ? refusal.resource() : ByteString.EMPTY);
    }
    return status.build();
  }

  /**
   * Lists the resources under a prefix, with the space that they use. Only resources that the
   * caller may read are included.
   */
  public HistoryResourcesResponse.Builder resources(
      ByteString prefix, Predicate<ByteString> readable) {
    return parts.resources.list(prefix, readable).setQuota(parts.quotaReport.state(readable));
  }

  /**
   * Returns collectors that export the data of {@link #resources} as metrics.
   *
   * @param shown returns the part of a prefix that may appear in the metrics, which may be empty
   */
  public List<MultiCollector> resourceMetrics(UnaryOperator<String> shown) {
    return List.of(
        new ResourceMetrics(
            () -> parts.resources.forMetrics(prefix -> shown.apply(prefix).equals(prefix))),
        new QuotaMetrics(parts.quotaReport::state, shown));
  }

  /** Returns this instance's current view of the keys. */
  public StoreView view() {
    return parts.state.index().view();
  }

  /**
   * Returns the log head for the current view. While a new view is being published, the result may
   * already be the head for that view.
   */
  public Head head() {
    return parts.state.head();
  }

  /**
   * Returns the source that the store was imported from, or null if the store started empty or the
   * source is unknown.
   */
  public @Nullable Origin origin() {
    return parts.state.origin();
  }

  /** Returns whether other instances or members also serve the store. */
  public boolean isShared() {
    return parts.sharing != null;
  }

  /** Returns the limits that apply to requests. */
  public RequestChecks limits() {
    return checks;
  }

  public Identity identity() {
    return parts.role.identity();
  }

  public Leadership leadership() {
    return parts.leadership();
  }

  public Authenticator authenticator() {
    return authenticator;
  }

  /** Returns the read-only access to the log that snapshots and backups need. */
  public BackupAccess backup() {
    return new BackupAccess(parts);
  }

  /** Returns the scheduler for work that must stop when the store is closed. */
  public Scheduler scheduler() {
    return new Scheduler(parts.threads);
  }

  /**
   * Returns whether this store or its source accepts writes. The result reflects the log as far as
   * this instance has read it, so it may be more recent than the {@link #view}.
   */
  public Ownership ownership() {
    return parts.state.ownership().committed().ownership();
  }

  /**
   * Closes the watch streams at shutdown, because they would otherwise stay open indefinitely.
   * Shortly before the grace period expires, long database calls are aborted, and requests that are
   * still waiting for an unavailable database get a response.
   */
  public void closeStreams(Duration grace) {
    parts.closeStreams(grace);
  }

  /**
   * Stops serving and closes the log. All acknowledged writes are already durable. Long database
   * calls are aborted. If the database still doesn't respond, its connections are left open, as if
   * the process had been killed.
   */
  @Override
  public void close() {
    parts.close();
  }
}
