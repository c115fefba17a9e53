package dev.rowan.it.clients;

import dev.rowan.harness.Suite;
import dev.rowan.it.Etcd;
import dev.rowan.it.Server;

/** Runs the TLS contract against etcd, to confirm that its expectations are correct. */
@Suite.Etcd
final class EtcdTlsIT extends TlsContract {
  @Override
  Server start(String... flags) {
    return Etcd.start(flags);
  }
}
