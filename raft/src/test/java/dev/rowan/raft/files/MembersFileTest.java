package dev.rowan.raft.files;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.raft.LogPosition;
import dev.rowan.raft.Peer;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MembersFileTest {
  @TempDir Path directory;

  private static LogEntryProto members(long index) {
    Peer peer = new Peer(index, "10.0.0.1:2380", Peer.Role.VOTER);
    return Peers.entry(new LogPosition(0, index), List.of(peer));
  }

  private Segment segment(long... changes) {
    List<LogEntryProto> entries =
        java.util.Arrays.stream(changes).mapToObj(MembersFileTest::members).toList();
    return new Segment(SegmentFile.open(directory, 1), 50, new TreeMap<>(), entries, 0);
  }

  @Test
  void latestMembershipIsSavedBeforeSegmentIsDeleted() throws Exception {
    MembersFile.save(directory, segment(3, 7));
    MembersFile.save(directory, segment());
    assertThat(MembersFile.read(directory)).isEqualTo(members(7));

    MembersFile.write(directory, members(20));
    MembersFile.save(directory, segment(9));
    assertThat(MembersFile.read(directory)).isEqualTo(members(20));
  }
}
