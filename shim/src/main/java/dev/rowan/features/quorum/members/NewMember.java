package dev.rowan.features.quorum.members;

import dev.rowan.base.etcd.PeerUrls;
import dev.rowan.proto.rowanpb.Member;
import java.time.Instant;
import java.util.List;

/** Builds the member list entry for a new member. */
final class NewMember {
  private NewMember() {}

  /**
   * Creates a member that has not been started yet.
   *
   * @param peerUrls the member's peer URLs, which must be valid
   * @param now the current time. It is hashed into the member's id (C-6), so that a removed
   *     member's URLs can be reused
   */
  static Member of(List<String> peerUrls, boolean learner, Instant now, MemberList memberList) {
    List<String> urls = PeerUrls.normalized(peerUrls);
    return Member.newBuilder()
        .setId(MemberIds.addedMemberId(urls, now, memberList::isIdUsed))
        .addAllPeerUrls(urls)
        .setLearner(learner)
        .build();
  }
}
