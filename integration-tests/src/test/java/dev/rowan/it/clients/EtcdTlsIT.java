package dev.rowan.it.clients;

import dev.rowan.harness.Suite;
import dev.rowan.it.Etcd;
import dev.rowan.it.Server;

/** Proves what the suite expects. */
@Suite.Etcd
final class EtcdTlsIT extends TlsContract {
  @Override
  Server start(String... flags) {
    return Etcd.start(flags);
  }
}
