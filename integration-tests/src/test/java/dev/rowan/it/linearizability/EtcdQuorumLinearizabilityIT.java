package dev.rowan.it.linearizability;

import dev.rowan.harness.Suite;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs the linearizability test against a three-member etcd cluster. etcd must pass, which
 * validates the fault injection.
 */
@Suite.Etcd
final class EtcdQuorumLinearizabilityIT extends LinearizabilityContract {
  @Override
  int defaultSeconds() {
    return 10;
  }

  @Override
  boolean eachFault() {
    return true;
  }

  @Override
  Subject start() {
    Quorum quorum = Quorum.ofEtcd(FLAGS);
    List<Fault> faults = new ArrayList<>(ProcessFaults.of(quorum));
    faults.addAll(LinkFaults.of(quorum));
    return quorum.subject(faults);
  }
}
