package dev.rowan.it.linearizability;

/** A quorum whose members, including the leader, are replaced one at a time. */
final class QuorumMembersIT extends LinearizabilityContract {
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
    return quorum.subject(MemberFaults.of(quorum));
  }
}
