package dev.rowan.it.snapshot;

import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.Etcd;
import dev.rowan.it.Server;
import org.junit.jupiter.api.Test;

/** The one takeover from a real etcd that CI runs. */
@Suite.Ci
final class ShortTakeoverIT {
  @Test
  void aFileTakesOverFromEtcd() {
    try (Server etcd = Etcd.start();
        Server rowan = Embedded.overSqlite(TakeoverIT.follow(etcd))) {
      TakeoverIT.assertTakesOver(etcd, rowan, rowan);
    }
  }
}
