package dev.rowan.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import com.google.common.util.concurrent.Futures;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.Replies;
import dev.rowan.dialects.LogRow;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.rowan.proto.etcdserverpb.LeaseRevokeRequest;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import dev.rowan.proto.etcdserverpb.WatchGrpc;
import dev.rowan.proto.etcdserverpb.WatchRequest;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import dev.rowan.proto.mvccpb.Event;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.apply.Change;
import io.grpc.Channel;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Simulated clients that record every response from the servers: writers, lease holders, and a
 * watch cache like kube-apiserver's. One thread drives the clients, while responses arrive on other
 * threads.
 */
final class FailoverClients {
  private static final ByteString ALL = ByteString.copyFrom(new byte[] {0});
  private static final RangeRequest LIST =
      RangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).build();
  private static final int KEYS = 6;
  private static final int LEASES = 3;

  private final Random random;
  private final List<Future<?>> calls = new ArrayList<>();
  private int values;

  /**
   * The change that the servers reported for each revision. Every put has a revision of its own.
   */
  @GuardedBy("this")
  private final Map<Long, String> changesByRevision = new HashMap<>();

  private final Map<String, Long> revisions = new HashMap<>();
  private final Map<ByteString, Long> acknowledged = new HashMap<>();
  private final List<String> violations = new ArrayList<>();
  private final Map<ByteString, KeyValue> cache = new HashMap<>();

  /** The cache's current revision, or 0 if the cache must list the keys again. */
  private long cached;

  private boolean watching;

  FailoverClients(Random random) {
    this.random = random;
  }

  /** Sends a random request without waiting for its response. */
  void request(Channel server) {
    var kv = KVGrpc.newFutureStub(server);
    var leases = LeaseGrpc.newFutureStub(server);
    ByteString key = ByteString.copyFromUtf8("k" + random.nextInt(KEYS));
    long leaseId = random.nextLong(1, LEASES + 1);
    switch (random.nextInt(12)) {
      case 0 ->
          calls.add(
              leases.leaseGrant(
                  LeaseGrantRequest.newBuilder().setID(leaseId).setTTL(3600).build()));
      case 1 ->
          calls.add(leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(leaseId).build()));
      case 2 -> renew(server, leaseId);
      case 3, 4 -> calls.add(kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(key).build()));
      case 5, 6 -> put(kv, key, leaseId);
      case 7 -> put(kv, ByteString.copyFromUtf8("once" + values), 0);
      default -> put(kv, key, 0);
    }
  }

  /** Creates a key that is never changed again. */
  void create(Channel server) {
    put(KVGrpc.newFutureStub(server), ByteString.copyFromUtf8("once" + values), 0);
  }

  private void put(KVGrpc.KVFutureStub kv, ByteString key, long leaseId) {
    ByteString value = ByteString.copyFromUtf8("v" + values++);
    var answer =
        kv.put(PutRequest.newBuilder().setKey(key).setValue(value).setLease(leaseId).build());
    calls.add(
        Futures.transform(
            answer,
            response -> {
              acknowledge(
                  KeyValue.newBuilder()
                      .setKey(key)
                      .setValue(value)
                      .setModRevision(response.getHeader().getRevision())
                      .build());
              return response;
            },
            Runnable::run));
  }

  private void renew(Channel server, long leaseId) {
    var answer = new CompletableFuture<LeaseKeepAliveResponse>();
    var requests =
        LeaseGrpc.newStub(server)
            .leaseKeepAlive(Replies.of(answer::complete, answer::completeExceptionally));
    requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(leaseId).build());
    requests.onCompleted();
    calls.add(answer);
  }

  void compact(Channel server, long revision) {
    calls.add(
        KVGrpc.newFutureStub(server)
            .compact(CompactionRequest.newBuilder().setRevision(revision).build()));
  }

  boolean allCallsDone() {
    calls.removeIf(Future::isDone);
    return calls.isEmpty();
  }

  private synchronized void acknowledge(KeyValue written) {
    observe(written);
    if (written.getKey().toStringUtf8().startsWith("once")) {
      acknowledged.put(written.getKey(), written.getModRevision());
    }
  }

  private synchronized void observe(KeyValue row) {
    String value = row.getValue().toStringUtf8();
    String meaning = value.isEmpty() ? "a deletion" : row.getKey().toStringUtf8() + "=" + value;
    String before = changesByRevision.putIfAbsent(row.getModRevision(), meaning);
    if (before != null && !before.equals(meaning)) {
      violations.add(
          "revision %s has two meanings: %s and %s"
              .formatted(row.getModRevision(), before, meaning));
    }
    Long other = value.isEmpty() ? null : revisions.put(value, row.getModRevision());
    // When a failover loses writes, the revision is bumped. A write with an unknown outcome may
    // then be applied again at a much higher revision.
    if (other != null
        && other != row.getModRevision()
        && Math.abs(other - row.getModRevision()) < 1_000_000) {
      violations.add(
          "%s was written at revisions %s and %s".formatted(meaning, other, row.getModRevision()));
    }
  }

  /**
   * Resumes the cache's watch on the given server if the watch has been closed. The keys are listed
   * first if necessary.
   */
  void watch(Channel server) {
    long from;
    synchronized (this) {
      if (watching) {
        return;
      }
      watching = true;
      from = cached;
    }
    if (from > 0) {
      watchFrom(server, from + 1);
      return;
    }
    KVGrpc.newStub(server).range(LIST, Replies.of(this::listed, _ -> watchEnded()));
  }

  private synchronized void listed(RangeResponse response) {
    cache.clear();
    for (KeyValue row : response.getKvsList()) {
      observe(row);
      cache.put(row.getKey(), row);
    }
    cached = response.getHeader().getRevision();
    watching = false;
  }

  private void watchFrom(Channel server, long revision) {
    var ended = new AtomicBoolean();
    Runnable end =
        () -> {
          if (!ended.getAndSet(true)) {
            watchEnded();
          }
        };
    WatchGrpc.newStub(server)
        .watch(Replies.of(response -> watched(response, end), _ -> end.run()))
        .onNext(
            WatchRequest.newBuilder()
                .setCreateRequest(
                    WatchCreateRequest.newBuilder()
                        .setKey(ALL)
                        .setRangeEnd(ALL)
                        .setStartRevision(revision))
                .build());
  }

  private synchronized void watched(WatchResponse response, Runnable end) {
    for (Event event : response.getEventsList()) {
      KeyValue row = event.getKv();
      observe(row);
      if (row.getModRevision() != cached && row.getModRevision() != cached + 1) {
        violations.add(
            "the watch went from revision %s to %s".formatted(cached, row.getModRevision()));
      }
      cached = row.getModRevision();
      cache.compute(row.getKey(), (_, _) -> row.getVersion() == 0 ? null : row);
    }
    if (response.getCanceled()) {
      cached = 0;
      end.run();
    }
  }

  private synchronized void watchEnded() {
    watching = false;
  }

  synchronized long cachedRevision() {
    return cached;
  }

  synchronized void checkRevisions() {
    assertThat(violations).isEmpty();
  }

  /** Checks that a server, the cache and the leases agree with the database's rows. */
  void checkContent(Channel server, Map<ByteString, LogRow> stored) {
    Map<ByteString, KeyValue> expected = Maps.transformValues(stored, Change::keyValue);
    List<KeyValue> listed = KVGrpc.newBlockingStub(server).range(LIST).getKvsList();
    assertThat(listed).containsExactlyInAnyOrderElementsOf(expected.values());
    for (KeyValue row : listed) {
      observe(row);
      if (row.getLease() != 0) {
        var request = LeaseTimeToLiveRequest.newBuilder().setID(row.getLease()).setKeys(true);
        assertThat(LeaseGrpc.newBlockingStub(server).leaseTimeToLive(request.build()).getKeysList())
            .contains(row.getKey());
      }
    }
    synchronized (this) {
      checkRevisions();
      assertThat(cache).as("the watch cache").isEqualTo(expected);
    }
  }

  /**
   * Returns the acknowledged key creations that are missing from the database, and stops tracking
   * them.
   */
  synchronized Map<ByteString, Long> takeLost(Map<ByteString, LogRow> stored) {
    Map<ByteString, Long> lost = new HashMap<>(acknowledged);
    lost.keySet().removeAll(stored.keySet());
    acknowledged.keySet().removeAll(lost.keySet());
    return lost;
  }

  @Override
  public synchronized String toString() {
    return "cache at %s, %s calls waiting".formatted(cached, calls.size());
  }
}
