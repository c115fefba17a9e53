package dev.rowan.it.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.SteadyLeader;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.StatusResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests how a member exits when it is removed from the cluster or stopped. */
@Suite.Quorum
final class MemberEndIT {
  /** The message is the same as etcd's. */
  private static final String REMOVED = "the member has been permanently removed from the cluster";

  private static final Duration WAIT_MAX = Duration.ofSeconds(60);

  private static String lastLine(ServerProcess process) {
    String log = process.log().strip();
    return log.substring(log.lastIndexOf('\n') + 1);
  }

  /**
   * As with etcd, the exit status is 0 when the member is removed, and 1 when it is restarted
   * afterwards.
   */
  @Test
  void removedFollowerExitsAndRefusesToRestart() {
    try (QuorumGroup group = QuorumGroup.started(3)) {
      int leader = group.leader();
      int removed = group.follower();
      group.put(removed, "a", "1");

      group.remove(leader, group.id(removed));

      ServerProcess process = group.member(removed).process();
      assertThat(process.awaitExit()).isZero();
      assertThat(process.log())
          .contains(REMOVED, group.directory(removed).resolve("data").toString());
      group.put(leader, "b", "2");
      assertRefusesToRestart(group, removed);
    }
  }

  @Test
  void removedLeaderExitsAndOtherMembersKeepServing() {
    try (QuorumGroup group = QuorumGroup.started(3)) {
      int removed = group.leader();
      int other = group.follower();
      group.put(other, "a", "1");

      group.remove(other, group.id(removed));

      assertThat(group.member(removed).process().awaitExit()).isZero();
      assertThat(group.member(removed).process().log()).contains(REMOVED);
      group.put(other, "b", "2");
      group.awaitEqualHashes();
      assertRefusesToRestart(group, removed);
    }
  }

  @Test
  void memberRemovedWhileDownRefusesToRestart() {
    try (QuorumGroup group = QuorumGroup.started(3)) {
      int removed = group.follower();
      int leader = group.leader();
      long id = group.id(removed);
      group.kill(removed);

      group.remove(leader, id);

      assertRefusesToRestart(group, removed);
      group.put(leader, "b", "2");
    }
  }

  private static void assertRefusesToRestart(QuorumGroup group, int removed) {
    ServerProcess again = group.start(removed);
    assertThat(again.awaitExit()).as(again.log()).isEqualTo(1);
    assertThat(lastLine(again)).contains("fatal", REMOVED, "must be deleted");
  }

  /**
   * A leader that is shutting down waits only three election timeouts for a successor. The test
   * uses a long election timeout, so that this is enough on a busy machine.
   */
  @Test
  void leaderTransfersLeadershipOnShutdownWithoutFailedWrites() throws Exception {
    try (QuorumGroup group = QuorumGroup.started(3, SteadyLeader.flags());
        ExecutorService threads = Executors.newSingleThreadExecutor()) {
      int leader = group.leader();
      int other = group.follower();
      StatusResponse before = group.status(other);
      CompletableFuture<Void> begun = new CompletableFuture<>();
      CompletableFuture<Void> enough = new CompletableFuture<>();
      Future<Integer> written =
          threads.submit(() -> {
            try (Client client = group.member(other).client()) {
              int count = 0;
              while (!enough.isDone()) {
                client.kv().put(Requests.put("key", "" + count++).build());
                begun.complete(null);
              }
              return count;
            } finally {
              begun.complete(null);
            }
          });
      begun.get(WAIT_MAX.toSeconds(), TimeUnit.SECONDS);

      ServerProcess stopped = group.member(leader).process();
      assertThat(stopped.terminate()).isZero();

      int next = group.leader();
      StatusResponse after = group.status(next);
      enough.complete(null);
      assertThat(written.get(WAIT_MAX.toSeconds(), TimeUnit.SECONDS)).isPositive();
      assertThat(stopped.log())
          .contains("transferred leadership", "\"to\":\"" + Long.toHexString(group.id(next)));
      assertThat(after.getRaftTerm()).as("one election").isEqualTo(before.getRaftTerm() + 1);
    }
  }

  @Test
  void singleMemberStopsWithoutLoggingLeadershipTransfer() {
    try (QuorumGroup group = QuorumGroup.started(1)) {
      ServerProcess process = group.member(0).process();

      assertThat(process.terminate()).isZero();
      assertThat(process.log()).contains("stopping").doesNotContain("leadership");
    }
  }

  @Test
  void memberWaitingForPeersCanBeStopped() {
    try (QuorumGroup group = QuorumGroup.of(3)) {
      ServerProcess process = group.start(0);
      Path begun = group.directory(0).resolve("data").resolve("raft").resolve("member");
      await().atMost(WAIT_MAX).until(() -> Files.exists(begun));

      assertThat(process.terminate()).isZero();
      assertThat(process.log()).contains("stopping").doesNotContain("ready to serve");
    }
  }
}
