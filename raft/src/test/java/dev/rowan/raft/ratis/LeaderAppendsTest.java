package dev.rowan.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.raft.Cluster;
import dev.rowan.raft.PlayedMember;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.Syncs;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A follower gets appends that name no previous entry. */
class LeaderAppendsTest {
  @TempDir Path folder;

  @Test
  void heartbeatCommitsNoEntryThatItDoesNotName() throws Exception {
    try (Cluster cluster = new Cluster(folder).longElections();
        PlayedMember leader = new PlayedMember(cluster)) {
      var _ = leader.append(1, -1, leader.entry(1, 0));

      assertThat(leader.append(2, 7).getFollowerCommit()).isEqualTo(-1);
    }
  }

  @Test
  void entriesFollowOneThatTheLeaderHasDeleted() throws Exception {
    try (Cluster cluster = new Cluster(folder).longElections();
        PlayedMember leader = new PlayedMember(cluster)) {
      var _ = leader.append(1, -1, leader.entry(1, 0), leader.entry(1, 1));

      assertThat(leader.append(1, 2, leader.entry(1, 2)).getFollowerCommit()).isEqualTo(2);
      assertThat(leader.append(1, 2, leader.entry(1, 9)))
          .returns(AppendResult.INCONSISTENCY, AppendEntriesReplyProto::getResult)
          .returns(3L, AppendEntriesReplyProto::getNextIndex);
    }
  }

  /** Both threads wait for Ratis' lock. The JVM decides which gets it, so both orders are tried. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void learnerIsPromotedWhileItsTimerWaitsForRatis(boolean timerFirst) throws Exception {
    try (Cluster cluster = new Cluster(folder);
        PlayedMember leader = new PlayedMember(cluster, RaftConfig.Start.JOIN)) {
      Field field = cluster.member(1).getClass().getDeclaredField("leadership");
      field.setAccessible(true);
      RaftServer.Division ratis = ((Leadership) field.get(cluster.member(1))).division();
      var promotion = new FutureTask<>(() -> leader.append(1, -1, leader.entry(1, 0)));
      String timer = ratis.getMemberId() + "-FollowerState";

      synchronized (ratis) {
        await().until(() -> !timerFirst || states(timer).contains(Thread.State.BLOCKED));
        Thread.startVirtualThread(promotion);
        await().until(() -> states("rowan-ratis").contains(Thread.State.BLOCKED));
        await().until(() -> states(timer).stream().allMatch(Thread.State.BLOCKED::equals));
      }

      assertThat(promotion.get().getResult()).isEqualTo(AppendResult.SUCCESS);
      assertThat(ratis.getInfo().isListener()).isFalse();
    }
  }

  private static List<Thread.State> states(String name) {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().startsWith(name))
        .map(Thread::getState)
        .toList();
  }

  @Test
  void newFileIsOnTheDiskUnderItsNameBeforeItsEntriesCount() throws Exception {
    try (Cluster cluster = new Cluster(folder).longElections();
        PlayedMember leader = new PlayedMember(cluster);
        Syncs syncs = new Syncs()) {
      var _ = leader.append(1, -1, leader.entry(1, 0));

      assertThat(syncs.paths()).anyMatch(path -> path.endsWith("current"));
    }
  }
}
