package dev.rowan.it.instances;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.base.Strings;
import com.google.protobuf.ByteString;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.WatchSession;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.DefragmentRequest;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.StatusRequest;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.rowanpb.HistoryGrpc;
import dev.rowan.proto.rowanpb.HistoryResourcesRequest;
import dev.rowan.proto.rowanpb.Resource;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests that all instances or quorum members enforce the quota against a flood of writes, even
 * after a restart. After a cleanup, they must accept writes again.
 */
@Suite.Ci
final class FairQuotaIT {
  private static final String[] FLAGS = {"--quota-policy=fair", "--quota-backend-bytes=32MiB"};
  private static final String REPORTS = "/registry/example.com/reports/team-a/";
  private static final String LEASE = "/registry/leases/kube-node-lease/node";
  private static final int SPEC_BYTES = 75_000;

  private final Random random = new Random(1);

  /**
   * The number of random bytes in each object that the test writes. PostgreSQL can't compress these
   * bytes.
   */
  private int randomBytes = SPEC_BYTES;

  @Test
  void allPostgresInstancesEnforceQuota() {
    overInstances(PostgresServer.shared().newDatabase());
  }

  @Test
  @Suite.Limits
  void allPostgresInstancesEnforceQuotaForCompressibleValues() {
    randomBytes = 20_000;
    overInstances(PostgresServer.shared().newDatabase());
  }

  @Test
  @Suite.Limits
  void allMariaDbInstancesEnforceQuota() {
    overInstances(MariaDbServer.shared().newDatabase());
  }

  @Test
  void compactionQuicklyFreesPrefixQuotaOnNonLeader() {
    String endpoint = PostgresServer.shared().newDatabase();
    String[] flags = {"--quota-policy=fair", "--quota-limits=" + REPORTS + "=1MiB"};
    try (Server first = Embedded.over(endpoint, flags);
        Server second = Embedded.over(endpoint, flags);
        Client client = first.client();
        Client other = second.client()) {
      assertThatThrownBy(
              () -> IntStream.range(0, 20).forEach(_ -> put(client, REPORTS + 0, report(false))))
          .hasMessageContaining("would exceed the limit");

      compact(client);

      // An instance that isn't the leader normally waits a minute for the leader to prune compacted
      // revisions. This one doesn't wait, because the prefix is close to its quota.
      put(other, LEASE, "renewed");
      await().atMost(Duration.ofSeconds(45)).until(() -> oldBytes(other) == 0);
      put(other, REPORTS + 0, report(false));
    }
  }

  @Test
  @Suite.Limits
  void instanceWithFullIndexSurvivesReload() {
    String endpoint = PostgresServer.shared().newDatabase();
    try (Server other = Embedded.over(endpoint);
        Server flooded = Rowan.overWithHeap(endpoint, 128, "--quota-policy=fair");
        Client onOther = other.client();
        Client onFlooded = flooded.client()) {
      assertThatThrownBy(() -> floodWithKeys(onFlooded, 200)).hasMessageContaining("too many keys");

      flooded.process().suspend();
      try {
        IntStream.range(0, 3).forEach(_ -> put(onOther, LEASE, "renewed"));
        var _ = onOther.kv().compact(compaction(onOther).setPhysical(true).build());
      } finally {
        flooded.process().resume();
      }

      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() -> assertThat(flooded.process().log()).contains("reloaded the store"));
      put(onFlooded, LEASE, "renewed");
      RangeRequest count = Requests.all().setCountOnly(true).build();
      assertThat(onFlooded.kv().range(count).getCount())
          .isEqualTo(onOther.kv().range(count).getCount());
    }
  }

  @ParameterizedTest
  @EnumSource
  @Suite.Clients
  void serverWithFullIndexSurvivesConcurrentLargeReads(LargeRead read) {
    try (Server server = Rowan.withHeap(128, "--quota-policy=fair");
        Client client = server.client();
        ExecutorService readers = Executors.newVirtualThreadPerTaskExecutor()) {
      assertThatThrownBy(() -> floodWithKeys(client, 8)).hasMessageContaining("too many keys");

      Stream.generate(() -> CompletableFuture.runAsync(() -> read.runOn(server, client), readers))
          .limit(4)
          .toList()
          .forEach(CompletableFuture::join);

      put(client, LEASE, "renewed");
      assertThat(client.kv().range(Requests.all().setLimit(75_000).build()).getKvsCount())
          .isEqualTo(75_000);
    }
  }

  @Test
  @Suite.Clients
  void smallServerWithFullIndexSendsLargestValueWithItsPreviousValue() {
    String value = "v".repeat((3 << 19) - 100);
    // The history reserves some of the heap, which leaves the minimum for responses.
    try (Server server = Rowan.onSmallMachine("--quota-policy=fair", "--history-retention=1h");
        Client client = server.client();
        WatchSession watch = client.watch()) {
      put(client, LEASE, value);
      long update = client.kv().put(Requests.put(LEASE, value).build()).getHeader().getRevision();
      assertThatThrownBy(() -> floodWithKeys(client, 8)).hasMessageContaining("too many keys");

      watch.create(Requests.watch(LEASE, LEASE + "0").setStartRevision(update).setPrevKv(true));

      assertThat(watch.response().getCreated()).isTrue();
      assertThat(watch.response().getEventsList())
          .extracting(event -> event.getPrevKv().getValue().size())
          .containsExactly(value.length());
    }
  }

  @Test
  @Suite.Clients
  void growingListsNextToFullIndexOnPostgresAreServedUntilTheyAreRejected() {
    String endpoint = PostgresServer.shared().newDatabase();
    try (Server server = Rowan.overWithHeap(endpoint, 256, "--quota-policy=fair");
        Client client = server.client()) {
      String value = "v".repeat(10_000);
      for (int first = 0; first < 10_000; first += 100) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = first; i < first + 100; i++) {
          txn.addSuccessBuilder().setRequestPut(Requests.put("/registry/pods/a/" + i, value));
        }
        var _ = client.kv().txn(txn.build());
      }
      assertThatThrownBy(() -> floodWithKeys(client, 130)).hasMessageContaining("too many keys");
      var list = Requests.get("/registry/pods/").setRangeEnd(Requests.get("/registry/q").getKey());

      assertThat(client.kv().range(list.setLimit(3_000).build()).getKvsCount()).isEqualTo(3_000);
      assertThatThrownBy(() ->
              IntStream.rangeClosed(7, 20)
                  .forEach(i -> client.kv().range(list.setLimit(500L * i).build())))
          .hasMessageContaining("larger than max");
    }
  }

  private static void floodWithKeys(Client client, int digits) {
    for (int batch = 0; batch < 10_000; batch++) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int i = 0; i < 128; i++) {
        String key =
            "/registry/kind%d/team-a/%s"
                .formatted(i % 8, Strings.padStart(Integer.toString(batch * 128 + i), digits, '0'));
        txn.addSuccessBuilder().setRequestPut(Requests.put(key, "v"));
      }
      var _ = client.kv().txn(txn.build());
    }
  }

  private static void compact(Client client) {
    var _ = client.kv().compact(compaction(client).build());
  }

  private static CompactionRequest.Builder compaction(Client client) {
    long revision =
        client.maintenance().status(StatusRequest.getDefaultInstance()).getHeader().getRevision();
    return CompactionRequest.newBuilder().setRevision(revision);
  }

  private void overInstances(String endpoint) {
    try (Server first = Embedded.over(endpoint, FLAGS);
        Server second = Embedded.over(endpoint, FLAGS)) {
      floodAndCleanUp(second, first);
    }
  }

  @Test
  void quorumFollowerAndLeaderBothEnforceQuota() {
    List<Server> members = Embedded.quorum(3, FLAGS);
    try {
      floodAndCleanUp(Server.follower(members), Server.leader(members));
    } finally {
      members.forEach(Server::close);
    }
  }

  private void floodAndCleanUp(Server flooded, Server restarted) {
    try (Client client = flooded.client()) {
      int firstRefused = fill(client);
      restarted.restart();
      int objects = floodUntilRefused(client, firstRefused);
      try (Client other = restarted.client()) {
        await()
            .ignoreExceptions()
            .untilAsserted(() -> assertThat(sizes(other)).isEqualTo(sizes(client)));
        // The store's measured size may drop slightly, in which case a few more objects are
        // accepted.
        int more = floodUntilRefused(other, objects);
        assertThat(more).isLessThan(objects + objects / 10);
        // Together, these updates exceed the part of the quota that is held in reserve.
        for (int i = 0; i < more / 4; i++) {
          put(client, REPORTS + i, report(true));
          put(other, LEASE, "renewed");
        }
        for (int i = 0; i < more; i++) {
          var _ =
              client
                  .kv()
                  .deleteRange(
                      DeleteRangeRequest.newBuilder()
                          .setKey(ByteString.copyFromUtf8(REPORTS + i))
                          .build());
        }
        put(other, LEASE, "renewed");
        compact(other);
        await()
            .atMost(Duration.ofMinutes(1))
            .ignoreExceptions()
            .untilAsserted(() -> put(client, REPORTS + 0, report(false)));
      }
    }
  }

  /**
   * Fills the store, and returns the number of objects. Compressible writes count at their full
   * size until the next measurement, which a defragmentation forces. The store is full once that
   * frees no more space.
   */
  private int fill(Client client) {
    int objects = floodUntilRefused(client, 0);
    for (int before = 0; randomBytes < SPEC_BYTES && objects > before; ) {
      before = objects;
      var _ = client.maintenance().defragment(DefragmentRequest.getDefaultInstance());
      objects = floodUntilRefused(client, before);
    }
    return objects;
  }

  /** Writes objects until one is rejected, and returns the index of that object. */
  private int floodUntilRefused(Client client, int first) {
    for (int i = first; ; i++) {
      try {
        put(client, REPORTS + i, report(false));
      } catch (StatusRuntimeException e) {
        assertThat(e)
            .hasMessageStartingWith(
                "RESOURCE_EXHAUSTED: etcdserver: mvcc: database space exceeded: "
                    + REPORTS
                    + " has filled");
        return i;
      }
    }
  }

  private static Stream<Resource> resources(Client client) {
    return HistoryGrpc.newBlockingStub(client.channel())
        .resources(HistoryResourcesRequest.getDefaultInstance())
        .getResourcesList()
        .stream();
  }

  private static long oldBytes(Client client) {
    return resources(client).mapToLong(Resource::getOldBytes).sum();
  }

  private static List<String> sizes(Client client) {
    return resources(client)
        .map(each ->
            each.getPrefix().toStringUtf8() + " " + each.getBytes() + " " + each.getOldBytes())
        .toList();
  }

  private String report(boolean terminating) {
    byte[] spec = new byte[SPEC_BYTES];
    random.nextBytes(spec);
    Arrays.fill(spec, 0, spec.length - randomBytes, (byte) 0);
    return "{\"apiVersion\":\"example.com/v1\",\"kind\":\"Report\",\"metadata\":{%s},\"spec\":\"%s\"}"
        .formatted(
            terminating ? "\"deletionTimestamp\":\"2030-01-01T00:00:00Z\"" : "",
            Base64.getEncoder().encodeToString(spec));
  }

  private static void put(Client client, String key, String value) {
    var _ =
        client
            .kv()
            .put(
                PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(key))
                    .setValue(ByteString.copyFromUtf8(value))
                    .build());
  }
}
