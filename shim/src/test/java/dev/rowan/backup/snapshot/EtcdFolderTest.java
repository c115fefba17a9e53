package dev.rowan.backup.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.backup.snapshot.bolt.BoltWriter;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests with a synthetic etcd data directory. PredecessorIT covers the directories of real etcd
 * servers.
 */
class EtcdFolderTest {
  @TempDir Path folder;

  /**
   * Without the write-ahead log, it is impossible to tell whether the store file contains every
   * change.
   */
  @Test
  void walInSeparateDirectoryIsAcceptedButMissingWalIsRejected() throws Exception {
    Path store = Files.createDirectories(folder.resolve("member/snap")).resolve("db");
    try (FileChannel channel =
        FileChannel.open(store, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      BoltWriter writer = new BoltWriter(channel);
      writer.bucket(EtcdBuckets.META);
      writer.finish();
    }
    Path log = Files.createDirectory(folder.resolve("log"));

    assertThat(EtcdFolder.lacksLog(folder)).isTrue();
    assertThatThrownBy(() -> EtcdFolder.store(folder, null))
        .isInstanceOf(CommandException.class)
        .hasMessageStartingWith(folder.resolve("member/wal") + " contains no etcd write-ahead log")
        .hasMessageEndingWith("--wal-dir DIR");
    assertThatThrownBy(() -> EtcdFolder.store(folder, log))
        .hasMessageStartingWith(log + " contains no etcd write-ahead log");

    Files.createFile(log.resolve("0.wal"));
    assertThat(EtcdFolder.store(folder, log)).isEqualTo(store);
  }
}
