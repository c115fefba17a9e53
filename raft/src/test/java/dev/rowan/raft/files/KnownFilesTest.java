package dev.rowan.raft.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.raft.Cluster;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KnownFilesTest {
  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"raft.db", "snapshots/2-16-1/state.bin", "log/1", "log", "member.new"})
  void directoryContainingForeignFileIsRejected(String name) throws Exception {
    Path theirs = directory.resolve(name);
    Files.createDirectories(theirs.getParent());
    Files.writeString(theirs, "theirs");

    assertThatThrownBy(() -> KnownFiles.checkUnused(directory))
        .isInstanceOf(RaftException.WrongDirectory.class)
        .hasMessageContaining("it contains " + Path.of(name).getName(0));
  }

  @Test
  void directoryLeftByInterruptedFirstStartupIsAccepted() throws Exception {
    try (Cluster cluster = Cluster.of(1, directory)) {
      cluster.close(1);
      Path volume = Files.createDirectory(directory.resolve("volume"));
      Files.createDirectory(volume.resolve("lost+found"));
      Files.createDirectory(volume.resolve("log"));
      Files.writeString(
          volume.resolve("member.new"),
          Files.readString(cluster.dir(1).resolve("member")).replace("true", "false"));

      KnownFiles.checkUnused(volume);
    }
  }

  @Test
  void startupDeletesSnapshotsButNoOtherFiles() throws Exception {
    try (Cluster cluster = Cluster.of(1, directory)) {
      cluster.close(1);
      Path snapshots = RaftDirectory.snapshots(cluster.dir(1));
      for (String name : List.of("to-1", "from-2", "from-2-wal", "received-1-2.members.new")) {
        Files.writeString(snapshots.resolve(name), "left");
      }
      Path backup = Files.writeString(snapshots.resolve("backup.db"), "theirs");
      Files.writeString(Files.createDirectory(snapshots.resolve("to-3")).resolve("to-4"), "theirs");
      Files.createSymbolicLink(snapshots.resolve("received-9-9"), backup);

      cluster.open(1, RaftConfig.Start.NEW);

      assertThat(snapshots.toFile().list())
          .containsExactlyInAnyOrder("backup.db", "to-3", "received-9-9");
      assertThat(snapshots.resolve("to-3/to-4")).hasContent("theirs");
    }
  }
}
