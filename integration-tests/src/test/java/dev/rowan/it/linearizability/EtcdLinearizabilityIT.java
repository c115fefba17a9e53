package dev.rowan.it.linearizability;

import dev.rowan.harness.Suite;
import dev.rowan.it.Etcd;
import dev.rowan.it.Server;
import java.util.List;

/** A real etcd must pass. That validates the checkers. */
@Suite.Etcd
final class EtcdLinearizabilityIT extends LinearizabilityContract {
  @Override
  int defaultSeconds() {
    return 5;
  }

  @Override
  Subject start() {
    Server server = Etcd.start(FLAGS);
    Instance instance = new Instance(0, server);
    return new Subject(
        List.of(instance), List.of(instance.killFault(), instance.suspendFault()), server::close);
  }
}
