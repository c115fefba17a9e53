package dev.rowan.features.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.UncheckedExecutionException;
import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.Replies;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrantResponse;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.PutResponse;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.server.LocalServer;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.host.Clock;
import dev.rowan.store.host.Deadline;
import dev.rowan.store.request.LinearizableRead;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.AbstractStub;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The client of a {@link SimulatedQuorum}. It checks each response against the acknowledged writes
 * and lease renewals. Its methods return false if a call gets no response.
 */
final class QuorumClient {
  private static final Duration CALL_MAX = Duration.ofSeconds(1);
  private static final Duration LEASE_TTL = Duration.ofSeconds(3);
  private static final String LOCK = "lock";
  private static final String EVENT = "event";
  private static final RangeRequest ALL =
      RangeRequest.newBuilder()
          .setKey(ByteString.copyFrom(new byte[1]))
          .setRangeEnd(ByteString.copyFrom(new byte[1]))
          .setKeysOnly(true)
          .build();

  /** The revision of each acknowledged write, by key. No key is written twice. */
  private final Map<String, Long> acknowledged = new HashMap<>();

  /** The highest revision that each member has returned in a response. */
  private final Map<SimulatedMember, Long> highestRevisionSeen = new HashMap<>();

  private long newestRevision = 1;
  private int writes;

  /** The lease of the key {@link #LOCK}, or 0 if there is none. */
  private long lease;

  /**
   * The earliest time at which the lock's lease may expire. This is one TTL after the last
   * acknowledged renewal was sent.
   */
  private Deadline leaseExpiry = Clock.SYSTEM.after(Duration.ZERO);

  Set<String> acknowledged() {
    return acknowledged.keySet();
  }

  private static <S extends AbstractStub<S>, R> @Nullable R call(
      @Nullable SimulatedMember member, Function<Channel, S> stub, Function<S, R> call) {
    LocalServer serving = member == null ? null : member.serving();
    try {
      return serving == null
          ? null
          : call.apply(stub.apply(serving.channel()).withDeadlineAfter(CALL_MAX));
    } catch (StatusRuntimeException | UncheckedExecutionException e) {
      return null;
    }
  }

  private static @Nullable PutResponse put(
      @Nullable SimulatedMember member, String key, long lease) {
    PutRequest request = SmallStore.request(key, "v".repeat(300)).setLease(lease).build();
    return call(member, KVGrpc::newBlockingStub, kv -> kv.put(request));
  }

  boolean write(@Nullable SimulatedMember member) {
    String key = "key" + writes++;
    PutResponse response = put(member, key, 0);
    if (response != null) {
      long revision = response.getHeader().getRevision();
      assertThat(revision).as("a write's revision").isGreaterThan(newestRevision);
      newestRevision = revision;
      acknowledged.put(key, revision);
      highestRevisionSeen.put(member, revision);
    }
    return response != null;
  }

  /**
   * Writes to a member that was dropped from the cluster by --force-new-cluster. The response isn't
   * checked, because such a member provides no guarantees.
   */
  boolean writeUnchecked(@Nullable SimulatedMember member) {
    return put(member, "stray" + writes++, 0) != null;
  }

  boolean read(@Nullable SimulatedMember member) {
    return keys(member) != null;
  }

  private @Nullable Map<String, Long> keys(@Nullable SimulatedMember member) {
    RangeResponse response = range(member);
    if (response == null) {
      return null;
    }
    Map<String, Long> keys = new HashMap<>();
    response.getKvsList().forEach(kv -> keys.put(kv.getKey().toStringUtf8(), kv.getModRevision()));
    assertThat(response.getHeader().getRevision())
        .as("the revision that %s reads", member)
        .isGreaterThanOrEqualTo(newestRevision);
    assertThat(keys.entrySet())
        .as("acknowledged writes at %s", member)
        .containsAll(acknowledged.entrySet());
    assertThat(lease == 0 || keys.containsKey(LOCK) || leaseExpiry.hasPassed())
        .as("a renewed lease keeps its key at %s", member)
        .isTrue();
    newestRevision = response.getHeader().getRevision();
    highestRevisionSeen.put(member, newestRevision);
    return keys;
  }

  /**
   * Reads all keys. Learners reject linearizable reads, so on a learner this method waits for the
   * store to catch up and then does a serializable read.
   */
  private static @Nullable RangeResponse range(@Nullable SimulatedMember member) {
    LocalServer serving = member == null ? null : member.serving();
    if (serving == null || !serving.store().leadership().progress().learner()) {
      return call(member, KVGrpc::newBlockingStub, kv -> kv.range(ALL));
    }
    var current = new CompletableFuture<Boolean>();
    serving
        .store()
        .whenCurrent(
            LinearizableRead.of(() -> current.complete(true), _ -> current.complete(false)));
    return current.completeOnTimeout(false, CALL_MAX.toMillis(), TimeUnit.MILLISECONDS).join()
        ? call(
            member,
            KVGrpc::newBlockingStub,
            kv -> kv.range(ALL.toBuilder().setSerializable(true).build()))
        : null;
  }

  /**
   * Renews the lock's lease once a third of its TTL has passed, or acquires the lock again if the
   * lease has expired.
   */
  void holdLock(@Nullable SimulatedMember member) {
    Deadline end = Clock.SYSTEM.after(LEASE_TTL);
    if (lease == 0) {
      lease = putLeased(member, LOCK, LEASE_TTL);
      leaseExpiry = end;
    } else if (leaseExpiry.remaining().compareTo(LEASE_TTL.multipliedBy(2).dividedBy(3)) < 0) {
      LeaseKeepAliveResponse renewed = call(member, LeaseGrpc::newStub, this::renew);
      if (renewed != null && renewed.getTTL() > 0) {
        leaseExpiry = end;
      } else if (renewed != null) {
        assertThat(leaseExpiry.hasPassed()).as("a renewed lease exists at %s", member).isTrue();
        lease = 0;
      }
    }
  }

  private LeaseKeepAliveResponse renew(LeaseGrpc.LeaseStub stub) {
    var response = new CompletableFuture<LeaseKeepAliveResponse>();
    var stream =
        stub.leaseKeepAlive(Replies.of(response::complete, response::completeExceptionally));
    stream.onNext(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
    stream.onCompleted();
    return Futures.getUnchecked(response);
  }

  /**
   * Writes a key with a lease that is never renewed, so that the store deletes the key when the
   * lease expires.
   */
  boolean writeEvent(@Nullable SimulatedMember member) {
    return putLeased(member, EVENT, Duration.ofSeconds(1)) != 0;
  }

  boolean readsNoEvent(@Nullable SimulatedMember member) {
    Map<String, Long> keys = keys(member);
    return keys != null && !keys.containsKey(EVENT);
  }

  /** Writes a key with a new lease. Returns the lease id, or 0 if a call got no response. */
  private static long putLeased(@Nullable SimulatedMember member, String key, Duration ttl) {
    var request = LeaseGrantRequest.newBuilder().setTTL(ttl.toSeconds()).build();
    LeaseGrantResponse granted =
        call(member, LeaseGrpc::newBlockingStub, stub -> stub.leaseGrant(request));
    return granted != null && put(member, key, granted.getID()) != null ? granted.getID() : 0;
  }

  /**
   * Stops tracking the writes that --force-new-cluster may lose. These are the writes after the
   * highest revision that the surviving member has returned.
   */
  void continueWith(SimulatedMember survivor) {
    newestRevision = highestRevisionSeen.getOrDefault(survivor, 1L);
    acknowledged.values().removeIf(revision -> revision > newestRevision);
    lease = 0;
  }
}
