package dev.rowan.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Stopwatch;
import com.google.common.util.concurrent.Futures;
import dev.rowan.harness.Ports;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.harness.TcpProxy;
import dev.rowan.harness.TcpProxy.Route;
import dev.rowan.it.Client;
import dev.rowan.it.LeaseSession;
import dev.rowan.it.Members;
import dev.rowan.it.Rowan;
import dev.rowan.it.Scrape;
import dev.rowan.it.Server;
import dev.rowan.it.SteadyLeader;
import dev.rowan.it.StreamSession.Received;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/**
 * Tests that one client's lease renewals are batched into shared round trips, so that a
 * high-latency link doesn't limit the renewal rate.
 */
@Suite.Databases
final class DistantRenewalsIT {
  private static final int LEASES = 500;
  private static final Duration ROUND_TRIP = Duration.ofMillis(40);

  @Test
  void renewalsOnOneStreamAreBatchedOverTcpProxyToPostgres() throws IOException {
    PostgresServer postgres = PostgresServer.shared();
    String near = postgres.newDatabase();
    try (Server granting = Rowan.over(near)) {
      grantAll(granting);
    }

    try (var link = TcpProxy.to(postgres.port(), Route.withRoundTrip(ROUND_TRIP));
        Server server = Rowan.over(near.replace(":" + postgres.port(), ":" + link.port()))) {
      double before = commits(server);
      renewAll(server);
      assertThat(commits(server) - before).isBetween(1.0, LEASES / 5.0);
    }
  }

  @Test
  void renewalsSentToFollowerAreBatchedOverTcpProxyToLeader() throws IOException {
    int firstPeer = Ports.free();
    int secondPeer = Ports.free();
    try (var toFirst = TcpProxy.to(firstPeer, Route.withRoundTrip(ROUND_TRIP));
        var toSecond = TcpProxy.to(secondPeer, Route.withRoundTrip(ROUND_TRIP))) {
      String cluster =
          "a=%s,b=%s".formatted(Members.url(toFirst.port()), Members.url(toSecond.port()));
      try (Server first = member("a", firstPeer, toFirst, cluster);
          Server second = member("b", secondPeer, toSecond, cluster)) {
        first.process().awaitReady();
        second.process().awaitReady();
        grantAll(first);
        Server leader = Server.leader(List.of(first, second));
        Server follower = Server.follower(List.of(first, second));
        double before = commits(leader);
        Stopwatch took = Stopwatch.createStarted();

        renewAll(follower);

        assertThat(took.elapsed())
            .as("one at a time, each renewal would need two round trips")
            .isLessThan(ROUND_TRIP.multipliedBy(LEASES));
        assertThat(commits(leader)).as("the leader renews in memory").isEqualTo(before);
      }
    }
  }

  private static Server member(String name, int peerPort, TcpProxy link, String cluster) {
    return Rowan.member(
        name,
        peerPort,
        cluster,
        SteadyLeader.flags("--initial-advertise-peer-urls=" + Members.url(link.port())));
  }

  private static void grantAll(Server server) {
    try (Client client = server.client()) {
      var leases = LeaseGrpc.newFutureStub(client.lease().getChannel());
      LongStream.rangeClosed(1, LEASES)
          .mapToObj(
              id -> leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(600).build()))
          .toList()
          .forEach(Futures::getUnchecked);
    }
  }

  private static void renewAll(Server called) {
    try (Client client = called.client();
        LeaseSession renewals = client.keepAlive()) {
      LongStream.rangeClosed(1, LEASES).forEach(renewals::renew);

      for (long id = 1; id <= LEASES; id++) {
        var answer = (Received.Response<LeaseKeepAliveResponse>) renewals.next();
        assertThat(answer.message().getID()).isEqualTo(id);
        assertThat(answer.message().getTTL()).isEqualTo(600);
      }
    }
  }

  private static double commits(Server server) {
    return Scrape.of(server.port()).value("etcd_server_proposals_committed_total");
  }
}
