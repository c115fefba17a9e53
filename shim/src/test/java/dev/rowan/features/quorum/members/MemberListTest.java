package dev.rowan.features.quorum.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.proto.rowanpb.Member;
import dev.rowan.proto.rowanpb.MemberChange;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the parts of CL-1 and CL-3 to CL-6 that depend only on the member list. */
class MemberListTest {
  /** The member list of a newly initialized cluster. */
  private MemberList members =
      MemberList.first(List.of())
          .decide(
              change()
                  .setBegin(MemberList.first(List.of(voter(3), voter(-2), voter(1))).toProto())
                  .build())
          .memberList();

  static Member voter(long id) {
    return Member.newBuilder()
        .setId(id)
        .setName("m" + id)
        .addPeerUrls("http://127.0.0.1:" + (1000 + id))
        .build();
  }

  private static Member learner(long id) {
    return Member.newBuilder().setId(id).setLearner(true).build();
  }

  private static MemberChange.Builder change() {
    return MemberChange.newBuilder().setToken(7).setLearnersMax(1);
  }

  /** Applies a change and returns the reason for its rejection, or null if it was accepted. */
  private @Nullable EtcdError apply(MemberChange.Builder change) {
    MemberList.Outcome outcome = members.decide(change.build());
    members = outcome.memberList();
    return outcome.rejection();
  }

  @Test
  void membersAreSortedByUnsignedId() {
    assertThat(members.members()).extracting(Member::getId).containsExactly(1L, 3L, -2L);
  }

  @Test
  void addedMemberHasNoNameUntilItPublishesOne() {
    Member added = learner(9).toBuilder().addPeerUrls("http://h:1").build();

    assertThat(apply(change().setAdd(added))).isNull();
    assertThat(members.member(9)).isEqualTo(added);
    assertThat(members.voters()).hasSize(3);
    assertThat(members.learner(9)).isTrue();
    assertThat(
            apply(
                change()
                    .setPublish(
                        Member.newBuilder().setId(9).setName("nine").addClientUrls("http://c:1"))))
        .isNull();

    assertThat(members.member(9))
        .isEqualTo(added.toBuilder().setName("nine").addClientUrls("http://c:1").build());
  }

  @Test
  void duplicateIdOrPeerUrlIsRejected() {
    assertThat(apply(change().setAdd(voter(1)))).isEqualTo(EtcdError.MEMBER_EXISTS);
    assertThat(apply(change().setAdd(voter(1).toBuilder().setId(9).addPeerUrls("http://h:1"))))
        .isEqualTo(EtcdError.PEER_URL_EXISTS);
    assertThat(apply(change().setUpdate(voter(1).toBuilder().setId(3))))
        .isEqualTo(EtcdError.PEER_URL_EXISTS);
    assertThat(members.members()).hasSize(3);
  }

  @Test
  void addingLearnerBeyondLimitIsRejected() {
    assertThat(apply(change().setAdd(learner(9)))).isNull();

    assertThat(apply(change().setAdd(learner(10)))).isEqualTo(EtcdError.TOO_MANY_LEARNERS);
    assertThat(apply(change().setAdd(learner(10)).setLearnersMax(2))).isNull();
  }

  @Test
  void learnerCanBePromotedOnlyOnce() {
    apply(change().setAdd(learner(9)));

    assertThat(apply(change().setPromote(9))).isNull();
    assertThat(members.learner(9)).isFalse();
    assertThat(apply(change().setPromote(9))).isEqualTo(EtcdError.NO_LEARNER);
    assertThat(apply(change().setPromote(404))).isEqualTo(EtcdError.MEMBER_NOT_FOUND);
  }

  @Test
  void peerUrlsAreUpdatedWithoutValidation() {
    assertThat(apply(change().setUpdate(Member.newBuilder().setId(1).addPeerUrls("nonsense"))))
        .isNull();
    assertThat(members.member(1))
        .isEqualTo(Member.newBuilder().setId(1).setName("m1").addPeerUrls("nonsense").build());
    assertThat(apply(change().setUpdate(Member.newBuilder().setId(404))))
        .isEqualTo(EtcdError.MEMBER_NOT_FOUND);
  }

  @Test
  void idOfRemovedMemberCannotBeReused() {
    assertThat(apply(change().setRemove(1))).isNull();

    assertThat(members.member(1)).isNull();
    assertThat(members.isIdUsed(1)).isTrue();
    assertThat(apply(change().setRemove(1))).isEqualTo(EtcdError.MEMBER_NOT_FOUND);
    assertThat(apply(change().setAdd(voter(1)))).isEqualTo(EtcdError.MEMBER_NOT_FOUND);
    assertThat(apply(change().setPublish(voter(1)))).isEqualTo(EtcdError.MEMBER_NOT_FOUND);
    assertThat(apply(change().setAdd(voter(1).toBuilder().setId(9)))).isNull();
  }

  @Test
  void lastVoterCannotBeRemoved() {
    apply(change().setRemove(1));
    apply(change().setRemove(3));
    apply(change().setAdd(learner(9)));

    assertThat(apply(change().setRemove(-2))).isEqualTo(EtcdError.TOO_FEW_MEMBERS);
    assertThat(apply(change().setRemove(9))).isNull();
  }

  /** A voter that was added but never started can't serve requests. */
  @Test
  void lastStartedVoterCannotBeRemovedUntilAnotherVoterStarts() {
    apply(change().setRemove(1));
    apply(change().setRemove(3));
    apply(change().setAdd(Member.newBuilder().setId(9).addPeerUrls("http://h:1")));

    assertThat(apply(change().setRemove(-2))).isEqualTo(EtcdError.TOO_FEW_MEMBERS);
    apply(change().setPublish(Member.newBuilder().setId(9).setName("nine")));
    assertThat(apply(change().setRemove(-2))).isNull();
  }

  @Test
  void rejectedChangesAreCounted() {
    assertThat(members.changes()).isEqualTo(1);
    apply(change().setPromote(404));
    assertThat(members.changes()).isEqualTo(2);
    apply(change().setRemove(1));
    assertThat(members.changes()).isEqualTo(3);
  }

  @Test
  void forcingNewClusterLeavesMemberAsOnlyVoter() {
    apply(change().setAdd(learner(9)));

    assertThat(apply(change().setAlone(9))).isNull();

    assertThat(members.members()).extracting(Member::getId).containsExactly(9L);
    assertThat(members.voters()).hasSize(1);
    assertThat(members.removed()).containsExactlyInAnyOrder(1L, 3L, -2L);
    assertThat(apply(change().setAlone(1))).isEqualTo(EtcdError.MEMBER_NOT_FOUND);
  }

  @Test
  void clusterIsInitializedOnlyOnceAndBeforeAnyOtherChange() {
    MemberList begun = members;
    members = MemberList.first(List.of(voter(5)));

    assertThat(apply(change().setAdd(voter(6)))).isEqualTo(EtcdError.MEMBER_NOT_FOUND);
    assertThat(members.initialized()).isFalse();
    assertThat(members.members()).containsExactly(voter(5));
    assertThat(apply(change().setBegin(begun.toProto()))).isNull();
    assertThat(apply(change().setBegin(MemberList.first(List.of()).toProto())))
        .isEqualTo(EtcdError.MEMBER_EXISTS);

    assertThat(members.initialized()).isTrue();
    assertThat(members.members()).hasSize(3);
  }

  @Test
  void unknownChangeFromNewerVersionThrows() {
    assertThatThrownBy(() -> members.decide(MemberChange.getDefaultInstance()))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void listSurvivesProtobufRoundTrip() {
    apply(change().setRemove(1));
    apply(change().setAdd(voter(-5)));

    MemberList read = MemberList.of(members.toProto());

    assertThat(read).isEqualTo(members);
    assertThat(read.toProto()).isEqualTo(members.toProto());
  }

  /**
   * The expected id is the hash of "http://a:1http://b:2" and 1700000000, computed with sha1sum
   * (C-6).
   */
  @Test
  void newMemberIdIsDerivedFromUrlsAndTime() {
    Member member =
        NewMember.of(
            List.of("http://b:2", " http://a:1"),
            true,
            Instant.ofEpochSecond(1_700_000_000),
            members);

    assertThat(Long.toHexString(member.getId())).isEqualTo("8fa6c5444a914e68");
    assertThat(member.getPeerUrlsList()).containsExactly("http://a:1", "http://b:2");
    assertThat(member.getLearner()).isTrue();
    assertThat(member.getName()).isEmpty();
  }

  /**
   * etcd would reuse the removed member's id, and reject the second addition with "member not
   * found".
   */
  @Test
  void memberReaddedWithinSameSecondGetsDifferentId() {
    Instant now = Instant.ofEpochSecond(1_700_000_000);
    Member first = NewMember.of(List.of("http://a:1"), false, now, members);
    apply(change().setAdd(first));
    apply(change().setRemove(first.getId()));

    Member second = NewMember.of(List.of("http://a:1"), false, now, members);

    assertThat(second.getId()).isNotEqualTo(first.getId());
    assertThat(apply(change().setAdd(second))).isNull();
  }
}
