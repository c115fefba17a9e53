package dev.rowan.it.linearizability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.MemberListRequest;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Three quorum members whose clocks jump and whose disks are slow. */
@Suite.Quorum
final class QuorumMachinesIT extends LinearizabilityContract {
  private static final Duration SLOW = Duration.ofSeconds(1);

  /** Longer than two election timeouts, after which the leader sends an entry again. */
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

  /** With two slow disks out of three, every majority includes a slow one. */
  @Test
  void writeIsAnsweredOnceAMajorityHasItOnDisk() {
    // With slow disks on a busy machine, an election would outlast the request.
    MachineFaults machines = new MachineFaults("--election-timeout=4000");
    try (Quorum quorum = machines.quorum();
        Client client = quorum.instance(quorum.follower()).client()) {
      awaitPublished(client);
      for (int fast = 0; fast < quorum.instances().size(); fast++) {
        machines.slowDown(SLOW, quorum.others(fast));
        long asked = System.nanoTime();
        var _ = client.kv().put(Requests.put("a", "b").build());

        assertThat(Duration.ofNanos(System.nanoTime() - asked)).isGreaterThan(SLOW);
        machines.slowDown(Duration.ZERO, quorum.instances());
      }
    }
  }

  /** When the leader sends the entry again, the followers have it in memory only. */
  @Test
  void writeThatTheLeaderSendsAgainIsAnsweredOnceAMajorityHasItOnDisk() {
    MachineFaults machines = new MachineFaults();
    try (Quorum quorum = machines.quorum();
        Client client = quorum.instance(quorum.leader()).client()) {
      awaitPublished(client);
      machines.slowDown(VERY_SLOW, quorum.others(quorum.leader()));
      long asked = System.nanoTime();
      var _ = client.kv().put(Requests.put("a", "b").build());

      assertThat(Duration.ofNanos(System.nanoTime() - asked)).isGreaterThanOrEqualTo(VERY_SLOW);
    }
  }

  /**
   * Waits until the member list has every member's client URLs. Each member publishes them in a
   * separate log entry, and the put would also wait for that entry's fsync.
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
