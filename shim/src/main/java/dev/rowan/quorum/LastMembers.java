package dev.rowan.quorum;

import dev.rowan.dialects.LogException;
import dev.rowan.proto.rowanpb.Entry;
import dev.rowan.proto.rowanpb.Members;
import dev.rowan.proto.rowanpb.Note;
import dev.rowan.quorum.members.Membership;
import dev.rowan.raft.LogPosition;
import dev.rowan.raft.MemberIdentity;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.member.RaftMembers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Reads the list of members that a stopped member has once all of its log is applied. */
final class LastMembers {

  private LastMembers() {}

  static Members read(Path file, RaftConfig raft) throws LogException, RaftException, IOException {
    Note note = QuorumLog.noteIn(file, raft.clusterId());
    Path received = RaftMembers.received(raft.folder()).orElse(null);
    Note later = received == null ? note : QuorumLog.noteIn(received, raft.clusterId());
    if (position(later).index() > position(note).index()) {
      note = later;
    }
    Membership membership = new Membership(List.of());
    membership.load(note.getMembers());
    RaftMembers.replay(
        raft.folder(),
        new MemberIdentity(raft.clusterId(), raft.memberId()),
        position(note),
        (position, proposal) -> {
          Entry entry = Entry.parseFrom(proposal);
          if (entry.hasMemberChange()) {
            membership.apply(entry.getMemberChange());
          }
        });
    return Members.parseFrom(membership.toBytes());
  }

  private static LogPosition position(Note note) {
    return note.hasApplied() ? QuorumMachine.position(note) : LogPosition.NONE;
  }
}
