package dev.rowan.raft.files;

import dev.rowan.raft.LogPosition;
import dev.rowan.raft.Peer;
import dev.rowan.raft.RaftException;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/**
 * Finds files of Ratis that are missing, or older than the state machine. Each is readable by
 * itself, so Ratis would start: with former members, a second vote, or without entries that it has
 * acknowledged.
 *
 * @param folder Ratis' directory {@code current}
 * @param configured the last entry with members that the state has applied; -1 if that isn't known,
 *     as in a state of an older version
 */
record OutdatedFiles(Path folder, long memberId, LogPosition applied, long configured) {

  /**
   * @param term from the file with the vote
   * @param last the log's last entry
   * @param members the newest that the directory has for the state
   */
  void check(long term, LogPosition last, @Nullable LogEntryProto members)
      throws RaftException.DamagedLog {
    if (applied.term() == 0) {
      return;
    }
    if (members == null || members.getIndex() < Math.min(configured, applied.index())) {
      throw new RaftException.DamagedLog(
          folder.resolve(MembersFile.NAME),
          "it is missing or outdated, so the members at entry %d are unknown"
              .formatted(applied.index()));
    }
    boolean alone =
        Peers.ofOldAndNew(members.getConfigurationEntry()).stream()
            .noneMatch(peer -> peer.id() != memberId && peer.role() == Peer.Role.VOTER);
    if (alone || configured < 0) {
      return;
    }
    if (term < Math.max(last.term(), applied.term())) {
      throw new RaftException.DamagedLog(
          folder.resolve(VoteFile.NAME),
          "it is outdated: its term %d is older than this member's entries".formatted(term));
    }
    // A snapshot replaces the log, and its members have the snapshot's index.
    if (last.index() < applied.index() && members.getIndex() < applied.index()) {
      throw new RaftException.DamagedLog(
          folder,
          "the newest file of the log is missing or outdated: entry %d was applied, and isn't there"
              .formatted(applied.index()));
    }
  }
}
