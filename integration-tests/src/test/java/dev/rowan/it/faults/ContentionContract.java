package dev.rowan.it.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.harness.DatabaseServer;
import dev.rowan.harness.TcpProxy;
import dev.rowan.harness.TcpProxy.Route;
import dev.rowan.it.Client;
import dev.rowan.it.Rowan;
import dev.rowan.it.Scrape;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;

/** Tests an instance that competes for its tables with another instance or another program. */
abstract class ContentionContract {
  private static final int ROUNDS = 5;

  /** The latency between the distant instance and the database. */
  private static final Duration ROUND_TRIP = Duration.ofMillis(100);

  abstract DatabaseServer database();

  abstract Connection connect(String endpoint) throws SQLException;

  /** Returns SQL that blocks writes to the log table until the session is closed. */
  abstract String lockLogTable();

  @Test
  void distantInstanceWritesWhileNearbyInstanceIsBusy() throws IOException {
    whileNearbyInstanceIsBusy((nearby, distant) -> {
      long revision = distant.kv().put(Requests.put("k", "v").build()).getHeader().getRevision();

      assertThat(nearby.kv().range(Requests.get("k").build()).getKvs(0).getModRevision())
          .isEqualTo(revision);
    });
  }

  /** The transaction appends nothing, but it must still see the other instance's latest write. */
  @Test
  void distantInstanceReportsFailedComparisonWhileNearbyInstanceIsBusy() throws IOException {
    TxnRequest create =
        Requests.then(Requests.op(Requests.put("k", "w")))
            .addCompare(Requests.missing("k"))
            .addFailure(Requests.op(Requests.get("k")))
            .build();
    whileNearbyInstanceIsBusy((nearby, distant) -> {
      long revision = nearby.kv().put(Requests.put("k", "v").build()).getHeader().getRevision();

      assertThat(
              distant
                  .kv()
                  .txn(create)
                  .getResponses(0)
                  .getResponseRange()
                  .getKvs(0)
                  .getModRevision())
          .isEqualTo(revision);
    });
  }

  /** With only a few dozen rows per round trip, both reads would time out. */
  @Test
  void distantInstanceListsManyKeysAndCatchesUpWithTheirDeletion() throws IOException {
    int keys = 30_000;
    String endpoint = database().newDatabase();
    int port = database().port();
    try (Server nearby = Rowan.over(endpoint);
        Client toNearby = nearby.client();
        var link = TcpProxy.to(port, Route.withRoundTrip(ROUND_TRIP))) {
      for (int first = 0; first < keys; first += 100) {
        TxnRequest.Builder puts = TxnRequest.newBuilder();
        for (int i = first; i < first + 100; i++) {
          puts.addSuccess(Requests.op(Requests.put("a" + i, "v")));
        }
        toNearby.kv().txn(puts.build());
      }
      try (Server distant = Rowan.over(endpoint.replace(":" + port, ":" + link.port()));
          Client toDistant = distant.client()) {
        RangeRequest list = Requests.get("a").setRangeEnd(ByteString.copyFromUtf8("b")).build();
        assertThat(toDistant.kv().range(list).getKvsCount()).isEqualTo(keys);

        toNearby.kv().deleteRange(Requests.delete("a", "b").build());

        assertThat(toDistant.kv().range(list).getKvsCount()).isZero();
      }
    }
  }

  private void whileNearbyInstanceIsBusy(BiConsumer<Client, Client> round) throws IOException {
    String endpoint = database().newDatabase();
    int port = database().port();
    try (Server nearby = Rowan.over(endpoint);
        var link = TcpProxy.to(port, Route.withRoundTrip(ROUND_TRIP));
        Server distant = Rowan.over(endpoint.replace(":" + port, ":" + link.port()));
        Client toNearby = nearby.client();
        Client toDistant = distant.client();
        var load = new SteadyWriter(toNearby)) {
      for (int i = 0; i < ROUNDS; i++) {
        load.awaitWrites();
        round.accept(toNearby, toDistant);
      }
    }
  }

  /** Sends one small put after another. Closing it fails the test if any put has failed. */
  private static final class SteadyWriter implements AutoCloseable {
    private final AtomicInteger writes = new AtomicInteger();
    private final CompletableFuture<Void> done;
    private volatile boolean closed;

    SteadyWriter(Client client) {
      done = CompletableFuture.runAsync(() -> write(client), Thread.ofPlatform()::start);
    }

    private void write(Client client) {
      while (!closed) {
        client.kv().put(Requests.put("load", "v").build());
        writes.incrementAndGet();
      }
    }

    void awaitWrites() {
      int enough = writes.get() + 1000;
      await().until(() -> writes.get() >= enough || done.isDone());
    }

    @Override
    public void close() {
      closed = true;
      done.join();
    }
  }

  /** Heartbeats still commit, and no client writes after the first put has failed. */
  @Test
  void instanceIsNotReadyWhileLogTableIsLocked() throws SQLException {
    String endpoint = database().newDatabase();
    try (Server server = Rowan.over(endpoint);
        Client client = server.client()) {
      client.kv().put(Requests.put("k", "v").build());
      try (Connection other = connect(endpoint);
          Statement lock = other.createStatement()) {
        lock.execute(lockLogTable());

        assertThatThrownBy(() -> client.kv().put(Requests.put("k", "w").build()))
            .hasMessageContaining("request timed out");

        await().until(() -> !isReady(server));
        double failures = failures(server);
        await().failFast(() -> isReady(server)).until(() -> failures(server) >= failures + 3);
      }
      await().until(() -> isReady(server));
    }
  }

  /** A lease doesn't need the log table, but its success would end the outage prematurely. */
  @Test
  void leaseGrantFailsWhileLogTableIsLocked() throws SQLException {
    String endpoint = database().newDatabase();
    LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setTTL(60).build();
    try (Server server = Rowan.over(endpoint);
        Client client = server.client();
        Connection other = connect(endpoint);
        Statement lock = other.createStatement()) {
      client.lease().leaseGrant(grant);
      lock.execute(lockLogTable());

      assertThatThrownBy(() -> client.lease().leaseGrant(grant))
          .hasMessageContaining("request timed out");
      await().until(() -> !isReady(server));
    }
  }

  private static boolean isReady(Server server) {
    return Scrape.fetch(server.port(), "/readyz").equals("ok\n");
  }

  private static double failures(Server server) {
    return Scrape.of(server.port()).value("rowan_commit_failures_total");
  }
}
