package dev.rowan.it.upgrade;

import static dev.rowan.it.upgrade.Version.RELEASED;
import static dev.rowan.it.upgrade.Version.TODAY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.dialects.DatabaseLog;
import dev.rowan.dialects.InstanceRow;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.SharedLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.Etcd;
import dev.rowan.it.Members;
import dev.rowan.it.Server;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests instances of the released and the current version on one PostgreSQL database. */
@Suite.Databases
final class InstancesUpgradeIT {
  private final String endpoint = PostgresServer.shared().newDatabase();
  private final Member a = Member.ofDatabase("a", endpoint);
  private final Member b = Member.ofDatabase("b", endpoint);

  @AfterEach
  void stopAll() {
    List.of(a, b).forEach(Member::close);
  }

  @Test
  void mirrorWithABackupIsUpgradedAndTakesOverWithoutLosingWrites() {
    var archive = new Archive();
    try (Server etcd = Etcd.start();
        Writers writers = new Writers(List.of(a, b))) {
      for (Member instance : List.of(a, b)) {
        instance.configure(archive.flags());
        instance.configure(List.of("--follow=" + Members.url(etcd.port())));
        instance.start(RELEASED).awaitReady();
      }
      writers.awaitWritesAt(a, b);

      restart(a, TODAY, writers);
      assertThat(Embedded.output("switch", "--endpoints=" + Members.url(a.port())))
          .contains("Rowan owns the store");
      writers.awaitWritesAt(a, b);
      restart(b, TODAY, writers);
      restart(a, RELEASED, writers);

      writers.stop();
      List.of(a, b).forEach(writers::assertAllAt);
      archive.assertRestores(writers);
    }
  }

  private void restart(Member instance, Version version, Writers writers) {
    instance.stop();
    instance.start(version).awaitReady();
    writers.awaitWritesAt(a, b);
  }

  /** Such a version ignores renewal notices, so it would end leases early. */
  @Test
  void instanceStopsAndRefusesToStartNextToAVersionWithRandomIds() throws LogException {
    a.start(TODAY).awaitReady();

    try (DatabaseLog log = Endpoint.parse(endpoint, Server.newDirectory("old")).open(true)) {
      for (Member instance : List.of(a, b)) {
        InstanceRow old = new InstanceRow(1, 1, "old", List.of());
        var _ = ((SharedLog) log).announce(old);
        if (instance.equals(b)) {
          b.start(TODAY);
        }
        // Like a running instance, the old one keeps its row from expiring.
        await()
            .until(() -> {
              var _ = ((SharedLog) log).announce(old);
              return !instance.process().isAlive();
            });

        assertThat(instance.process().awaitExit()).isEqualTo(1);
        assertThat(instance.process().log()).contains("runs a version of Rowan that is too old");
      }
    }
  }
}
