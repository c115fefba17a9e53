package dev.rowan.it.faults;

import static dev.rowan.it.ManyKeys.FLAG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.harness.GaleraCluster;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.MysqlGroup;
import dev.rowan.harness.MysqlServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.ManyKeys;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseLeasesRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests deletions that exceed a database's limit on the size of a transaction. */
@Suite.Limits
@Timeout(300)
final class TransactionLimitIT {
  /** Allows the deletion of 5,000 keys, but not of 20,000. */
  private static final int LIMIT_BYTES = 2 << 20;

  private static final int KEYS = 40_000;
  private static final ByteString FIRST = ByteString.copyFromUtf8("/k/");
  private static final ByteString END = ByteString.copyFromUtf8("/k0");
  private static final DeleteRangeRequest ALL =
      DeleteRangeRequest.newBuilder().setKey(FIRST).setRangeEnd(END).build();

  private static MariaDbServer limitedMariaDb() {
    return MariaDbServer.start(
        "--log-bin=binlog", "--binlog-format=ROW", "--max-binlog-cache-size=" + LIMIT_BYTES);
  }

  /** Attaches the keys to leases in equal parts, and renews the leases until all are written. */
  private static void fill(Client client, int leases, long ttlSeconds) {
    for (int id = 1; id <= leases; id++) {
      var grant = LeaseGrantRequest.newBuilder().setID(id).setTTL(ttlSeconds);
      var _ = client.lease().leaseGrant(grant.build());
    }
    ManyKeys.put(
        client,
        KEYS,
        i ->
            PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("/k/%097d".formatted(i)))
                .setLease(1 + i % leases));
  }

  private static RangeResponse count(Client client) {
    var all = RangeRequest.newBuilder().setKey(FIRST).setRangeEnd(END).setCountOnly(true);
    return client.kv().range(all.build());
  }

  private static void awaitExpiry(Client client) {
    var all = LeaseLeasesRequest.getDefaultInstance();
    await()
        .atMost(Duration.ofMinutes(2))
        .ignoreExceptions()
        .until(() -> client.lease().leaseLeases(all).getLeasesCount() == 0);
    assertThat(count(client).getCount()).isZero();
  }

  private static void assertDeletionIsRefused(MariaDbServer database, String variable) {
    try (Server server = Rowan.over(database.newDatabase(), FLAG);
        Client client = server.client()) {
      fill(client, 1, 3600);

      assertThatThrownBy(() -> client.kv().deleteRange(ALL))
          .hasMessageContaining("the database refuses what the request contains");

      assertThat(count(client).getCount()).isEqualTo(KEYS);
      assertThat(server.process().log()).contains(variable);
    }
  }

  @Test
  void deletionAboveTheLimitIsRefused() {
    try (MariaDbServer database = limitedMariaDb()) {
      assertDeletionIsRefused(database, "max_binlog_cache_size");
    }
  }

  @Test
  void mirrorRelaysRequestsUntilTheLimitIsRaisedAboveItsSourcesDeletion() {
    try (MariaDbServer database = limitedMariaDb();
        Server source = Rowan.overSqlite(FLAG);
        Server mirror =
            Rowan.over(database.newDatabase(), FLAG, "--follow=http://127.0.0.1:" + source.port());
        Client direct = source.client();
        Client client = mirror.client()) {
      fill(client, 1, 3600);

      var _ = direct.kv().deleteRange(ALL);

      await().until(() -> mirror.process().log().contains("copying the source again failed"));
      assertThat(mirror.process().log()).contains("max_binlog_cache_size");
      assertThat(count(client).getCount()).isZero();
      var _ = client.kv().put(PutRequest.newBuilder().setKey(FIRST).build());

      database.execute("SET GLOBAL max_binlog_cache_size = " + 64 * LIMIT_BYTES);

      await().until(() -> mirror.process().log().contains("the mirror has caught up"));
      assertThat(count(client).getCount()).isOne();
    }
  }

  /** The limit keeps the copy from finishing before the database stops. */
  @Test
  void mirrorDownloadsNoSnapshotsWhileItsDatabaseIsDown() {
    String download = "\"copying the source again\"";
    String failure = "\"task\":\"events\"";
    try (MariaDbServer database = limitedMariaDb();
        Server source = Rowan.overSqlite(FLAG);
        Server mirror =
            Rowan.over(database.newDatabase(), FLAG, "--follow=http://127.0.0.1:" + source.port());
        Client direct = source.client();
        Client client = mirror.client()) {
      fill(client, 1, 3600);
      var _ = direct.kv().deleteRange(ALL);
      await().until(() -> logged(mirror, download) > 0);

      database.kill();

      // An attempt that was already running may still download a snapshot before it fails.
      long earlier = logged(mirror, failure);
      await().until(() -> logged(mirror, failure) > earlier);
      long downloads = logged(mirror, download);
      await().until(() -> logged(mirror, failure) > earlier + 1);
      assertThat(logged(mirror, download)).isEqualTo(downloads);

      database.startAgain();
      database.execute("SET GLOBAL max_binlog_cache_size = " + 64 * LIMIT_BYTES);

      await().until(() -> logged(mirror, "the mirror has caught up") > 0);
      assertThat(count(client).getCount()).isZero();
    }
  }

  private static long logged(Server server, String text) {
    return server.process().log().lines().filter(line -> line.contains(text)).count();
  }

  @Test
  void leaseAboveTheLimitExpiresInParts() {
    try (MariaDbServer database = limitedMariaDb();
        Server server = Rowan.over(database.newDatabase(), FLAG);
        Client client = server.client()) {
      fill(client, 1, 5);

      awaitExpiry(client);
    }
  }

  @Test
  void leasesThatExceedTheLimitOnlyTogetherExpireInOneRevisionEach() {
    try (MariaDbServer database = limitedMariaDb();
        Server server = Rowan.over(database.newDatabase(), FLAG);
        Client client = server.client()) {
      fill(client, 20, 5);
      long revision = count(client).getHeader().getRevision();

      awaitExpiry(client);

      assertThat(count(client).getHeader().getRevision()).isEqualTo(revision + 20);
    }
  }

  @ParameterizedTest
  @CsvSource({"wsrep_max_ws_rows, 10000", "wsrep_max_ws_size, " + LIMIT_BYTES})
  void deletionAboveGalerasLimitIsRefused(String variable, int limit) throws IOException {
    try (GaleraCluster cluster = GaleraCluster.start()) {
      MariaDbServer member = cluster.members().getFirst();
      member.execute("SET GLOBAL " + variable + " = " + limit);

      assertDeletionIsRefused(member, variable);
    }
  }

  /** Group Replication's error neither names the limit nor proves that nothing was committed. */
  @Test
  void leaseAboveGroupReplicationsLimitExpiresWhileAnotherInstanceWrites() {
    try (MysqlGroup group = MysqlGroup.singlePrimary()) {
      MysqlServer primary = group.members().getFirst();
      primary.execute("SET GLOBAL group_replication_transaction_size_limit = " + LIMIT_BYTES);
      String endpoint = primary.newDatabase();
      try (Server leader = Rowan.over(endpoint, FLAG);
          Server other = Rowan.over(endpoint, FLAG);
          Client client = leader.client();
          Client writer = other.client()) {
        fill(client, 1, 10);
        var put = PutRequest.newBuilder().setKey(END).build();

        await()
            .atMost(Duration.ofMinutes(2))
            .ignoreExceptions()
            .until(() -> writer.kv().put(put).hasHeader() && count(writer).getCount() == 0);

        awaitExpiry(client);
      }
    }
  }
}
