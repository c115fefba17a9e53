package dev.rowan.raft.files;

import dev.rowan.raft.LogPosition;
import dev.rowan.raft.Peer;
import dev.rowan.raft.RaftException;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/**
 * Detects Ratis files that are missing or older than the state machine. Each file is valid by
 * itself, so Ratis would start anyway, and might then use an old configuration, vote twice, or be
 * missing entries that it has acknowledged.
 *
 * @param directory Ratis' {@code current} directory
 * @param configured the index of the last configuration entry that the state machine has applied,
 *     or -1 if it is unknown, as in a state written by an older version
 */
record OutdatedFiles(Path directory, long memberId, LogPosition applied, long configured) {

  /**
   * Throws an exception if a file is missing or outdated.
   *
   * @param term the term stored in the vote file
   * @param last the position of the last entry in the log
   * @param members the latest stored configuration entry as of the state machine's position
   */
  void check(long term, LogPosition last, @Nullable LogEntryProto members)
      throws RaftException.DamagedLog {
    if (applied.term() == 0) {
      return;
    }
    if (members == null || members.getIndex() < Math.min(configured, applied.index())) {
      throw new RaftException.DamagedLog(
          directory.resolve(MembersFile.NAME),
          "the file is missing or outdated, so the members at entry %s are unknown"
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
          directory.resolve(VoteFile.NAME),
          "the file is outdated: its term %s is older than this member's entries".formatted(term));
    }
    // The log may end before the applied index only if a snapshot has replaced it. In that case,
    // the configuration entry has the snapshot's index.
    if (last.index() < applied.index() && members.getIndex() < applied.index()) {
      throw new RaftException.DamagedLog(
          directory,
          ("the newest log file is missing or outdated: entry %s was applied, but is not "
                  + "in the log")
              .formatted(applied.index()));
    }
  }
}
