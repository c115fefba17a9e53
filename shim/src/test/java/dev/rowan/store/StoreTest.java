package dev.rowan.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.Replies;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.cli.CommandLine;
import dev.rowan.cli.Invocation;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.CompactionResponse;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrantResponse;
import dev.rowan.proto.etcdserverpb.LeaseRevokeRequest;
import dev.rowan.proto.etcdserverpb.LeaseRevokeResponse;
import dev.rowan.proto.etcdserverpb.PutResponse;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.etcdserverpb.TxnResponse;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.host.Clock;
import dev.rowan.store.host.Host;
import dev.rowan.store.model.PruningHold;
import dev.rowan.store.request.Credentials;
import dev.rowan.telemetry.metrics.Metrics;
import io.grpc.stub.StreamObserver;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import java.io.ByteArrayOutputStream;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the store as a library, without a network port and alongside other stores in the same JVM.
 */
final class StoreTest {
  private static final int STORES = 100;

  @TempDir Path directory;

  private final Map<Integer, Throwable> failures = new ConcurrentHashMap<>();
  private final List<Store> stores = new ArrayList<>();

  @AfterEach
  void close() {
    stores.forEach(Store::close);
  }

  private Store open(Host host) throws LogException {
    Store store =
        Store.open(
            Endpoint.parse("", directory.resolve("store" + stores.size())).open(true),
            StoreConfig.DEFAULTS,
            host);
    stores.add(store);
    return store;
  }

  private Store open() throws LogException {
    int number = stores.size();
    return open(Host.of(MemoryPool.ofProcess(), cause -> failures.put(number, cause)));
  }

  private static <R> CompletableFuture<R> call(Consumer<StreamObserver<R>> operation) {
    var response = new CompletableFuture<R>();
    operation.accept(Replies.of(response::complete, response::completeExceptionally));
    return response;
  }

  private static <R> R awaitResponse(Consumer<StreamObserver<R>> operation) {
    return SmallStore.await(call(operation));
  }

  private static long put(Store store, String key) {
    var request = SmallStore.request(key, "value").build();
    PutResponse response = awaitResponse(reply -> store.put(request, Credentials.NONE, reply));
    return response.getHeader().getRevision();
  }

  /**
   * Compacts at the latest revision. The returned future completes once the compacted rows have
   * been pruned.
   */
  private static CompletableFuture<CompactionResponse> compact(Store store) {
    var request = CompactionRequest.newBuilder().setRevision(store.view().revision());
    return call(reply -> store.compact(request.setPhysical(true).build(), Credentials.NONE, reply));
  }

  private static boolean has(Store store, long revision) throws LogException {
    return StoreInternals.log(store).rows(new long[] {RowId.of(revision, 0)}).getFirst() != null;
  }

  @Test
  void corruptStoreDoesNotAffectOtherStoresInTheSameJvm() throws Exception {
    for (int i = 0; i < STORES; i++) {
      put(open(), "before");
    }
    int damaged = 42;
    try (Connection file =
            DriverManager.getConnection(
                "jdbc:sqlite:" + directory.resolve("store" + damaged).resolve("rowan.db"));
        Statement statement = file.createStatement()) {
      statement.execute("PRAGMA busy_timeout = 30000");
      statement.execute("DELETE FROM head");
    }

    assertThatThrownBy(() -> put(stores.get(damaged), "after")).isInstanceOf(EtcdException.class);

    await().until(() -> failures.containsKey(damaged));
    assertThat(failures.get(damaged)).isInstanceOf(LogException.Corrupt.class);
    stores.remove(damaged).close();
    for (Store store : stores) {
      assertThat(put(store, "after")).isEqualTo(3);
      assertThat(store.view().liveRows().count()).isEqualTo(2);
    }
    assertThat(failures).containsOnlyKeys(damaged);
  }

  @Test
  void smallReadsAreServedWhileLargeReadsSaturateTheReaderThreads() throws Exception {
    Store writer = open();
    put(writer, "a");
    long revision = put(writer, "b");
    stores.removeLast().close();
    // After a restart, no value is cached.
    Store store = open();
    var get = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("b")).build();
    var list = get.toBuilder().setKey(ByteString.copyFromUtf8("a")).setRangeEnd(get.getKey());
    var listsMayEnd = new CompletableFuture<Void>();
    var listed = new AtomicInteger();
    int lists = 2 * CommitLog.READERS_MAX;
    try {
      for (int i = 0; i < lists; i++) {
        store.range(
            list.setRevision(revision).build(),
            Credentials.NONE,
            Replies.of(
                _ -> {
                  listsMayEnd.join();
                  listed.incrementAndGet();
                },
                Assertions::fail));
      }

      RangeResponse range = awaitResponse(reply -> store.range(get, Credentials.NONE, reply));
      var txn = TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestRange(get));
      TxnResponse read = awaitResponse(reply -> store.txn(txn.build(), Credentials.NONE, reply));

      assertThat(range.getKvs(0).getModRevision()).isEqualTo(revision);
      assertThat(read.getResponses(0).getResponseRange().getKvsList())
          .isEqualTo(range.getKvsList());
    } finally {
      listsMayEnd.complete(null);
    }
    await().untilAtomic(listed, done -> assertThat(done).isEqualTo(lists));
  }

  @Test
  void idleStoreWakesOnlyItsTimerThread() throws Exception {
    List<Thread> threads = new CopyOnWriteArrayList<>();
    ThreadFactory recording =
        task -> {
          Thread thread = new Thread(task);
          threads.add(thread);
          return thread;
        };
    Store store =
        open(
            new Host(
                recording,
                Clock.SYSTEM,
                MemoryPool.ofProcess(),
                new Metrics("test"),
                () -> Runnable::run,
                Assertions::fail));
    put(store, "a");
    var timer = store.parts.threads.timer;
    ThreadMXBean bean = ManagementFactory.getThreadMXBean();
    LongSupplier waits =
        () ->
            threads.stream()
                .filter(thread -> Set.of("rowan-sequencer", "rowan-hub").contains(thread.getName()))
                .mapToLong(thread -> bean.getThreadInfo(thread.threadId()).getWaitedCount())
                .sum();
    // Once the SQLite file needs no more background maintenance, the sequencer waits without a
    // timeout.
    await()
        .until(() ->
            threads.stream()
                .anyMatch(thread ->
                    thread.getName().equals("rowan-sequencer")
                        && thread.getState() == Thread.State.WAITING));
    long waitsBefore = waits.getAsLong();
    long tasksBefore = timer.getCompletedTaskCount();
    long started = System.nanoTime();

    await().until(() -> timer.getCompletedTaskCount() >= tasksBefore + 10);

    // This lower bound is safe on a slow machine, where the elapsed time can only be longer.
    assertThat(Duration.ofNanos(System.nanoTime() - started))
        .isGreaterThan(Duration.ofMillis(1500));
    assertThat(waits.getAsLong()).isLessThanOrEqualTo(waitsBefore + 2);
  }

  @Test
  void keyIsDeletedWhenItsLeaseIsRevoked() throws Exception {
    Store store = open();
    var grant = LeaseGrantRequest.newBuilder().setTTL(3600).build();
    LeaseGrantResponse lease =
        awaitResponse(reply -> store.leaseGrant(grant, Credentials.NONE, reply));
    var put = SmallStore.request("a", "value").setLease(lease.getID()).build();
    PutResponse _ = awaitResponse(reply -> store.put(put, Credentials.NONE, reply));
    var range = RangeRequest.newBuilder().setKey(put.getKey()).build();
    RangeResponse before = awaitResponse(reply -> store.range(range, Credentials.NONE, reply));

    var revoke = LeaseRevokeRequest.newBuilder().setID(lease.getID()).build();
    LeaseRevokeResponse _ =
        awaitResponse(reply -> store.leaseRevoke(revoke, Credentials.NONE, reply));

    RangeResponse after = awaitResponse(reply -> store.range(range, Credentials.NONE, reply));
    assertThat(before.getKvs(0).getValue()).isEqualTo(put.getValue());
    assertThat(after.getCount()).isZero();
  }

  @Test
  void storeRejectsEmptyKeyAndOversizedRequest() throws Exception {
    Store store = open();

    assertThatThrownBy(() -> put(store, "")).hasMessageContaining("key is not provided");
    assertThatThrownBy(() -> put(store, "k".repeat(2 << 20)))
        .hasMessageContaining("request is too large");
    assertThat(store.view().revision()).isEqualTo(1);
  }

  @Test
  void pruningHoldRetainsChangesUntilItIsAdvanced() throws Exception {
    Store store = open();
    for (int revision = 2; revision <= 6; revision++) {
      put(store, "a");
    }

    try (PruningHold hold = store.backup().holdPruning("test", 3, Duration.ofHours(1))) {
      CompletableFuture<?> pruned = compact(store);
      await().until(() -> !has(store, 2));
      assertThat(has(store, 3)).isTrue();

      hold.advance(5);
      await().until(() -> !has(store, 4));
      assertThat(has(store, 5)).isTrue();
      assertThat(pruned).isNotDone();
      assertThat(hold.isHeld()).isTrue();
    }

    await().until(() -> !has(store, 5));
  }

  @Test
  void pruningHoldExpiresAfterItsTimeout() throws Exception {
    Store store = open();
    put(store, "a");
    put(store, "a");

    PruningHold hold = store.backup().holdPruning("test", 1, Duration.ofMillis(200));
    SmallStore.await(compact(store));

    assertThat(hold.isHeld()).isFalse();
    assertThat(has(store, 2)).isFalse();
  }

  @Test
  void pruningHoldOnAlreadyPrunedRowsIsReleasedImmediately() throws Exception {
    Store store = open();
    put(store, "a");
    put(store, "a");
    SmallStore.await(compact(store));

    assertThat(store.backup().holdPruning("test", 2, Duration.ofHours(1)).isHeld()).isFalse();
  }

  @Test
  void storeComponentsRegisterTheirMetrics() throws Exception {
    Host host = SmallStore.host();
    put(open(host), "a");
    var text = new ByteArrayOutputStream();

    PrometheusTextFormatWriter.create().write(text, host.metrics().registry().scrape());

    assertThat(text.toString(UTF_8).lines())
        .contains(
            "rowan_index_keys 1.0",
            "rowan_revision 2.0",
            "rowan_leases 0.0",
            "rowan_watchers 0.0",
            "rowan_queue_requests 0.0",
            "rowan_value_cache_hits_total 0.0",
            "etcd_server_has_leader 1.0");
  }

  @Test
  void defaultStoreConfigMatchesTheFlagDefaults() throws Exception {
    var serve = (Invocation.Serve) CommandLine.parse(List.of(), Map.of(), false);

    assertThat(serve.config().store()).isEqualTo(StoreConfig.DEFAULTS);
  }
}
