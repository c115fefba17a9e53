package dev.rowan.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.LeaseSession;
import dev.rowan.it.Rowan;
import dev.rowan.it.Scrape;
import dev.rowan.it.Server;
import dev.rowan.it.SlowLink;
import dev.rowan.it.StreamSession.Received;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** One client's renewals share their commits, so a distant database doesn't limit their number. */
@Suite.Databases
final class DistantRenewalsIT {
  private static final int LEASES = 500;

  @Test
  void renewalsOfOneStreamShareCommitsOverADistantPostgres() throws IOException {
    PostgresServer postgres = PostgresServer.shared();
    String near = postgres.newDatabase();
    try (Server granting = Rowan.over(near);
        Client client = granting.client()) {
      for (long id = 1; id <= LEASES; id++) {
        var _ =
            client.lease().leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(600).build());
      }
    }
    try (var link = new SlowLink(postgres.port(), Duration.ofMillis(40));
        Server server = Rowan.over(near.replace(":" + postgres.port(), ":" + link.port()));
        Client client = server.client();
        LeaseSession renewals = client.keepAlive()) {
      double before = commits(server);

      LongStream.rangeClosed(1, LEASES).forEach(renewals::renew);

      for (long id = 1; id <= LEASES; id++) {
        var answer = (Received.Response<LeaseKeepAliveResponse>) renewals.next();
        assertThat(answer.message().getID()).isEqualTo(id);
        assertThat(answer.message().getTTL()).isEqualTo(600);
      }
      assertThat(commits(server) - before).isLessThan(LEASES / 5.0);
    }
  }

  private static double commits(Server server) {
    return Scrape.of(server.port()).value("etcd_server_proposals_committed_total");
  }
}
