package dev.rowan.it.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.DatabaseServer;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.LeaseSession;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.StreamSession.Received;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.rowan.proto.etcdserverpb.StatusRequest;
import dev.rowan.proto.etcdserverpb.StatusResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/**
 * Tests database failures under load while Rowan keeps running. Rowan must return errors within the
 * request timeout, and must recover automatically.
 */
abstract class DatabaseFaultsContract {
  private static final int ROUNDS = Integer.getInteger("rowan.crash.database.rounds", 2);

  /** etcd's request timeout of 7 s, plus some slack for a busy machine. */
  private static final Duration REQUEST_MAX = Duration.ofSeconds(10);

  /** A TTL that is long enough for the lease to be renewed after all instances have reconnected. */
  private static final LeaseGrantRequest TTL = LeaseGrantRequest.newBuilder().setTTL(9).build();

  /**
   * The request for a lease that serves as a timer: the test ends the database outage when this
   * lease expires. A separate, healthy store grants it, and its TTL is longer than {@link #TTL}.
   */
  private static final LeaseGrantRequest WITNESS_TTL =
      LeaseGrantRequest.newBuilder().setTTL(11).build();

  private static final int WRITES_MAX = 500;
  private static final int CUTS = 30;

  /** Starts a durable database server. */
  abstract DatabaseServer startDatabase();

  @Test
  void serverRecoversFromDatabaseCrashWithoutLosingWrites() {
    try (DatabaseServer database = startDatabase();
        AuditedServer audited = AuditedServer.open(Rowan.over(database.newDatabase()))) {
      for (int round = 0; round < ROUNDS; round++) {
        try (StallDetector stalls = new StallDetector()) {
          List<Write> writes = loadThroughOutage(audited, database::kill, database::startAgain);
          assertFailuresAreWithinTimeout(writes, stalls);
          audited.check(writes);
        }
      }
      audited.checkFullReplay();
    }
  }

  @Test
  void cuttingDatabaseConnectionsUnderLoadLosesNoWrites() {
    try (DatabaseServer database = startDatabase();
        AuditedServer audited = AuditedServer.open(Rowan.over(database.newDatabase()));
        StallDetector stalls = new StallDetector()) {
      List<Write> writes;
      try (Load load = Load.throughFailures(audited.server(), audited.random())) {
        for (int cut = 0; cut < CUTS; cut++) {
          load.awaitAcknowledged(audited.random().nextInt(1, 50));
          database.cutConnections();
        }
        load.awaitEachAcknowledged();
        writes = load.stop();
      }
      assertFailuresAreWithinTimeout(writes, stalls);
      audited.check(writes);
      audited.checkFullReplay();
    }
  }

  @Test
  void requestsTimeOutWithoutDataLossWhileDatabaseHangs() {
    try (DatabaseServer database = startDatabase();
        AuditedServer audited = AuditedServer.open(Rowan.over(database.newDatabase()));
        StallDetector stalls = new StallDetector()) {
      List<Write> writes = loadThroughOutage(audited, database::hang, database::resume);
      assertFailuresAreWithinTimeout(writes, stalls);
      audited.check(writes);
      audited.checkFullReplay();
    }
  }

  /**
   * A request that can't get a database connection fails within the timeout, and requests succeed
   * again after the outage. Clients can't renew leases during the outage, so the leases must
   * survive it, even if the leader was idle (L-8).
   */
  @Test
  void writesAndLeasesSurviveRefusedDatabaseConnections() {
    try (DatabaseServer database = startDatabase()) {
      String endpoint = database.newDatabase();
      try (Server leader = Rowan.over(endpoint);
          AuditedServer audited = AuditedServer.open(Rowan.over(endpoint));
          Client client = audited.server().client();
          Server healthy = Embedded.overSqlite();
          Client witness = healthy.client();
          StallDetector stalls = new StallDetector()) {
        AtomicLong lease = new AtomicLong();
        AtomicLong witnessLease = new AtomicLong();
        List<Write> writes =
            loadThroughOutage(
                audited,
                () -> {
                  lease.set(client.lease().leaseGrant(TTL).getID());
                  awaitLeaseVisible(leader, lease.get());
                  witnessLease.set(witness.lease().leaseGrant(WITNESS_TTL).getID());
                  database.refuseConnections();
                },
                () -> {
                  await().until(() -> timeToLive(witness, witnessLease.get()) < 0);
                  database.acceptConnections();
                  await()
                      .atMost(REQUEST_MAX.multipliedBy(2))
                      .until(() -> tryRenew(client, lease.get()));
                });
        assertFailuresAreWithinTimeout(writes, stalls);
        audited.check(writes);
        audited.checkFullReplay();
        assertThat(leader.process().isAlive()).isTrue();
      }
    }
  }

  private static void awaitLeaseVisible(Server server, long lease) {
    try (Client client = server.client()) {
      await().atMost(REQUEST_MAX).until(() -> timeToLive(client, lease) > 0);
    }
  }

  /**
   * Tries to renew a lease, and returns whether the server responded. Fails the test if the lease
   * has expired.
   */
  private static boolean tryRenew(Client client, long lease) {
    try (LeaseSession session = client.keepAlive()) {
      session.renew(lease);
      if (session.next()
          instanceof Received.Response<LeaseKeepAliveResponse>(LeaseKeepAliveResponse response)) {
        assertThat(response.getTTL()).as("the lease's TTL").isPositive();
        return true;
      }
      return false;
    }
  }

  private static long timeToLive(Client client, long lease) {
    return client
        .lease()
        .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(lease).build())
        .getTTL();
  }

  @Test
  void readTimesOutWhileDatabaseHangs() {
    try (DatabaseServer database = startDatabase();
        Server server = Rowan.over(database.newDatabase());
        Client client = server.client();
        StallDetector stalls = new StallDetector()) {
      client.kv().put(Requests.put("k", "v").build());
      server.killAndStartAgain();
      database.hang();
      long startNanos = System.nanoTime();
      assertThatThrownBy(() -> client.kv().range(Requests.get("k").setSerializable(true).build()))
          .hasMessage("UNAVAILABLE: etcdserver: request timed out");
      Duration took = Duration.ofNanos(System.nanoTime() - startNanos);
      database.resume();

      assertThat(took).isLessThan(REQUEST_MAX.plus(stalls.longest()));
      assertThat(client.kv().range(Requests.get("k").build()).getKvs(0).getValue().toStringUtf8())
          .isEqualTo("v");
    }
  }

  /** CFG-4: shutdown does not wait for the database. */
  @Test
  void sigtermStopsServerPromptlyWhileDatabaseHangs() {
    try (DatabaseServer database = startDatabase();
        Server server = Rowan.over(database.newDatabase());
        Client client = server.client();
        StallDetector stalls = new StallDetector()) {
      client.kv().put(Requests.put("k", "v").build());
      database.hang();
      Future<?> write = KVGrpc.newFutureStub(client.channel()).put(Requests.put("k", "w").build());
      long startNanos = System.nanoTime();
      int status = server.process().terminate();
      Duration took = Duration.ofNanos(System.nanoTime() - startNanos);
      database.resume();

      assertThat(status).isZero();
      assertThat(took).isLessThan(SignalsContract.STOP_MAX.plus(stalls.longest()));
      assertThatThrownBy(write::get)
          .hasMessageContaining("UNAVAILABLE: etcdserver: request timed out");
    }
  }

  /**
   * Keeps writing during a database outage and afterwards, until every writer has succeeded again.
   */
  private static List<Write> loadThroughOutage(
      AuditedServer audited, Runnable beginOutage, Runnable endOutage) {
    try (Load load = Load.throughFailures(audited.server(), audited.random())) {
      load.awaitAcknowledged(audited.random().nextInt(1, WRITES_MAX));
      beginOutage.run();
      load.awaitEachFailed();
      assertSerializableReadsWork(audited);
      assertStatusWorks(audited);
      endOutage.run();
      load.awaitEachAcknowledged();
      return load.stop();
    }
  }

  private static void assertSerializableReadsWork(AuditedServer audited) {
    try (Client client = audited.server().client()) {
      assertThat(client.kv().range(Requests.all().setSerializable(true).build()).getKvsCount())
          .isPositive();
    }
  }

  /** Asserts that the Status call still works, and reports the last known database size. */
  private static void assertStatusWorks(AuditedServer audited) {
    try (Client client = audited.server().client()) {
      StatusResponse status = client.maintenance().status(StatusRequest.getDefaultInstance());
      assertThat(status.getDbSizeInUse()).isPositive().isLessThanOrEqualTo(status.getDbSize());
    }
  }

  private static void assertFailuresAreWithinTimeout(List<Write> writes, StallDetector stalls) {
    assertThat(writes)
        .map(Write::outcome)
        .filteredOn(Write.Unknown.class::isInstance)
        .map(Write.Unknown.class::cast)
        .allSatisfy(unknown -> {
          assertThat(unknown.status()).startsWith("UNAVAILABLE etcdserver: ");
          assertThat(unknown.after()).isLessThan(REQUEST_MAX.plus(stalls.longest()));
        });
  }
}
