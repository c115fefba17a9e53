package dev.rowan.raft;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogSizeTest {
  /**
   * Limits with 1 KiB log files. The log reaches its size limit of 256 files long before it reaches
   * the limit on the number of entries.
   */
  private static final RaftConfig.Limits SMALL_FILES =
      new RaftConfig.Limits(1 << 16, 1_000, 1 << 20, 10_000, 5_000, 1 << 10);

  @TempDir Path directory;

  private static long bytes(Path log) {
    try (Stream<Path> files = Files.walk(log)) {
      return files.mapToLong(file -> file.toFile().length()).sum();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void logIsTruncatedBySizeEvenWithFewEntries() throws Exception {
    try (Cluster cluster = new Cluster(directory, SMALL_FILES, null).begin(1)) {
      for (int i = 0; i < 40; i++) {
        cluster.write(i + "-".repeat(30_000));
      }

      await()
          .atMost(Cluster.PATIENCE)
          .ignoreExceptions()
          .until(() -> bytes(cluster.dir(1).resolve("log")) < 400 << 10);
    }
  }
}
