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
    return 30;
  }

  /** Injecting every fault takes five minutes, so CI's default run injects only the first few. */
  @Override
  boolean eachFault() {
    return System.getProperty(SECONDS_PROPERTY) != null;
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
