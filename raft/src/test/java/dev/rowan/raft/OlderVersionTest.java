package dev.rowan.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import dev.rowan.harness.Ports;
import dev.rowan.proto.raftpb.AppendReply;
import dev.rowan.proto.raftpb.AppendRequest;
import dev.rowan.proto.raftpb.ElectReply;
import dev.rowan.proto.raftpb.ElectRequest;
import dev.rowan.proto.raftpb.LogEntry;
import dev.rowan.proto.raftpb.SnapshotReply;
import dev.rowan.proto.raftpb.SnapshotRequest;
import dev.rowan.proto.raftpb.VoteReply;
import dev.rowan.proto.raftpb.VoteRequest;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.apache.ratis.proto.RaftProtos;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Members and data of version 0.1, which runs on Apache Ratis 3.3. */
class OlderVersionTest {
  /** Our messages, and Ratis' names of them. */
  private static final Map<Descriptor, String> MESSAGES =
      Map.of(
          LogEntry.getDescriptor(), "LogEntryProto",
          VoteRequest.getDescriptor(), "RequestVoteRequestProto",
          VoteReply.getDescriptor(), "RequestVoteReplyProto",
          AppendRequest.getDescriptor(), "AppendEntriesRequestProto",
          AppendReply.getDescriptor(), "AppendEntriesReplyProto",
          SnapshotRequest.getDescriptor(), "InstallSnapshotRequestProto",
          SnapshotReply.getDescriptor(), "InstallSnapshotReplyProto",
          ElectRequest.getDescriptor(), "StartLeaderElectionRequestProto",
          ElectReply.getDescriptor(), "StartLeaderElectionReplyProto");

  @TempDir Path folder;

  @Test
  void eachFieldHasTheNumberAndTypeThatItHasThere() {
    MESSAGES.forEach(
        (ours, name) -> compare(ours, RaftProtos.getDescriptor().findMessageTypeByName(name)));
  }

  private static void compare(
      Descriptor ours,
      org.apache.ratis.thirdparty.com.google.protobuf.Descriptors.Descriptor theirs) {
    for (FieldDescriptor field : ours.getFields()) {
      var other = theirs.findFieldByNumber(field.getNumber());
      assertThat(other).as(field.getFullName()).isNotNull();
      assertThat(other.getType().name()).isEqualTo(field.getType().name());
      assertThat(other.isRepeated()).isEqualTo(field.isRepeated());
      if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
        compare(field.getMessageType(), other.getMessageType());
      } else if (field.getJavaType() == FieldDescriptor.JavaType.ENUM) {
        compare(field.getEnumType(), other.getEnumType());
      }
    }
  }

  private static void compare(
      EnumDescriptor ours,
      org.apache.ratis.thirdparty.com.google.protobuf.Descriptors.EnumDescriptor theirs) {
    assertThat(ours.getValues()).hasSameSizeAs(theirs.getValues());
  }

  /** 52 entries in three files, a learner that came and went, and a state that is behind them. */
  @Test
  void aFolderThatItWroteIsContinued() throws Exception {
    try (Cluster cluster = new Cluster(folder)) {
      cluster.name(1, Ports.freeAddress());
      unpack(cluster.folder(1));

      cluster.open(1, RaftConfig.Start.NEW);
      cluster.write("after");

      assertThat(cluster.ledger(1).texts())
          .hasSize(53)
          .contains("with a learner")
          .endsWith("alone again", "after");
      assertThat(cluster.member(1).peers()).extracting(Peer::id).containsExactly(1L);
    }
  }

  private static void unpack(Path to) throws IOException {
    Files.createDirectories(to);
    try (InputStream file = OlderVersionTest.class.getResourceAsStream("/version-0.1.zip");
        ZipInputStream zip = new ZipInputStream(Objects.requireNonNull(file))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        Path target = to.resolve(entry.getName());
        if (entry.isDirectory()) {
          Files.createDirectories(target);
        } else {
          Files.copy(zip, target);
        }
      }
    }
  }
}
