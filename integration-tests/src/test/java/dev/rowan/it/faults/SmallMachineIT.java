package dev.rowan.it.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Ports;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.RequiredPrograms;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Launcher;
import dev.rowan.it.LeaseSession;
import dev.rowan.it.Rowan;
import dev.rowan.it.Scrape;
import dev.rowan.it.Server;
import dev.rowan.it.StreamSession.Received;
import dev.rowan.it.WatchSession;
import dev.rowan.it.clients.KubeApiserver;
import dev.rowan.it.clients.KubernetesApi;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.HashKVRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the launcher's choice of settings under a kernel-enforced memory limit. */
@Suite.Packages
final class SmallMachineIT {
  private static final ByteString VALUE = ByteString.copyFrom(new byte[1024]);
  private static final RangeRequest LIST =
      RangeRequest.newBuilder()
          .setKey(ByteString.copyFromUtf8("/small/"))
          .setRangeEnd(ByteString.copyFromUtf8("/small0"))
          .setLimit(10_000)
          .build();

  private final Path group = controlGroup(128 << 20);
  private final Path data = Server.newDirectory("small-data");

  /**
   * Creates a memory-limited control group below this process's own group. Works with both cgroup
   * v1 and v2.
   */
  private static Path controlGroup(int limitBytes) {
    try {
      List<String> own = Files.readAllLines(Path.of("/proc/self/cgroup"));
      String line =
          own.stream().filter(each -> each.contains(":memory:")).findAny().orElse(own.getLast());
      boolean first = line.contains(":memory:");
      Path parent = Path.of("/sys/fs/cgroup", first ? "memory" : "", line.split(":", 3)[2]);
      Path group = Files.createTempDirectory(parent, "rowan-");
      Files.writeString(
          group.resolve(first ? "memory.limit_in_bytes" : "memory.max"),
          Integer.toString(limitBytes));
      return group;
    } catch (IOException e) {
      throw RequiredPrograms.missing("only root on Linux may limit a process's memory: " + e);
    }
  }

  @AfterEach
  void removeGroup() throws IOException {
    Files.delete(group);
  }

  private Server start(String... flags) {
    int port = Ports.free();
    boolean hasDatabase = Stream.of(flags).anyMatch(flag -> flag.startsWith("--endpoint"));
    List<String> arguments = new ArrayList<>(List.of(flags));
    arguments.add((hasDatabase ? "--state-dir=" : "--data-dir=") + data);
    arguments.add("--listen-client-urls=http://127.0.0.1:" + port);
    return launch(port, arguments);
  }

  private Server startAsKine() {
    int port = Ports.free();
    return launch(
        port,
        List.of(
            "kine",
            "--endpoint=sqlite://" + data.resolve("state.db"),
            "--listen-address=127.0.0.1:" + port,
            "--metrics-bind-address=0"));
  }

  private Server launch(int port, List<String> arguments) {
    Path directory = Server.newDirectory("small");
    List<String> command =
        new ArrayList<>(
            List.of(
                "sh",
                "-c",
                "echo $$ >\"$0/cgroup.procs\" && exec env -u ROWAN_JAVA_OPTS \"$@\"",
                group.toString(),
                Launcher.script().toString()));
    command.addAll(arguments);
    ServerProcess process = ServerProcess.start(command, directory.resolve("log"));
    return new Server("small", process.awaitReady(), port, directory);
  }

  @Test
  void serverWith128MiBOfMemoryHandlesKubeApiserverAndLargeLists() throws Exception {
    try (Server server = start();
        KubeApiserver apiserver = KubeApiserver.start(server);
        Client client = server.client()) {
      KubernetesApi.connect(apiserver).close();
      IntStream.range(0, 200).forEach(batch -> client.kv().txn(hundredPuts(batch, VALUE)));

      for (int i = 0; i < 20; i++) {
        RangeRequest page = LIST.toBuilder().setLimit(9_000).build();
        assertThat(client.kv().range(page).getKvsCount()).isEqualTo(9_000);
      }

      assertThat(server.process().log()).contains("\"profile\":\"small\"");
    }
  }

  @Test
  void concurrentListRequestsThatExceedHeapAreRejectedWithoutCrash() {
    try (Server server = start();
        Client client = server.client()) {
      var put = PutRequest.newBuilder().setValue(ByteString.copyFrom(new byte[1 << 20]));
      for (int i = 0; i < 100; i++) {
        client.kv().put(put.setKey(ByteString.copyFromUtf8("/small/" + i)).build());
      }
      var kv = KVGrpc.newFutureStub(client.channel()).withDeadlineAfter(Client.CALL_TIMEOUT);

      var lists = Stream.generate(() -> kv.range(LIST)).limit(20).toList();

      assertThat(lists)
          .allSatisfy(
              list -> assertThatThrownBy(list::get).hasMessageContaining("larger than max"));
      assertThat(client.kv().range(LIST.toBuilder().setLimit(5).build()).getKvs(4).getValue())
          .isEqualTo(put.getValue());
    }
  }

  @Test
  void concurrentLargePutsAreServedOrRejectedWhileBackupKeepsUp() {
    try (Server server =
            start(
                "--backup-url=file://" + Server.newDirectory("small-archive"),
                "--backup-interval=5s");
        Client client = server.client()) {
      IntStream.range(0, 100).forEach(batch -> client.kv().txn(hundredPuts(batch, VALUE)));
      PutRequest put =
          PutRequest.newBuilder()
              .setKey(LIST.getKey())
              .setValue(ByteString.copyFrom(new byte[1_000_000]))
              .build();
      var kv = KVGrpc.newFutureStub(client.channel()).withDeadlineAfter(Client.CALL_TIMEOUT);

      for (var response : Stream.generate(() -> kv.put(put)).limit(40).toList()) {
        Throwable failure = catchThrowable(response::get);
        assertThat(failure == null ? "" : failure.getMessage())
            .matches("|.*etcdserver: too many requests");
      }
      IntStream.range(0, 60).forEach(_ -> client.kv().put(put));

      assertThat(server.process().terminate()).isZero();
      assertThat(server.process().log()).doesNotContain("\"level\":\"error\"");
    }
  }

  @Test
  void compactionOnPostgresHashesStoreThatIsHalfAsLargeAsHeap() {
    try (Server server = start("--endpoint=" + PostgresServer.shared().newDatabase());
        Client client = server.client()) {
      ByteString value = ByteString.copyFrom(new byte[3_000]);
      IntStream.range(0, 60).forEach(batch -> client.kv().txn(hundredPuts(batch, value)));

      var _ =
          client
              .kv()
              .compact(CompactionRequest.newBuilder().setRevision(61).setPhysical(true).build());

      assertThat(
              client.maintenance().hashKV(HashKVRequest.getDefaultInstance()).getCompactRevision())
          .isEqualTo(61);
    }
  }

  @Test
  void deletionThatWouldExhaustHeapIsRejectedButSmallerOnesSucceed() {
    try (Server server = start("--endpoint=" + PostgresServer.shared().newDatabase());
        Client client = server.client()) {
      IntStream.range(0, 400)
          .forEach(batch -> client.kv().txn(hundredPuts(batch, ByteString.EMPTY)));

      assertThatThrownBy(
              () -> client.kv().deleteRange(Requests.delete("/small/", "/small0").build()))
          .hasMessageContaining("request is too large");

      assertThat(
              client.kv().deleteRange(Requests.delete("/small/", "/small/13").build()).getDeleted())
          .isGreaterThan(3_000);
    }
  }

  @Test
  void watchWhosePreviousValuesWouldExhaustHeapIsCanceled() {
    try (Server server = start("--endpoint=" + PostgresServer.shared().newDatabase());
        Client client = server.client();
        WatchSession watch = client.watch()) {
      ByteString value = ByteString.copyFrom(new byte[3_000]);
      IntStream.range(0, 30).forEach(batch -> client.kv().txn(hundredPuts(batch, value)));
      watch.create(Requests.watch("/small/", "/small0").setPrevKv(true));
      var _ = watch.next();

      var _ = client.kv().deleteRange(Requests.delete("/small/", "/small0").build());

      assertThat(watch.next())
          .matches(next ->
              next instanceof Received.Response(WatchResponse response) && response.getCanceled());
      assertThat(client.kv().range(LIST).getKvsCount()).isZero();
    }
  }

  @Test
  void kineCommandRejectsValueThatWouldExhaustHeap() {
    try (Server server = startAsKine();
        Client client = server.client()) {
      var put = PutRequest.newBuilder().setKey(LIST.getKey());

      var _ = client.kv().put(put.setValue(ByteString.copyFrom(new byte[1_500_000])).build());

      assertThatThrownBy(
              () -> client.kv().put(put.setValue(ByteString.copyFrom(new byte[3_000_000])).build()))
          .hasMessageFindingMatch("larger than max|request is too large");
    }
  }

  @Test
  void mariaDbServesValuesThatFitItsDriversBufferAndRejectsLargerOnes() {
    try (Server server = start("--endpoint=" + MariaDbServer.shared().newDatabase());
        Client client = server.client()) {
      var put = PutRequest.newBuilder().setKey(LIST.getKey());

      assertThatThrownBy(
              () -> client.kv().put(put.setValue(ByteString.copyFrom(new byte[600_000])).build()))
          .isInstanceOf(StatusRuntimeException.class);
      var _ = client.kv().put(put.setValue(ByteString.copyFrom(new byte[500 << 10])).build());

      assertThat(server.process().log()).contains("needs at least 192 MiB");
    }
  }

  @Test
  void quorumMemberRefusesToStart() {
    String peer = "http://127.0.0.1:" + Ports.free();

    assertThatThrownBy(() ->
            start(
                "--initial-cluster=default=" + peer,
                "--listen-peer-urls=" + peer,
                "--initial-advertise-peer-urls=" + peer))
        .hasMessageContaining("a quorum member needs more memory");
  }

  @Test
  void storeWhoseRevisionsFillHalfOfTheHeapCanBeRestarted() {
    int transactions = 6_000;
    String endpoint = Rowan.newFile();
    try (Server server = Rowan.over(endpoint);
        Client client = server.client()) {
      for (int i = 0; i < transactions; i++) {
        client.kv().txn(hundredPuts(i % 10, ByteString.EMPTY));
      }
    }

    try (Server server = start("--endpoint=" + endpoint);
        Client client = server.client()) {
      assertThat(client.kv().range(LIST).getKvsList())
          .hasSize(1_000)
          .allMatch(kv -> kv.getVersion() == transactions / 10);
    }
  }

  @Test
  void storeOnPostgresWhoseOldKeysExceedHeapCanBeRestarted() {
    assertRestartsWithLongKeys(PostgresServer.shared().newDatabase());
  }

  @Test
  void storeOnMariaDbWhoseOldKeysExceedHeapCanBeRestarted() {
    assertRestartsWithLongKeys(MariaDbServer.shared().newDatabase());
  }

  /** The index has each key only once, but every row of the log repeats it. */
  private void assertRestartsWithLongKeys(String endpoint) {
    TxnRequest puts = withPuts(hundredPuts(0, ByteString.EMPTY), put -> pad(put, 3_000));
    try (Server server = start("--endpoint=" + endpoint);
        Client client = server.client()) {
      IntStream.range(0, 120).forEach(_ -> client.kv().txn(puts));
    }

    try (Server server = start("--endpoint=" + endpoint);
        Client client = server.client()) {
      assertThat(client.kv().range(LIST).getKvsList())
          .hasSize(100)
          .allMatch(kv -> kv.getVersion() == 120);
    }
  }

  @Test
  void concurrentPagesOfLargeValuesOnPostgresAreServed() {
    try (Server server = start("--endpoint=" + PostgresServer.shared().newDatabase());
        Client client = server.client()) {
      String value = "v".repeat(1_500_000);
      IntStream.range(0, 20)
          .forEach(i -> client.kv().put(Requests.put("/small/" + i, value).build()));
      RangeRequest page = LIST.toBuilder().setLimit(3).build();

      for (int round = 0; round < 10; round++) {
        var kv = KVGrpc.newFutureStub(client.channel()).withDeadlineAfter(Client.CALL_TIMEOUT);
        assertThat(Stream.generate(() -> kv.range(page)).limit(4).toList())
            .allSatisfy(response -> assertThat(response.get().getKvsCount()).isEqualTo(3));
      }

      assertThat(client.kv().range(page).getKvsCount()).isEqualTo(3);
    }
  }

  @Test
  void concurrentStreamsOfLargeValuesOnPostgresAreServed() {
    try (Server server = start("--endpoint=" + PostgresServer.shared().newDatabase());
        Client client = server.client()) {
      String value = "v".repeat(1_500_000);
      IntStream.range(0, 20)
          .forEach(i -> client.kv().put(Requests.put("/small/" + i, value).build()));

      var streams = Stream.generate(() -> client.kv().rangeStream(LIST)).limit(8).toList();

      for (int chunk = 0; chunk < 20; chunk++) {
        for (var stream : streams) {
          assertThat(stream.next().getRangeResponse().getKvs(0).getValue().size())
              .isEqualTo(value.length());
        }
      }
    }
  }

  @Test
  void leaseThatWasFilledWithMoreMemoryExpires() {
    String endpoint = PostgresServer.shared().newDatabase();
    try (Server server = Rowan.over(endpoint);
        Client client = server.client();
        LeaseSession renewals = client.keepAlive()) {
      var grant = LeaseGrantRequest.newBuilder().setID(7).setTTL(15).build();
      var _ = client.lease().leaseGrant(grant);
      for (int batch = 0; batch < 400; batch++) {
        client.kv().txn(withPuts(hundredPuts(batch, ByteString.EMPTY), put -> put.setLease(7)));
        renewals.renew(7);
      }
    }

    try (Server server = start("--endpoint=" + endpoint);
        Client client = server.client()) {
      RangeRequest count = LIST.toBuilder().setCountOnly(true).build();
      assertThat(client.kv().range(count).getCount()).isEqualTo(40_000);

      await().atMost(Duration.ofMinutes(2)).until(() -> client.kv().range(count).getCount() == 0);
    }
  }

  @Test
  void watchersOnPostgresCatchUpOnLargeValuesWhileTheyAreWritten() {
    try (Server server = start("--endpoint=" + PostgresServer.shared().newDatabase());
        Client client = server.client();
        WatchSession first = client.watch();
        WatchSession second = client.watch();
        WatchSession third = client.watch()) {
      IntStream.range(0, 200)
          .forEach(batch -> client.kv().txn(hundredPuts(batch, ByteString.EMPTY)));
      List<WatchSession> watches = List.of(first, second, third);
      for (WatchSession watch : watches) {
        watch.create(Requests.watch("/large/", "/large0").setPrevKv(true));
        assertThat(watch.response().getCreated()).isTrue();
      }

      String value = "v".repeat(1_500_000);
      IntStream.range(0, 30)
          .forEach(i -> client.kv().put(Requests.put("/large/" + i % 5, value).build()));

      for (WatchSession watch : watches) {
        for (int events = 0; events < 30; ) {
          WatchResponse response = watch.response();
          assertThat(response.getCanceled()).isFalse();
          events += response.getEventsCount();
        }
      }
    }
  }

  @Test
  void kineTableWhoseValuesExceedHeapIsImported() throws SQLException {
    try (Connection kine = DriverManager.getConnection("jdbc:sqlite:" + data.resolve("state.db"));
        Statement statement = kine.createStatement()) {
      statement.execute(
          "CREATE TABLE kine (id INTEGER PRIMARY KEY, name TEXT, created, deleted,"
              + " create_revision, prev_revision, lease, value BLOB, old_value BLOB)");
      for (int id = 2; id < 62; id++) {
        statement.execute(
            "INSERT INTO kine VALUES (%1$d, '/small/%1$d', 1, 0, 0, 0, 0, zeroblob(1000000), NULL)"
                .formatted(id));
      }
    }

    try (Server server = startAsKine();
        Client client = server.client()) {
      var page = client.kv().range(LIST.toBuilder().setLimit(1).build());
      assertThat(page.getCount()).isEqualTo(60);
      assertThat(page.getKvs(0).getValue().size()).isEqualTo(1_000_000);
    }
  }

  @Test
  void backupOnPostgresReadsChangesThatExceedHeap() {
    assertLargeValuesAreArchived(PostgresServer.shared().newDatabase(), 1_200_000);
  }

  @Test
  void backupOnMariaDbReadsChangesThatExceedHeap() {
    assertLargeValuesAreArchived(MariaDbServer.shared().newDatabase(), 480_000);
  }

  /** The response that reveals the pruning also contains the large values. */
  @Test
  void instanceOnMariaDbReloadsAfterMissingLargeValuesAndTheirPruning() {
    String endpoint = MariaDbServer.shared().newDatabase();
    try (Server other = Rowan.over(endpoint);
        Server server = start("--endpoint=" + endpoint);
        Client writer = other.client();
        Client client = server.client()) {
      server.process().suspend();
      var put = Requests.put("k", "v".repeat(480_000)).build();
      IntStream.range(0, 70).forEach(_ -> writer.kv().put(put));
      writer.kv().compact(CompactionRequest.newBuilder().setRevision(4).setPhysical(true).build());
      server.process().resume();

      assertThat(client.kv().range(Requests.get("k").build()).getKvs(0).getVersion()).isEqualTo(70);
      assertThat(server.process().log()).contains("missed pruned revisions");
    }
  }

  /**
   * The interval is so long that one segment gets all changes. The test awaits it, because a busy
   * machine can't upload that much within the time limit of a shutdown.
   */
  private void assertLargeValuesAreArchived(String endpoint, int valueBytes) {
    try (Server server =
            start(
                "--endpoint=" + endpoint,
                "--backup-url=file://" + Server.newDirectory("small-archive"),
                "--backup-interval=30s");
        Client client = server.client()) {
      await().until(() -> server.process().log().contains("began a generation"));
      var put = Requests.put("k", "v".repeat(valueBytes)).build();
      IntStream.range(0, 36_000_000 / valueBytes).forEach(_ -> client.kv().put(put));
      double uploaded = uploadedBytes(server);
      client.kv().put(Requests.put("last", "v").build());
      await().atMost(Duration.ofMinutes(2)).until(() -> uploadedBytes(server) > uploaded);

      assertThat(server.process().terminate()).isZero();
      assertThat(server.process().log())
          .doesNotContain("\"level\":\"error\"", "lacks the last changes");
    }
  }

  private static double uploadedBytes(Server server) {
    return Scrape.of(server.port()).value("rowan_backup_uploaded_bytes_total");
  }

  private static TxnRequest withPuts(TxnRequest txn, Consumer<PutRequest.Builder> change) {
    TxnRequest.Builder changed = txn.toBuilder();
    changed.getSuccessBuilderList().forEach(op -> change.accept(op.getRequestPutBuilder()));
    return changed.build();
  }

  private static void pad(PutRequest.Builder put, int keyBytes) {
    byte[] padding = new byte[Math.max(0, keyBytes - put.getKey().size())];
    put.setKey(put.getKey().concat(ByteString.copyFrom(padding)));
  }

  private static TxnRequest hundredPuts(int batch, ByteString value) {
    var txn = TxnRequest.newBuilder();
    for (int i = 0; i < 100; i++) {
      ByteString key = ByteString.copyFromUtf8("/small/%d-%d".formatted(batch, i));
      txn.addSuccess(
          RequestOp.newBuilder()
              .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(value)));
    }
    return txn.build();
  }
}
