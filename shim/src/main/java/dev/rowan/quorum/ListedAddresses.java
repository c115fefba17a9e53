package dev.rowan.quorum;

import dev.rowan.proto.rowanpb.Member;
import dev.rowan.quorum.members.Membership;
import dev.rowan.raft.PeerAddress;
import dev.rowan.raft.PeerTls;
import dev.rowan.raft.RaftConfig;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Passes the member list's peer URLs and removed ids to Raft's connections. Runs on the applier
 * thread.
 */
final class ListedAddresses {
  private ListedAddresses() {}

  /** Call it before the member is opened. */
  static void follow(Membership membership, RaftConfig raft) {
    membership.whenChanged(() -> list(membership, raft));
    list(membership, raft);
  }

  private static void list(Membership membership, RaftConfig raft) {
    raft.directory().setRemoved(membership.view().removed());
    Map<Long, List<PeerAddress>> addresses = new HashMap<>();
    for (Member member : membership.view().members()) {
      addresses.put(
          member.getId(),
          PeerUrl.listed(member.getPeerUrlsList()).stream().map(PeerUrl::dialled).toList());
    }
    // A joining member replays old lists first. Its flags are newer than those lists.
    if (!addresses.containsKey(raft.memberId())) {
      return;
    }
    PeerTls tls = raft.tls();
    if (tls != null) {
      addresses.values().forEach(own -> own.forEach(address -> tls.expect(address.place())));
    }
    raft.directory().list(addresses);
  }
}
