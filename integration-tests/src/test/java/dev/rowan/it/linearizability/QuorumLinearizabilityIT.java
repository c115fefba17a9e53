package dev.rowan.it.linearizability;

/** Three quorum members whose processes are killed and suspended. */
final class QuorumLinearizabilityIT extends LinearizabilityContract {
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
    Quorum quorum = Quorum.ofRowan(FLAGS);
    return quorum.subject(ProcessFaults.of(quorum));
  }
}
