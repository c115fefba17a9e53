package dev.rowan.it.linearizability;

import dev.rowan.harness.Suite;
import java.util.List;
import java.util.stream.Stream;

/**
 * Runs the linearizability test against a three-member quorum whose members are killed, suspended,
 * partitioned and replaced.
 */
@Suite.Ci
@Suite.Seeds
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
    return quorum.subject(
        Stream.of(ProcessFaults.of(quorum), LinkFaults.of(quorum), MemberFaults.of(quorum))
            .flatMap(List::stream)
            .toList());
  }
}
