package dev.rowan.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Ports;
import dev.rowan.harness.Suite;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests compatibility with directories written by earlier releases. */
@Suite.Ci
class OlderVersionTest {
  @TempDir Path directory;

  /**
   * Each archive contains 52 entries in three log files, a learner that was added and removed, and
   * a state machine that lags behind the log.
   */
  @ParameterizedTest
  @ValueSource(strings = {"/version-0.1.zip", "/commit-5028e516.zip"})
  void memberResumesFromDirectoryOfOlderVersion(String archive) throws Exception {
    try (Cluster cluster = new Cluster(directory)) {
      cluster.register(1, Ports.freeAddress());
      unpack(archive, cluster.dir(1));

      cluster.open(1, RaftConfig.Start.NEW);
      cluster.write("after");

      assertThat(cluster.ledger(1).texts())
          .hasSize(53)
          .contains("with a learner")
          .endsWith("alone again", "after");
      assertThat(cluster.member(1).peers()).extracting(Peer::id).containsExactly(1L);
    }
  }

  private static void unpack(String archive, Path to) throws IOException {
    Files.createDirectories(to);
    try (InputStream file = OlderVersionTest.class.getResourceAsStream(archive);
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
