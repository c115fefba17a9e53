package dev.rowan.features.quorum.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.features.quorum.MemberGroup;
import dev.rowan.harness.Ports;
import dev.rowan.harness.Suite;
import dev.rowan.proto.etcdserverpb.Member;
import dev.rowan.proto.etcdserverpb.MemberAddRequest;
import dev.rowan.proto.etcdserverpb.MemberAddResponse;
import dev.rowan.proto.etcdserverpb.MemberListRequest;
import dev.rowan.proto.etcdserverpb.MemberPromoteRequest;
import dev.rowan.proto.etcdserverpb.MemberRemoveRequest;
import dev.rowan.proto.etcdserverpb.MemberUpdateRequest;
import dev.rowan.raft.Peer;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.StopReason;
import io.grpc.StatusRuntimeException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests CL-1 to CL-6 and M-7 against running members. */
@Suite.Ci
class QuorumMembersTest {
  @TempDir Path directory;

  private static MemberAddResponse add(MemberGroup group, long asked, String url, boolean learner) {
    return group
        .member(asked)
        .cluster()
        .memberAdd(MemberAddRequest.newBuilder().addPeerURLs(url).setIsLearner(learner).build());
  }

  private static List<Member> list(MemberGroup group, long asked) {
    var request = MemberListRequest.newBuilder().setLinearizable(true).build();
    return group.member(asked).cluster().memberList(request).getMembersList();
  }

  private static List<Member> remove(MemberGroup group, long asked, long id) {
    var request = MemberRemoveRequest.newBuilder().setID(id).build();
    return group.member(asked).cluster().memberRemove(request).getMembersList();
  }

  private static List<Member> promote(MemberGroup group, long asked, long id) {
    var request = MemberPromoteRequest.newBuilder().setID(id).build();
    return group.member(asked).cluster().memberPromote(request).getMembersList();
  }

  private static void rejected(EtcdError error, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            StatusRuntimeException.class,
            e -> {
              assertThat(e.getStatus().getCode()).isEqualTo(error.status().getCode());
              assertThat(e.getStatus().getDescription()).isEqualTo(error.text());
            });
  }

  @Test
  void addedMemberIsListedAsUnstartedAndJoinsOnceStarted() throws Exception {
    try (MemberGroup group = MemberGroup.of(1, directory)) {
      InetSocketAddress listen = Ports.freeAddress();
      MemberAddResponse added = add(group, 1, MemberGroup.peerUrl(listen), false);
      long id = added.getMember().getID();

      assertThat(added.getHeader().getRevision()).isZero();
      assertThat(added.getHeader().getRaftTerm()).isPositive();
      assertThat(added.getMember().getPeerURLsList()).containsExactly(MemberGroup.peerUrl(listen));
      assertThat(added.getMembersList()).hasSize(2).contains(added.getMember());
      assertThat(group.member(1).raft().peers()).hasSize(1);

      group.open(id, listen);
      group.awaitRole(id, Peer.Role.VOTER);
      await()
          .atMost(MemberGroup.WAIT_MAX)
          .untilAsserted(() ->
              assertThat(list(group, id))
                  .allMatch(
                      member -> !member.getName().isEmpty() && member.getClientURLsCount() == 1));
      assertThat(list(group, id)).isEqualTo(list(group, 1));
    }
  }

  @Test
  void learnerCanBePromotedViaFollowerOnceInSync() throws Exception {
    try (MemberGroup group = MemberGroup.of(2, directory)) {
      long follower = group.aFollower();
      InetSocketAddress listen = Ports.freeAddress();
      long id = add(group, follower, MemberGroup.peerUrl(listen), true).getMember().getID();

      rejected(EtcdError.LEARNER_NOT_READY, () -> promote(group, follower, id));
      rejected(EtcdError.MEMBER_NOT_FOUND, () -> promote(group, follower, 404));
      rejected(EtcdError.NO_LEARNER, () -> promote(group, follower, follower));
      rejected(
          EtcdError.TOO_MANY_LEARNERS,
          () -> add(group, follower, MemberGroup.unusedPeerUrl(), true));

      group.open(id, listen);
      group.awaitRole(id, Peer.Role.LEARNER);
      await()
          .atMost(MemberGroup.WAIT_MAX)
          .until(() -> group.member(id).members().leadership().progress().learner());
      rejected(EtcdError.NOT_FOR_LEARNERS, () -> list(group, id));
      await()
          .atMost(MemberGroup.WAIT_MAX)
          .ignoreException(StatusRuntimeException.class)
          .until(() -> promote(group, follower, id), members -> members.size() == 3);
      group.awaitRole(id, Peer.Role.VOTER);

      assertThat(group.member(group.awaitLeader()).raft().peers())
          .allMatch(peer -> peer.role() == Peer.Role.VOTER);
      assertThat(
              group.member(group.awaitLeader()).members().leadership().eventCounts().promotions())
          .isEqualTo(1);
      await()
          .atMost(MemberGroup.WAIT_MAX)
          .until(() -> !group.member(id).members().leadership().progress().learner());
      assertThat(list(group, id)).noneMatch(Member::getIsLearner);
    }
  }

  @Test
  void removedMemberStopsAndItsUrlsCanBeReused() throws Exception {
    try (MemberGroup group = MemberGroup.of(3, directory)) {
      long follower = group.aFollower();
      long leader = group.awaitLeader();
      String url = group.url(follower);

      assertThat(remove(group, follower, follower)).hasSize(2);

      assertThat(group.member(follower).raft().stopped().get(20, TimeUnit.SECONDS))
          .isInstanceOf(StopReason.Removed.class);
      group.close(follower);
      rejected(EtcdError.MEMBER_NOT_FOUND, () -> remove(group, leader, follower));
      assertThat(add(group, leader, url, true).getMembersList()).hasSize(3);
    }
  }

  @Test
  void leaderCanBeRemoved() throws Exception {
    try (MemberGroup group = MemberGroup.of(3, directory)) {
      long follower = group.aFollower();
      long leader = group.awaitLeader();

      assertThat(remove(group, follower, leader)).hasSize(2);

      assertThat(group.member(leader).raft().stopped().get(20, TimeUnit.SECONDS))
          .isInstanceOf(StopReason.Removed.class);
      group.close(leader);
      group.awaitLeader();
      assertThat(list(group, follower)).extracting(Member::getID).doesNotContain(leader);
    }
  }

  /**
   * A new member appears in the member list before it can vote. Until it can, the cluster needs the
   * existing voter.
   */
  @Test
  void soleVoterIsRemovedOnlyAfterAnotherMemberBecomesVoter() throws Exception {
    try (MemberGroup group = MemberGroup.of(1, directory, false)) {
      InetSocketAddress address = Ports.freeAddress();
      long second = add(group, 1, MemberGroup.peerUrl(address), false).getMember().getID();
      group.open(second, address);
      CompletableFuture<StopReason> stopped = group.member(1).raft().stopped();
      await()
          .atMost(MemberGroup.WAIT_MAX)
          .pollInterval(1, TimeUnit.MILLISECONDS)
          .ignoreException(StatusRuntimeException.class)
          .untilAsserted(() -> {
            if (!stopped.isDone()) {
              remove(group, 1, 1);
            }
            assertThat(stopped).isDone();
          });

      assertThat(stopped.get()).isInstanceOf(StopReason.Removed.class);
      group.close(1);
      assertThat(group.awaitLeader()).isEqualTo(second);
      assertThat(group.member(second).raft().voters()).containsExactly(second);
      assertThat(list(group, second)).hasSize(1);
    }
  }

  /** Tests --strict-reconfig-check. */
  @Test
  void changesThatWouldBreakQuorumAreRejected() throws Exception {
    try (MemberGroup group = MemberGroup.of(3, directory)) {
      long leader = group.awaitLeader();
      long away = group.aFollower();
      long other = 6 - leader - away;
      group.close(away);
      group.awaitDisconnected(away);
      await()
          .atMost(MemberGroup.WAIT_MAX)
          .ignoreException(StatusRuntimeException.class)
          .untilAsserted(() -> rejected(EtcdError.UNHEALTHY, () -> remove(group, other, leader)));

      rejected(EtcdError.UNHEALTHY, () -> add(group, other, MemberGroup.unusedPeerUrl(), false));
      rejected(EtcdError.UNHEALTHY, () -> add(group, other, MemberGroup.unusedPeerUrl(), true));
      assertThat(list(group, other)).hasSize(3);
      assertThat(remove(group, other, away)).hasSize(2);
      await()
          .atMost(MemberGroup.WAIT_MAX)
          .untilAsserted(() -> assertThat(group.member(leader).raft().peers()).hasSize(2));
    }
  }

  @Test
  void changesAreRejectedIfTooFewMembersHaveStarted() throws Exception {
    try (MemberGroup group = MemberGroup.of(1, directory)) {
      rejected(EtcdError.TOO_FEW_MEMBERS, () -> remove(group, 1, 1));
      rejected(EtcdError.PEER_URL_EXISTS, () -> add(group, 1, group.url(1), true));
      long second = add(group, 1, MemberGroup.unusedPeerUrl(), false).getMember().getID();

      rejected(EtcdError.TOO_FEW_MEMBERS, () -> add(group, 1, MemberGroup.unusedPeerUrl(), false));
      rejected(EtcdError.TOO_FEW_MEMBERS, () -> remove(group, 1, 1));
      rejected(EtcdError.LEARNER_NOT_READY, () -> promote(group, 1, second));
      assertThat(remove(group, 1, second)).hasSize(1);
    }
  }

  @Test
  void withoutStrictCheckSeveralUnstartedMembersCanBeAdded() throws Exception {
    try (MemberGroup group = MemberGroup.of(1, directory, false)) {
      add(group, 1, MemberGroup.unusedPeerUrl(), false);

      assertThat(add(group, 1, MemberGroup.unusedPeerUrl(), false).getMembersList()).hasSize(3);
      rejected(EtcdError.BAD_MEMBER_URLS, () -> add(group, 1, "127.0.0.1:3", false));
    }
  }

  @Test
  void movedMemberIsReachedAtItsUpdatedPeerUrl() throws Exception {
    try (MemberGroup group = MemberGroup.of(3, directory)) {
      long follower = group.aFollower();
      InetSocketAddress listen = Ports.freeAddress();
      group.close(follower);
      long leader = group.awaitLeader();
      var request =
          MemberUpdateRequest.newBuilder()
              .setID(follower)
              .addPeerURLs(MemberGroup.peerUrl(listen))
              .build();
      assertThat(group.member(leader).cluster().memberUpdate(request).getMembersList())
          .filteredOn(member -> member.getID() == follower)
          .allMatch(member -> member.getPeerURLs(0).equals(MemberGroup.peerUrl(listen)));
      await()
          .atMost(MemberGroup.WAIT_MAX)
          .until(() ->
              group.member(leader).raft().peers().stream()
                  .anyMatch(peer -> MemberGroup.peerUrl(listen).endsWith(peer.address())));

      group.setListenAddress(follower, listen);
      group.open(follower, RaftConfig.Start.NEW);
      await().atMost(MemberGroup.WAIT_MAX).until(() -> list(group, follower).size() == 3);
      rejected(
          EtcdError.MEMBER_NOT_FOUND,
          () -> group.member(leader).cluster().memberUpdate(request.toBuilder().setID(4).build()));
    }
  }

  @Test
  void newLeaderCompletesPendingMemberAddition() throws Exception {
    try (MemberGroup group = MemberGroup.ofLongElections(3, directory)) {
      long leader = group.awaitLeader();
      long next = group.aFollower();
      InetSocketAddress listen = Ports.freeAddress();
      long id = add(group, leader, MemberGroup.peerUrl(listen), false).getMember().getID();
      group.member(leader).members().leadership().moveTo(next).get(60, TimeUnit.SECONDS);
      group.close(leader);

      group.open(id, listen);
      group.awaitRole(id, Peer.Role.LEARNER);
      assertThat(list(group, id)).hasSize(4);
      assertThat(group.member(next).raft().voters()).as("while a voter is down").hasSize(3);

      group.open(leader, RaftConfig.Start.NEW);
      group.awaitRole(id, Peer.Role.VOTER);
    }
  }

  /** The voter has only just stopped, so the leader still considers it connected. */
  @Test
  void learnerIsNotPromotedWhileAVoterIsDown() throws Exception {
    try (MemberGroup group = MemberGroup.ofLongElections(3, directory)) {
      long leader = group.awaitLeader();
      long voter = group.aFollower();
      InetSocketAddress listen = Ports.freeAddress();
      long id = add(group, leader, MemberGroup.peerUrl(listen), true).getMember().getID();
      group.open(id, listen);
      group.awaitRole(id, Peer.Role.LEARNER);
      await().atMost(MemberGroup.WAIT_MAX).until(group.member(id).members().published()::isDone);

      group.close(voter);

      MemberPromoteRequest promote = MemberPromoteRequest.newBuilder().setID(id).build();
      rejected(EtcdError.UNHEALTHY, () -> group.member(leader).cluster().memberPromote(promote));
      assertThat(group.member(leader).raft().voters()).hasSize(3);
    }
  }

  /** Tests MoveLeader (M-7). */
  @Test
  void onlyLeaderCanTransferLeadershipAndOnlyToVoter() throws Exception {
    try (MemberGroup group = MemberGroup.ofLongElections(2, directory)) {
      long leader = group.awaitLeader();
      long follower = group.aFollower();
      long learner = add(group, leader, MemberGroup.unusedPeerUrl(), true).getMember().getID();
      var ofLeader = group.member(leader).members().leadership();

      assertThat(group.member(follower).members().leadership().moveTo(follower))
          .failsWithin(1, TimeUnit.SECONDS)
          .withThrowableThat()
          .havingCause()
          .isSameAs(EtcdError.NOT_LEADER.exception());
      for (long bad : new long[] {0, 404, learner}) {
        assertThat(ofLeader.moveTo(bad))
            .failsWithin(1, TimeUnit.SECONDS)
            .withThrowableThat()
            .havingCause()
            .isSameAs(EtcdError.BAD_TRANSFEREE.exception());
      }
      assertThat(ofLeader.moveTo(leader)).succeedsWithin(1, TimeUnit.SECONDS);
      assertThat(ofLeader.moveTo(follower)).succeedsWithin(MemberGroup.WAIT_MAX);

      assertThat(ofLeader.progress().leaderId()).isEqualTo(follower);
      assertThat(ofLeader.isLeader()).isFalse();
      assertThat(ofLeader.eventCounts().leaderChanges()).isGreaterThan(1);
    }
  }

  @Test
  void membershipChangesFailWithoutLeader() throws Exception {
    try (MemberGroup group = MemberGroup.of(2, directory)) {
      long left = group.aFollower();
      group.close(group.awaitLeader());
      await()
          .atMost(MemberGroup.WAIT_MAX)
          .until(() -> !group.member(left).members().leadership().progress().leaderKnown());

      rejected(EtcdError.UNHEALTHY, () -> add(group, left, MemberGroup.unusedPeerUrl(), false));
      rejected(EtcdError.TIMED_OUT, () -> remove(group, left, left));
      assertThat(group.member(left).members().leadership().progress().appliedIndex()).isPositive();
    }
  }

  /** Tests --force-new-cluster. */
  @Test
  void forceNewClusterRemovesAllOtherMembers() throws Exception {
    try (MemberGroup group = MemberGroup.of(3, directory)) {
      long left = group.aFollower();
      for (long id = 1; id <= 3; id++) {
        group.close(id);
      }

      group.open(left, RaftConfig.Start.FORCE_NEW);

      await()
          .atMost(MemberGroup.WAIT_MAX)
          .untilAsserted(
              () -> assertThat(list(group, left)).extracting(Member::getID).containsExactly(left));
      long other = left == 1 ? 2 : 1;
      rejected(EtcdError.MEMBER_NOT_FOUND, () -> remove(group, left, other));
      assertThat(add(group, left, group.url(other), false).getMembersList()).hasSize(2);
    }
  }
}
