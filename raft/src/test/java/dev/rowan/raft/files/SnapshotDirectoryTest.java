package dev.rowan.raft.files;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.raft.transport.PeerError;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotDirectoryTest {
  @TempDir Path path;

  @Test
  void writingSnapshotRequiresMoreFreeSpaceThanItsSize() throws Exception {
    SnapshotDirectory directory = new SnapshotDirectory(0xabc, path, 0);
    long mostOfTheDisk = Files.getFileStore(path).getUsableSpace() / 10 * 9;

    directory.checkRoomFor(mostOfTheDisk);

    assertThatThrownBy(() -> directory.checkRoomToWrite(mostOfTheDisk))
        .hasMessageContaining("(member abc) has")
        .isInstanceOf(PeerError.class)
        .hasMessageContaining("no room for a copy of the store");
  }
}
