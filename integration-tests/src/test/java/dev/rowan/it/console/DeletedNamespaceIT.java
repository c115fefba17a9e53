package dev.rowan.it.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Ports;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.rowanpb.HistoryChangesRequest;
import dev.rowan.proto.rowanpb.HistoryGrpc;
import dev.rowan.proto.rowanpb.HistoryManifestsRequest;
import dev.rowan.proto.rowanpb.HistoryRow;
import dev.rowan.proto.rowanpb.KeyFilter;
import dev.rowan.proto.rowanpb.Moment;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests that the manifests of a deleted namespace can still be read from the history after a
 * compaction.
 */
@Suite.Ci
class DeletedNamespaceIT {
  private static final String HISTORY_RETENTION_FLAG = "--history-retention=1h";
  private static final ByteString ALL = ByteString.copyFrom(new byte[] {0});
  private static final KeyFilter SHOP = KeyFilter.newBuilder().setNamespace("shop").build();

  @Test
  void deletedNamespaceIsRecoverableOnSqlite() {
    assertRecoverable(Rowan.newFile());
  }

  @Test
  void deletedNamespaceIsRecoverableOnPostgres() {
    assertRecoverable(PostgresServer.shared().newDatabase());
  }

  @Test
  void deletedNamespaceIsRecoverableOnMariaDb() {
    assertRecoverable(MariaDbServer.shared().newDatabase());
  }

  @Test
  void deletedNamespaceIsRecoverableOnSingleMemberQuorum() {
    String peer = "http://127.0.0.1:" + Ports.free();
    assertRecoverable(
        Rowan.newFile(),
        "--initial-cluster=default=" + peer,
        "--initial-advertise-peer-urls=" + peer,
        "--listen-peer-urls=" + peer);
  }

  @Test
  void deletedNamespaceIsRecoverableFromEachOfThreeMembers() {
    List<Server> members = Embedded.quorum(3, HISTORY_RETENTION_FLAG);
    try (Client client = members.getFirst().client()) {
      long before = deleteShopAndCompact(client);

      members.forEach(member -> assertHistoryContainsShop(member, before));
    } finally {
      members.forEach(Server::close);
    }
  }

  /**
   * Asserts that a deleted namespace can be recovered after a restart. Also copies the store as it
   * was before the deletion, and asserts that the copy contains the namespace's Deployment.
   */
  private static void assertRecoverable(String endpoint, String... flags) {
    String[] all =
        Stream.concat(Stream.of(HISTORY_RETENTION_FLAG), Stream.of(flags)).toArray(String[]::new);
    long before;
    try (Server server = Embedded.over(endpoint, all);
        Client client = server.client()) {
      before = deleteShopAndCompact(client);
    }
    try (Server server = Embedded.over(endpoint, all)) {
      assertHistoryContainsShop(server, before);
    }
    String copy = Rowan.newFile();
    Embedded.output("copy", endpoint, copy, "--at=" + before);
    assertThat(Embedded.output("show", SampleObjects.WEB, "--endpoint=" + copy))
        .contains("replicas: 3");
  }

  /**
   * Creates a namespace, deletes it and compacts the store. Returns the last revision before any of
   * the namespace's objects were deleted.
   */
  private static long deleteShopAndCompact(Client client) {
    SampleObjects shop = new SampleObjects(client);
    shop.fill();
    long before = shop.put("/other", "");
    List.of(
            SampleObjects.WEB,
            SampleObjects.TOKEN,
            "/registry/configmaps/shop/settings",
            "/registry/namespaces/shop")
        .forEach(shop::delete);
    long newest = shop.put("/other", "");
    var _ =
        client
            .kv()
            .compact(CompactionRequest.newBuilder().setRevision(newest).setPhysical(true).build());
    return before;
  }

  private static void assertHistoryContainsShop(Server server, long before) {
    try (Client client = server.client()) {
      assertThat(manifests(client, before))
          .containsSubsequence("kind: Namespace", "kind: ConfigMap", "kind: Secret", "replicas: 3")
          .doesNotContain("name: other", "b3BlbiBzZXNhbWU=");
      assertThat(changes(client))
          .hasSize(10)
          .allSatisfy(change -> assertThat(change.getTimeMs()).isPositive());
    }
  }

  private static String manifests(Client client, long since) {
    HistoryManifestsRequest request =
        HistoryManifestsRequest.newBuilder()
            .setKey(ALL)
            .setRangeEnd(ALL)
            .setFilter(SHOP)
            .setDeletedSince(Moment.newBuilder().setRevision(since))
            .build();
    List<String> parts = new ArrayList<>();
    HistoryGrpc.newBlockingStub(client.channel())
        .withDeadlineAfter(Client.CALL_TIMEOUT)
        .manifests(request)
        .forEachRemaining(part -> parts.add(part.getYaml()));
    return String.join("", parts);
  }

  private static List<HistoryRow> changes(Client client) {
    HistoryChangesRequest request =
        HistoryChangesRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).setFilter(SHOP).build();
    return HistoryGrpc.newBlockingStub(client.channel())
        .withDeadlineAfter(Client.CALL_TIMEOUT)
        .changes(request)
        .getRowsList();
  }
}
