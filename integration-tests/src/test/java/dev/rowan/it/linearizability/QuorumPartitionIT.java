package dev.rowan.it.linearizability;

/**
 * Three quorum members under network partitions: of all members, of one member, or in one
 * direction.
 */
final class QuorumPartitionIT extends LinearizabilityContract {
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
    return quorum.subject(LinkFaults.of(quorum));
  }
}
