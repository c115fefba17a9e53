package dev.rowan.features.backup.continuous;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Directories;
import dev.rowan.harness.Seed;
import dev.rowan.harness.Suite;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks the guarantees of a continuous backup in randomly generated scenarios. */
@Suite.Ci
final class BackupSimulationTest {

  @TempDir Path directory;

  @Test
  void backupGuaranteesHoldInRandomScenarios() throws InterruptedException {
    check(60);
  }

  @Test
  @Suite.Backup
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void backupGuaranteesHoldInManyRandomScenarios() throws InterruptedException {
    check(Integer.getInteger("rowan.backup.histories", 500));
  }

  /**
   * In the scenario with this seed, the bucket rejects one list request during the first {@code
   * ArchiveAudit}, which checks that the archive can be restored.
   */
  @Test
  void auditInterruptedByBucketErrorIsRetriedSoon() throws Exception {
    SimulatedBackup.run(2257, directory);
  }

  /** In this scenario, the audit can't download the {@code ready} object of any generation. */
  @Test
  void auditThatCannotReadAGenerationIsRetriedSoon() throws Exception {
    SimulatedBackup.run(182224553, directory);
  }

  private void check(int count) throws InterruptedException {
    long first = Seed.get();
    List<Future<?>> histories = new ArrayList<>();
    List<String> broken = new ArrayList<>();
    try (ExecutorService threads = Executors.newFixedThreadPool(3)) {
      for (int i = 0; i < count; i++) {
        long seed = first + i;
        histories.add(threads.submit(() -> run(seed)));
      }
      for (Future<?> history : histories) {
        try {
          history.get();
        } catch (ExecutionException e) {
          System.out.println(e.getCause().getMessage());
          broken.add(e.getCause().getMessage());
        }
      }
    }
    System.out.printf("%s histories, %s broke a promise%n", count, broken.size());
    assertThat(broken).isEmpty();
  }

  private Path run(long seed) throws Exception {
    Path own = directory.resolve("history-" + seed);
    try {
      SimulatedBackup.run(seed, own);
    } finally {
      Directories.delete(own);
    }
    return own;
  }
}
