package dev.rowan.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.base.etcd.Replies;
import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.base.memory.Pools;
import dev.rowan.harness.Seed;
import dev.rowan.harness.Suite;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.LeaseRevokeRequest;
import dev.rowan.store.StoreInternals;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.host.Host;
import dev.rowan.store.request.Credentials;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the fair quota policy's request queueing, its early compaction, and the baseline from which
 * it measures growth. See also {@link FloodSimulationTest}.
 */
final class FairQuotaTest {
  private static final String REPORT = "/registry/example.com/reports/team-a/r";
  private static final String LEASE = "/registry/leases/kube-node-lease/node";
  private static final String PODS = "/registry/pods/default/";
  private static final String SECRETS = "/registry/secrets/default/";
  private static final int QUOTA_BYTES = 8 << 20;
  private static final String QUOTA = "--quota-backend-bytes=" + QUOTA_BYTES;
  private static final String LARGE = "x".repeat(100_000);

  @TempDir Path directory;

  /** How far the server's clock is ahead of real time. */
  private final AtomicLong nanos = new AtomicLong();

  private long indexBytes = 256 << 20;

  private LocalServer start(String... flags) throws Exception {
    List<String> all = new ArrayList<>(List.of("--data-dir=" + directory, "--unsafe-no-fsync"));
    all.addAll(List.of(flags));
    MemoryPool memory = Pools.withIndexBytes(indexBytes);
    if (memory.free(Account.QUEUES) > 2 << 20) {
      var _ = Pools.leaving(memory, Account.QUEUES, 2 << 20);
    }
    Host host = Host.of(memory, _ -> {});
    return LocalServer.single(all, host.withClock(() -> System.nanoTime() + nanos.get()));
  }

  /** Puts a key and returns the resulting revision. */
  private static CompletableFuture<Long> put(LocalServer server, String key, String value) {
    var revision = new CompletableFuture<Long>();
    server
        .store()
        .put(
            SmallStore.request(key, value).build(),
            Credentials.SERVER,
            Replies.of(
                response -> revision.complete(response.getHeader().getRevision()),
                revision::completeExceptionally));
    return revision;
  }

  /**
   * Blocks the sequencer, and queues a flood of puts followed by a node lease update. The last
   * future in the result is that of the lease update.
   */
  private static List<CompletableFuture<Long>> floodQueue(LocalServer server) {
    var blocked = new CompletableFuture<Boolean>();
    var released = new CompletableFuture<Boolean>();
    var _ =
        StoreInternals.sequencer(server.store())
            .runBetweenBatches(() -> blocked.complete(true) && released.join());
    var _ = blocked.join();
    List<CompletableFuture<Long>> puts = new ArrayList<>();
    for (String value : List.of(LARGE, "x".repeat(500))) {
      do {
        puts.add(put(server, REPORT, value));
      } while (!puts.getLast().isDone());
    }
    puts.add(put(server, LEASE, "x".repeat(600)));
    released.complete(true);
    return puts;
  }

  @Test
  void leaseUpdateOvertakesFloodThatFilledTheQueue() throws Exception {
    try (LocalServer server = start("--quota-policy=fair")) {
      List<CompletableFuture<Long>> puts = floodQueue(server);

      assertThat(puts.removeLast().join()).isEqualTo(2);
      puts.removeIf(CompletableFuture::isCompletedExceptionally);
      assertThat(puts.stream().map(CompletableFuture::join).toList())
          .isSorted()
          .hasSizeGreaterThan(20);
    }
  }

  @Test
  void fullQueueRejectsLeaseUpdateUnderAlarmPolicy() throws Exception {
    try (LocalServer server = start()) {
      assertThatThrownBy(floodQueue(server).getLast()::join)
          .hasMessageContaining("too many requests");
    }
  }

  @Test
  void refusedClientCanWriteAgainAfterEarlyCompaction() throws Exception {
    try (LocalServer server = start("--quota-policy=fair", QUOTA)) {
      assertThatThrownBy(
              () -> IntStream.range(0, 100).forEach(_ -> put(server, REPORT, LARGE).join()))
          .hasMessageContaining(REPORT + " has filled the store");
      assertThat(server.store().view().compactRevision()).isNegative();

      await()
          .atMost(Duration.ofMinutes(1))
          .ignoreExceptions()
          .until(() -> {
            nanos.addAndGet(Duration.ofSeconds(30).toNanos());
            return put(server, REPORT, LARGE).join() > 0;
          });

      assertThat(server.store().view().compactRevision()).isPositive();
      assertThat(Duration.ofNanos(nanos.get())).isGreaterThan(Duration.ofMinutes(4));
    }
  }

  private static void fill(LocalServer server, String prefix, double share) {
    for (int i = 0; server.store().bytesInUse() < share * QUOTA_BYTES; i++) {
      var _ = put(server, prefix + i, "x".repeat(20_000)).join();
    }
  }

  private static void assertOnlyTheFloodIsRefused(LocalServer server) {
    assertThatThrownBy(() -> fill(server, REPORT + "-new", 1))
        .hasMessageContaining("/team-a/ has filled the store");
    assertThat(put(server, PODS + "new", "x").join()).isPositive();
  }

  @Test
  void enablingFairPolicyDuringFloodDoesNotPenalizeLargestPrefix() throws Exception {
    try (LocalServer server = start(QUOTA)) {
      fill(server, PODS, 0.54);
      fill(server, REPORT, 0.87);
    }

    try (LocalServer server = start(QUOTA, "--quota-policy=fair")) {
      assertOnlyTheFloodIsRefused(server);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"/k0s/", "/clusters/a/"})
  void floodUnderCustomRootPrefixIsChargedToItsNamespace(String root) throws Exception {
    try (LocalServer server = start(QUOTA, "--quota-policy=fair")) {
      var _ = put(server, root + "namespaces/kube-system", "x").join();

      assertThatThrownBy(() -> fill(server, root + "configmaps/team-a/c", 1))
          .hasMessageContaining(root + "configmaps/team-a/ has filled the store");
      assertThat(put(server, root + "configmaps/kube-system/c", "x").join()).isPositive();
    }
  }

  @Suite.Ci
  @ParameterizedTest
  @ValueSource(doubles = {0.64, 0.73})
  void prefixThatGrewIntoFreedSpaceIsNotBlamedForLaterFlood(double share) throws Exception {
    try (LocalServer server = start(QUOTA, "--quota-policy=fair")) {
      KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(server.channel());
      fill(server, SECRETS, 0.72);
      for (int i = 0; i < 90; i++) {
        var _ = kv.deleteRange(SmallStore.deletion(SECRETS + i));
        if (i >= (0.72 - share) * QUOTA_BYTES / 20_000) {
          var _ = put(server, PODS + i, "x".repeat(20_000)).join();
        }
        compact(server, server.store().view().revision());
        await()
            .pollDelay(Duration.ZERO)
            .pollInterval(Duration.ofMillis(10))
            .until(() -> server.store().bytesInUse() < 0.745 * QUOTA_BYTES);
      }

      assertOnlyTheFloodIsRefused(server);
    }
  }

  @Test
  void slowLeakIsRefusedBeforeCompactionsBecomeUrgent() throws Exception {
    int quotaBytes = 2 << 20;
    try (LocalServer server = start("--quota-backend-bytes=" + quotaBytes, "--quota-policy=fair")) {
      assertThatThrownBy(() -> IntStream.range(0, 5_000).forEach(i -> leak(server, i)))
          .hasMessageContaining("/team-a/ has filled the store");

      assertThat((double) server.store().bytesInUse() / quotaBytes).isBetween(0.78, 0.87);
    }
  }

  /** Rewriting keys in random order leaves gaps in SQLite's pages that compaction doesn't free. */
  @Suite.Ci
  @ParameterizedTest
  @ValueSource(ints = {500, 1_000})
  void floodOfSmallUpdatesIsRefusedButOtherWritesSucceed(int valueBytes) throws Exception {
    int quotaBytes = 2 << 20;
    String value = "x".repeat(valueBytes);
    int objects = (int) (0.64 * quotaBytes / (valueBytes + 100));
    var random = new Random(Seed.get());
    try (LocalServer server = start("--quota-backend-bytes=" + quotaBytes, "--quota-policy=fair")) {
      IntStream.range(0, objects).forEach(i -> put(server, REPORT + i, value).join());

      assertThatThrownBy(
              () -> {
                for (int i = 0; i < 2 * objects; i++) {
                  var _ = put(server, REPORT + random.nextInt(objects), value).join();
                  if (i < objects && i % (objects / 10) == 0) {
                    compact(server, server.store().view().revision());
                    StoreInternals.measure(server.store());
                  }
                }
              })
          .hasMessageContaining("/team-a/ has filled the store");

      assertThat(put(server, PODS + "new", value).join()).isPositive();
    }
  }

  /** Creates one object, renews a node lease several times, and occasionally compacts. */
  private static void leak(LocalServer server, int number) {
    long revision = put(server, REPORT + number, "x".repeat(1_400)).join();
    IntStream.range(0, 5).forEach(_ -> put(server, LEASE, "x".repeat(400)).join());
    if (number % 10 == 0) {
      compact(server, revision);
      StoreInternals.measure(server.store());
    }
  }

  private static void compact(LocalServer server, long revision) {
    var _ =
        KVGrpc.newBlockingStub(server.channel())
            .compact(
                CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
  }

  @Test
  void keyChurnTriggersEarlyCompactionAtMostOncePerMinute() throws Exception {
    try (LocalServer server = start(QUOTA, "--quota-policy=fair")) {
      fill(server, SECRETS, 0.4);
      fill(server, PODS, 0.6);

      assertThatThrownBy(() ->
              IntStream.range(0, 2_000)
                  .forEach(i -> put(server, PODS + i % 70, "x".repeat(20_000)).join()))
          .hasMessageContaining(PODS + " has filled the store");
      assertThat(server.store().view().compactRevision()).isPositive();

      nanos.addAndGet(Duration.ofMinutes(1).toNanos());
      assertThat(put(server, PODS + 0, "x".repeat(20_000)).join()).isPositive();
    }
  }

  @Test
  void leaseWritesSucceedWhileUnprunedRowsKeepStoreOverQuota() throws Exception {
    try (LocalServer server = start(QUOTA, "--quota-policy=fair")) {
      String prefix = "/registry/events/" + "e".repeat(900);
      for (int i = 0; server.store().bytesInUse() < 0.7 * QUOTA_BYTES; i++) {
        var _ = put(server, prefix + i, "").join();
      }
      try (var _ = server.store().backup().holdPruning("a slow disk", Duration.ofMinutes(5))) {
        delete(server, prefix);

        // These renewals take up 3% of the quota, which is more than the remaining space.
        IntStream.range(0, 400).forEach(i -> put(server, LEASE + i % 20, "x".repeat(500)).join());
        assertThat(put(server, LEASE + "-new", "x").join()).isPositive();
        assertThat(
                server.store().resources(ByteString.EMPTY, _ -> true).getQuota().getRefusedList())
            .noneMatch(owner -> LEASE.startsWith(owner.getPrefix().toStringUtf8()));
        assertThat(server.store().bytesInUse()).isGreaterThan(QUOTA_BYTES);
      }
    }
  }

  private static void delete(LocalServer server, String prefix) {
    var deletion =
        SmallStore.deletion(prefix).toBuilder()
            .setRangeEnd(KeyRange.endOf(ByteString.copyFromUtf8(prefix)));
    var _ = KVGrpc.newBlockingStub(server.channel()).deleteRange(deletion.build());
  }

  @Test
  void writeWaitsUntilPruningIsReflectedInStoreSize() throws Exception {
    try (LocalServer server = start()) {
      fill(server, PODS, 0.7);
      // The large rows are the first to be pruned from the index, but the last to be deleted from
      // the database.
      IntStream.range(0, 300).forEach(i -> put(server, "/z/small/" + i, "").join());
      fill(server, "/z/large/", 0.98);
      delete(server, "/z/");
    }

    try (LocalServer server = start(QUOTA, "--quota-policy=fair", "--compaction-batch-limit=4")) {
      assertThat(put(server, LEASE, "renewed").join()).isPositive();
      assertThat(put(server, PODS + "new", "x").join()).isPositive();
    }
  }

  @Test
  void floodOfEtcdLeasesLeavesRoomForKeys() throws Exception {
    try (LocalServer server = start("--quota-backend-bytes=1MiB", "--quota-policy=fair")) {
      var leases = LeaseGrpc.newBlockingStub(server.channel());
      var grant = LeaseGrantRequest.newBuilder().setTTL(3600).build();
      IntStream.range(0, 1_000).forEach(_ -> leases.leaseGrant(grant));
      StoreInternals.measure(server.store());
      for (int i = 0; server.store().bytesInUse() < 850_000; i++) {
        var _ = put(server, SECRETS + i, "x".repeat(8_000)).join();
      }

      assertThatThrownBy(() -> leases.leaseGrant(grant))
          .hasMessageContaining("1000 leases have filled the store");
      assertThat(put(server, PODS + "new", "x").join()).isPositive();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "/registry/events/a/e%s, /registry/events/a/, /registry/events/b/e",
    "/registry/events/n%s/e, /registry/events/, /registry/secrets/b/s",
    "/registry/events/a/e, /registry/events/a/e, /registry/events/a/other",
    "/registry/leases/a/l%s, /registry/leases/a/, /registry/leases/b/l"
  })
  void floodOfSmallValuesIsRefusedBeforeItFillsTheHeap(String keys, String owner, String neighbour)
      throws Exception {
    indexBytes = 80 << 10;
    try (LocalServer server = start("--quota-policy=fair")) {
      IntStream.range(0, 200).forEach(i -> put(server, PODS + i, "x").join());

      assertThatThrownBy(() ->
              IntStream.range(0, 5_000).forEach(i -> put(server, keys.formatted(i), "x").join()))
          .hasMessageContaining(": " + owner + " has too many keys or revisions");
    }

    try (LocalServer server = start("--quota-policy=fair")) {
      assertThat(server.store().resources(ByteString.EMPTY, _ -> true).getQuota().getRefusedList())
          .extracting(refused -> refused.getPrefix().toStringUtf8())
          .containsExactly(owner);
      assertThat(put(server, PODS + "new", "x").join()).isPositive();
      assertThat(put(server, neighbour, "x").join()).isPositive();
      assertThat(put(server, keys.formatted(0), "").join()).isPositive();

      delete(server, owner);
      assertThat(put(server, PODS + "during-the-cleanup", "x").join()).isPositive();
      compact(server, put(server, LEASE, "x").join());

      assertThat(put(server, keys.formatted(0), "x").join()).isPositive();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "/registry/kind%2$s/a/o%1$s, /registry/kind",
    "/tenant-%s/key, the store has",
    "key-%s, the store has"
  })
  void floodWithoutALargeOwnerIsRefusedWhenTheMemoryIsExhausted(String keys, String owner)
      throws Exception {
    indexBytes = 80 << 10;
    try (LocalServer server = start("--quota-policy=fair")) {
      var _ = put(server, PODS + "old", "x").join();
      IntStream.range(0, 50).forEach(i -> put(server, LEASE + i, "x").join());

      assertThatThrownBy(() ->
              IntStream.range(0, 1_000)
                  .forEach(i -> put(server, keys.formatted(i, i % 8), "x").join()))
          .hasMessageContainingAll(": " + owner, "too many keys or revisions");

      assertThat(server.store().resources(ByteString.EMPTY, _ -> true).getQuota().getRefusedList())
          .isNotEmpty();
      assertThat(put(server, PODS + "new", "x").join()).isPositive();
      assertThat(put(server, LEASE + 0, "y").join()).isPositive();
      assertThat(put(server, "/registry/masterleases/192.0.2.1", "x").join()).isPositive();

      delete(server, keys.substring(0, keys.indexOf('%')));
      compact(server, put(server, "compact_rev_key", "1").join());

      assertThat(put(server, keys.formatted(0, 0), "x").join()).isPositive();
    }
  }

  @Test
  void floodOfEtcdLeasesIsRefusedBeforeItFillsTheHeap() throws Exception {
    indexBytes = 80 << 10;
    try (LocalServer server = start("--quota-policy=fair")) {
      var leases = LeaseGrpc.newBlockingStub(server.channel());
      var grant = LeaseGrantRequest.newBuilder().setTTL(3600).build();
      long first = leases.leaseGrant(grant).getID();

      assertThatThrownBy(() -> IntStream.range(0, 400).forEach(_ -> leases.leaseGrant(grant)))
          .hasMessageContaining("leases use too much memory");

      var _ = leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(first).build());
      assertThat(leases.leaseGrant(grant).getID()).isPositive();
      assertThat(put(server, PODS + "new", "x").join()).isPositive();
    }
  }

  static LongStream seeds() {
    long first = Seed.get();
    return LongStream.range(first, first + 8);
  }

  /** The flood continues after it is refused, and covers up to 256 existing resources evenly. */
  @ParameterizedTest
  @MethodSource("seeds")
  void indexStaysWithinItsReserveUnderAnyFlood(long seed) throws Exception {
    var random = new SplittableRandom(seed);
    int resources = 2 << Math.floorMod(seed, 8);
    int namespaces = 1 << random.nextInt(8);
    double updates = random.nextDouble(0.5);
    indexBytes = 400 << 10;
    try (LocalServer server = start("--quota-policy=fair")) {
      var _ = put(server, LEASE, "x").join();
      for (int round = 0; round < 8_000 / resources; round++) {
        String name = random.nextDouble() < updates ? "a/b" : round % namespaces + "/" + round;
        IntStream.range(0, resources)
            .mapToObj(i -> put(server, "/registry/kind" + i + "/" + name, "x"))
            .toList()
            .forEach(write -> write.exceptionally(_ -> 0L).join());
      }

      assertThat(StoreInternals.state(server.store()).index().view().bytes().heap())
          .isBetween(320L << 10, 400L << 10);
      assertThat(put(server, LEASE, "y").join()).isPositive();
      IntStream.range(0, 5).forEach(i -> put(server, LEASE + i, "x").join());
    }
  }
}
