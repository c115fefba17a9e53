package dev.rowan.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Suite;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Suite.Packages
class DistributionTest {
  @TempDir Path directory;

  /**
   * A script replaces the JVM. It always writes a cache file, but exits successfully only on the
   * given attempt.
   */
  @ParameterizedTest
  @CsvSource({"3, true", "4, false"})
  void failedTrainingIsRetriedAndNeverFailsTheBuild(int succeedingAttempt, boolean cached)
      throws Exception {
    Files.createDirectories(directory.resolve("lib"));
    Path java = Files.createDirectories(directory.resolve("runtime/bin")).resolve("java");
    Files.writeString(
        java,
        "#!/bin/sh\necho >>attempts; echo >lib/alone.aot; [ $(wc -l <attempts) = "
            + succeedingAttempt
            + " ]\n");
    Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwx------"));

    new Distribution(directory).train("alone");

    assertThat(Files.readAllLines(directory.resolve("attempts"))).hasSize(3);
    assertThat(Files.exists(directory.resolve("lib/alone.aot"))).isEqualTo(cached);
  }
}
