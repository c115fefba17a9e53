package dev.rowan.features.backup.continuous;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class DrillTest extends BackedUpStores {
  private Machine withChanges() throws Exception {
    Machine machine = open("a");
    machine.put("deleted", "1");
    machine.tick();
    machine.grant(1);
    machine.put("key", "1", 1);
    machine.delete("deleted");
    machine.put("key", "2", 1);
    machine.tick();
    machine.compact();
    machine.put("later", "3");
    machine.tick();
    return machine;
  }

  private long goodDrill(Machine machine) {
    return machine.archiver.status().state().getGoodDrillMs();
  }

  @Test
  void restoreDrillRunsOnceADayAndLeavesNoTemporaryFiles() throws Exception {
    Machine machine = withChanges();

    machine.tick(6);
    long first = goodDrill(machine);
    advanceClock(Duration.ofHours(23));
    machine.tick();

    assertThat(first).isPositive().isEqualTo(goodDrill(machine));
    assertThat(directory.resolve("a").toFile().list())
        .allMatch(name -> name.startsWith("rowan.db"));
    advanceClock(Duration.ofHours(1));
    machine.tick();
    assertThat(goodDrill(machine)).isGreaterThan(first);
  }

  @Test
  void recentRestoreDrillIsNotRepeatedAfterRestart() throws Exception {
    Machine machine = withChanges();
    machine.tick(6);
    machine.kill();

    Machine restarted = start("a");
    restarted.tick(10);

    assertThat(goodDrill(restarted)).isPositive().isEqualTo(goodDrill(machine));
  }

  @Test
  void missingSegmentFailsRestoreDrillAndTriggersNewGeneration() throws Exception {
    Machine machine = withChanges();
    Files.delete(root().resolve(segments().getFirst()));

    machine.tick(6);

    assertThat(machine.error(BackupTask.DRILL)).contains("segment 1 of generation", "is missing");
    assertThat(goodDrill(machine)).isZero();
    assertThat(restored(null)).isEqualTo(machine.content());
    advanceClock(Duration.ofHours(1));
    machine.tick();
    assertThat(machine.error(BackupTask.DRILL)).isNull();
    assertThat(goodDrill(machine)).isPositive();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "UPDATE log SET value = x'00' WHERE version > 0 | its keys",
        "DELETE FROM meta WHERE bucket = 'lease' | its leases"
      })
  void drillFailsWhenStoreDiffersFromArchive(String damage, String found) throws Exception {
    Machine machine = withChanges();
    await().until(() -> !machine.has(2) && !machine.has(3));
    try (Connection file = DriverManager.getConnection("jdbc:sqlite:" + disk("a").file());
        Statement statement = file.createStatement()) {
      statement.execute("PRAGMA busy_timeout = 30000");
      statement.execute(damage);
    }

    machine.tick(6);

    assertThat(machine.error(BackupTask.DRILL)).contains("differs from the store", found);
  }

  @Test
  void interruptedDownloadIsNotTreatedAsDamage() throws Exception {
    Machine machine = withChanges();
    machine.bucket.responseLost = call -> call.matches("get .*/snapshot");

    machine.tick(7);

    assertThat(machine.error(BackupTask.DRILL)).startsWith("downloading");
    assertThat(generations()).containsExactly(1L);
  }
}
