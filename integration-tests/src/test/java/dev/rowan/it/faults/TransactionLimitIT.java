package dev.rowan.it.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.MysqlGroup;
import dev.rowan.harness.MysqlServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.LeaseSession;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseLeasesRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests deletions that exceed a database's limit on the size of a transaction. */
@Suite.Databases
@Timeout(300)
final class TransactionLimitIT {
  /** Allows the deletion of 5,000 keys, but not of 20,000. */
  private static final int LIMIT_BYTES = 2 << 20;

  private static final int KEYS = 40_000;
  private static final int TXN_PUTS = 2_000;
  private static final String FLAG = "--max-txn-ops=" + TXN_PUTS;
  private static final ByteString FIRST = ByteString.copyFromUtf8("/k/");
  private static final ByteString END = ByteString.copyFromUtf8("/k0");

  private static MariaDbServer limitedMariaDb() {
    return MariaDbServer.start(
        "--log-bin=binlog", "--binlog-format=ROW", "--max-binlog-cache-size=" + LIMIT_BYTES);
  }

  /** Attaches the keys to leases in equal parts, and renews the leases until all are written. */
  private static void fill(Client client, int leases, long ttlSeconds) {
    try (LeaseSession renewals = client.keepAlive()) {
      for (int id = 1; id <= leases; id++) {
        var grant = LeaseGrantRequest.newBuilder().setID(id).setTTL(ttlSeconds);
        var _ = client.lease().leaseGrant(grant.build());
      }
      for (int first = 0; first < KEYS; first += TXN_PUTS) {
        var txn = TxnRequest.newBuilder();
        for (int i = first; i < first + TXN_PUTS; i++) {
          ByteString key = ByteString.copyFromUtf8("/k/%097d".formatted(i));
          var put = PutRequest.newBuilder().setKey(key).setLease(1 + i % leases);
          txn.addSuccess(RequestOp.newBuilder().setRequestPut(put));
        }
        var _ = client.kv().txn(txn.build());
        for (int id = 1; id <= leases; id++) {
          renewals.renew(id);
          var _ = renewals.next();
        }
      }
    }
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

  @Test
  void deletionAboveTheLimitIsRefused() {
    try (MariaDbServer database = limitedMariaDb();
        Server server = Rowan.over(database.newDatabase(), FLAG);
        Client client = server.client()) {
      fill(client, 1, 3600);
      var all = DeleteRangeRequest.newBuilder().setKey(FIRST).setRangeEnd(END).build();

      assertThatThrownBy(() -> client.kv().deleteRange(all))
          .hasMessageContaining("the database refuses what the request contains");

      assertThat(count(client).getCount()).isEqualTo(KEYS);
      assertThat(server.process().log()).contains("max_binlog_cache_size");
    }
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
