package dev.rowan.features.quorum.members;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.features.quorum.members.ReconfigurationCheck.ClusterProgress;
import dev.rowan.proto.rowanpb.Member;
import dev.rowan.proto.rowanpb.MemberChange;
import dev.rowan.raft.PeerProgress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests CL-6 and --strict-reconfig-check. Member 1 is the leader in every test. */
class ReconfigurationCheckTest {
  private static final Duration ELECTION = Duration.ofSeconds(1);
  private static final long LAST_INDEX = 1_000;

  private final Collection<Member> listed = new ArrayList<>();
  private final Set<Long> voters = new HashSet<>();
  private final List<PeerProgress> progress = new ArrayList<>();

  private ReconfigurationCheckTest voter(long id) {
    listed.add(Member.newBuilder().setId(id).setName("m" + id).build());
    voters.add(id);
    return this;
  }

  /** Adds a voter, given the time since its last response to the leader. */
  private ReconfigurationCheckTest voter(long id, Duration sinceContact) {
    progress.add(new PeerProgress(id, LAST_INDEX, sinceContact));
    return voter(id);
  }

  private ReconfigurationCheckTest up(long id) {
    return voter(id, ELECTION);
  }

  private ReconfigurationCheckTest down(long id) {
    return voter(id, ELECTION.plusMillis(1));
  }

  /** Adds a voter that has never been started. */
  private ReconfigurationCheckTest unstarted(long id) {
    listed.add(Member.newBuilder().setId(id).build());
    return this;
  }

  private ReconfigurationCheckTest learner(long id, long matchIndex) {
    listed.add(Member.newBuilder().setId(id).setName("m" + id).setLearner(true).build());
    progress.add(new PeerProgress(id, matchIndex, Duration.ZERO));
    return this;
  }

  private @Nullable EtcdError rejection(boolean strict, MemberChange.Builder change) {
    return new ReconfigurationCheck(
            1, () -> new ClusterProgress(LAST_INDEX, voters, progress), ELECTION, strict)
        .rejection(change.build(), MemberList.first(listed));
  }

  private @Nullable EtcdError adding(boolean learner) {
    return rejection(
        true, MemberChange.newBuilder().setAdd(Member.newBuilder().setId(9).setLearner(learner)));
  }

  private @Nullable EtcdError removing(long id) {
    return rejection(true, MemberChange.newBuilder().setRemove(id));
  }

  private @Nullable EtcdError promoting(long id) {
    return rejection(true, MemberChange.newBuilder().setPromote(id));
  }

  @Test
  void singleMemberClusterCanAddSecondMember() {
    voter(1);

    assertThat(adding(false)).isNull();
    assertThat(adding(true)).isNull();
  }

  @Test
  void addingVoterIsRejectedWhilePreviousOneIsUnstarted() {
    voter(1).unstarted(2);

    assertThat(adding(false)).isEqualTo(EtcdError.TOO_FEW_MEMBERS);
  }

  @Test
  void addingMemberRequiresConnectedMajorityOfEnlargedQuorum() {
    voter(1).up(2).up(3);
    assertThat(adding(false)).isNull();
    assertThat(adding(true)).isNull();

    listed.removeIf(member -> member.getId() == 3);
    progress.removeIf(peer -> peer.peerId() == 3);
    down(3);
    assertThat(adding(false)).isEqualTo(EtcdError.UNHEALTHY);
    assertThat(adding(true)).isEqualTo(EtcdError.UNHEALTHY);
  }

  @Test
  void memberThatIsDownMayBeRemoved() {
    voter(1).up(2).down(3);

    assertThat(removing(3)).isNull();
    assertThat(removing(2)).isEqualTo(EtcdError.UNHEALTHY);
    assertThat(removing(1)).isEqualTo(EtcdError.UNHEALTHY);
  }

  @Test
  void anyMemberOfAHealthyQuorumMayBeRemoved() {
    voter(1).up(2).up(3);

    assertThat(removing(1)).isNull();
    assertThat(removing(3)).isNull();
  }

  @Test
  void removingTheOnlyStartedMemberIsRejected() {
    voter(1).unstarted(2);

    assertThat(removing(1)).isEqualTo(EtcdError.TOO_FEW_MEMBERS);
    assertThat(removing(2)).isNull();
  }

  /** The second voter is in the member list, but is not yet a voter in Raft. */
  @Test
  void soleRaftVoterCannotBeRemoved() {
    voter(1).up(2);
    voters.remove(2L);

    assertThat(removing(1)).isEqualTo(EtcdError.UNHEALTHY);
  }

  @Test
  void learnerMayAlwaysBeRemoved() {
    voter(1).down(2).learner(4, 0);

    assertThat(removing(4)).isNull();
  }

  @Test
  void promotionRequiresLearnerToHaveNinetyPercentOfLog() {
    voter(1).learner(4, 899).learner(5, 900);

    assertThat(promoting(4)).isEqualTo(EtcdError.LEARNER_NOT_READY);
    assertThat(promoting(5)).isNull();
    assertThat(promoting(404)).isEqualTo(EtcdError.MEMBER_NOT_FOUND);
  }

  @Test
  void memberUnknownToRaftIsNotReadyForPromotion() {
    voter(1).unstarted(4);

    assertThat(promoting(4)).isEqualTo(EtcdError.LEARNER_NOT_READY);
  }

  @Test
  void withoutStrictCheckOnlyLearnerReadinessIsChecked() {
    voter(1).down(2).down(3).learner(4, 0);

    assertThat(rejection(false, MemberChange.newBuilder().setAdd(Member.newBuilder().setId(9))))
        .isNull();
    assertThat(rejection(false, MemberChange.newBuilder().setRemove(1))).isNull();
    assertThat(rejection(false, MemberChange.newBuilder().setPromote(4)))
        .isEqualTo(EtcdError.LEARNER_NOT_READY);
  }

  @Test
  void memberAttributesCanBeUpdatedInUnhealthyQuorum() {
    voter(1).down(2).down(3);

    assertThat(rejection(true, MemberChange.newBuilder().setUpdate(Member.newBuilder().setId(2))))
        .isNull();
    assertThat(rejection(true, MemberChange.newBuilder().setPublish(Member.newBuilder().setId(2))))
        .isNull();
  }
}
