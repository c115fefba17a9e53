package dev.rowan.it.snapshot;

import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.Etcd;
import dev.rowan.it.Server;
import org.junit.jupiter.api.Test;

/** Tests a takeover from a real etcd server. This is the only takeover test in the CI suite. */
@Suite.Ci
final class ShortTakeoverIT {
  @Test
  void sqliteMirrorTakesOverFromEtcd() {
    try (Server etcd = Etcd.start();
        Server rowan = Embedded.overSqlite(TakeoverIT.follow(etcd))) {
      TakeoverIT.assertTakesOver(etcd, rowan, rowan);
    }
  }
}
