package dev.rowan.features.backup.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.base.command.CommandException;
import dev.rowan.features.backup.snapshot.bolt.BoltWriter;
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
class EtcdDirectoryTest {
  @TempDir Path directory;

  /**
   * Without the write-ahead log, it is impossible to tell whether the store file contains every
   * change.
   */
  @Test
  void walInSeparateDirectoryIsAcceptedButMissingWalIsRejected() throws Exception {
    Path store = Files.createDirectories(directory.resolve("member/snap")).resolve("db");
    try (FileChannel channel =
        FileChannel.open(store, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      BoltWriter writer = new BoltWriter(channel);
      writer.bucket(EtcdBuckets.META);
      writer.finish();
    }
    Path log = Files.createDirectory(directory.resolve("log"));

    assertThat(EtcdDataDirectory.lacksLog(directory)).isTrue();
    assertThatThrownBy(() -> EtcdDataDirectory.store(directory, null))
        .isInstanceOf(CommandException.class)
        .hasMessageStartingWith(
            directory.resolve("member/wal") + " contains no etcd write-ahead log")
        .hasMessageEndingWith("--wal-dir DIR");
    assertThatThrownBy(() -> EtcdDataDirectory.store(directory, log))
        .hasMessageStartingWith(log + " contains no etcd write-ahead log");

    Files.createFile(log.resolve("0.wal"));
    assertThat(EtcdDataDirectory.store(directory, log)).isEqualTo(store);
  }
}
