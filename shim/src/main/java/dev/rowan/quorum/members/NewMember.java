package dev.rowan.quorum.members;

import dev.rowan.base.etcd.PeerUrls;
import dev.rowan.proto.rowanpb.Member;
import java.time.Instant;
import java.util.List;

/** Creates a member to add to the list. */
final class NewMember {
  private NewMember() {}

  /**
   * Creates a member that has not been started yet.
   *
   * @param peerUrls the member's peer URLs, which must be valid
   * @param now the current time, which goes into the member's id (C-6) so that the URLs of a
   *     removed member can be reused
   */
  static Member of(List<String> peerUrls, boolean learner, Instant now, MemberList memberList) {
    List<String> urls = PeerUrls.normalized(peerUrls);
    return Member.newBuilder()
        .setId(MemberIds.added(urls, now, memberList::knows))
        .addAllPeerUrls(urls)
        .setLearner(learner)
        .build();
  }
}
