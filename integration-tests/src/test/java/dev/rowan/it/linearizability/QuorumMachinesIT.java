package dev.rowan.it.linearizability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.MemberListRequest;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Runs the linearizability test against a three-member quorum with clock jumps and slow disks. */
@Suite.Quorum
final class QuorumMachinesIT extends LinearizabilityContract {
  private static final Duration SLOW = Duration.ofSeconds(1);

  /**
   * A disk delay that is long enough to make the leader resend an entry, which it does after two
   * election timeouts.
   */
  private static final Duration VERY_SLOW = Duration.ofSeconds(4);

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
    MachineFaults faults = new MachineFaults(FLAGS);
    return faults.quorum().subject(faults.list());
  }

  /** With two of the three disks slowed down, every majority includes a slow disk. */
  @Test
  void writeIsAcknowledgedOnlyAfterMajorityHasSyncedIt() {
    // The election timeout is raised because, with slow disks on a busy machine, an election would
    // outlast the request.
    MachineFaults machines = new MachineFaults("--election-timeout=4000");
    try (Quorum quorum = machines.quorum();
        Client client = quorum.instance(quorum.follower()).client()) {
      awaitPublished(client);
      for (int fast = 0; fast < quorum.instances().size(); fast++) {
        machines.slowDown(SLOW, quorum.others(fast));
        long startNanos = System.nanoTime();
        var _ = client.kv().put(Requests.put("a", "b").build());

        assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).isGreaterThan(SLOW);
        machines.slowDown(Duration.ZERO, quorum.instances());
      }
    }
  }

  /** At the time the leader resends the entry, the followers have it only in memory. */
  @Test
  void resentEntryIsAcknowledgedOnlyAfterMajorityHasSyncedIt() {
    MachineFaults machines = new MachineFaults();
    try (Quorum quorum = machines.quorum();
        Client client = quorum.instance(quorum.leader()).client()) {
      awaitPublished(client);
      machines.slowDown(VERY_SLOW, quorum.others(quorum.leader()));
      long startNanos = System.nanoTime();
      var _ = client.kv().put(Requests.put("a", "b").build());

      assertThat(Duration.ofNanos(System.nanoTime() - startNanos))
          .isGreaterThanOrEqualTo(VERY_SLOW);
    }
  }

  /**
   * Waits until every member has published its client URLs. Each member does so in a separate log
   * entry, whose fsync would otherwise delay the test's put.
   */
  private static void awaitPublished(Client client) {
    await()
        .until(() ->
            client
                .cluster()
                .memberList(MemberListRequest.getDefaultInstance())
                .getMembersList()
                .stream()
                .noneMatch(member -> member.getClientURLsList().isEmpty()));
  }
}
