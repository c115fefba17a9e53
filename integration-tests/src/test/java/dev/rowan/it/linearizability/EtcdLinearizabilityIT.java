package dev.rowan.it.linearizability;

import dev.rowan.harness.Suite;
import dev.rowan.it.Etcd;
import dev.rowan.it.Server;
import java.util.List;

/**
 * Runs the linearizability test against a real etcd server. etcd must pass, which validates the
 * checkers.
 */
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
