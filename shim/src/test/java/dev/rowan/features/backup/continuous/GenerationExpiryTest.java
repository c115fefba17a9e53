package dev.rowan.features.backup.continuous;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.base.command.Progress;
import dev.rowan.features.backup.archive.ArchiveReport;
import dev.rowan.features.backup.bucket.Bucket;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

final class GenerationExpiryTest extends BackedUpStores {
  private void passDays(Machine machine, int days) {
    for (int day = 0; day < days; day++) {
      machine.put("day", now.toString());
      machine.tick();
      advanceClock(Duration.ofDays(1));
      machine.tick();
    }
  }

  @Test
  void onlyGenerationsOlderThanRetentionPeriodAreDeleted() throws Exception {
    Machine machine = start("a");

    passDays(machine, 10);

    Instant from = now.minus(RETENTION);
    assertThat(restored(time(from)).keys()).containsKey("day");
    assertThat(generations()).containsExactly(4L, 5L, 6L, 7L, 8L, 9L, 10L, 11L);
    assertThat(objects("(claims/)?00000[123].*")).isEmpty();
    assertThat(objects("drills/.*")).hasSizeLessThanOrEqualTo(5);
    assertThat(Instant.ofEpochMilli(machine.archiver.status().state().getOldestMs()))
        .isBetween(from.minus(Duration.ofHours(25)), from);
  }

  @Test
  void crashLoopNeitherFillsTheBucketNorDisplacesGoodGenerations() throws Exception {
    Machine good = start("a");
    passDays(good, 2);
    advanceClock(Duration.ofHours(2));
    good.kill();

    for (int i = 0; i < 25; i++) {
      start("a").kill();
    }

    assertThat(generations()).startsWith(1L, 2L, 3L, 4L).endsWith(27L, 28L).hasSize(3 + 10 + 2);
    assertThat(objects("claims/.*")).hasSize(15);
  }

  @Test
  void repeatedCrashesDuringSnapshotLeaveOnlyOneUnfinishedGeneration() throws Exception {
    start("a").kill();
    advanceClock(Duration.ofDays(30));
    for (int i = 0; i < 5; i++) {
      Machine machine = open("a");
      machine.bucket.refused = call -> call.matches("put .*/ready");
      machine.tick();
      assertThat(machine.archiver.status().state().getLagMs())
          .isGreaterThan(Duration.ofDays(30).toMillis());
      machine.kill();
    }

    assertThat(generations()).containsExactly(1L);
    assertThat(objects(".*/snapshot")).hasSize(2);
  }

  @Test
  void latestTwoGenerationsAndLastVerifiedGenerationNeverExpire() throws Exception {
    Machine drilled = start("a");
    drilled.tick(7);
    drilled.kill();

    for (int i = 0; i < 4; i++) {
      Machine machine = open("a");
      machine.bucket.refused = call -> call.startsWith("put drills/");
      machine.tick();
      advanceClock(Duration.ofDays(30));
      machine.archiver.beat();
      machine.kill();
    }
    assertThat(generations()).containsExactly(1L, 4L, 5L);
  }

  @Test
  void forwardClockJumpDoesNotExpireGenerations() throws Exception {
    Machine machine = start("a");
    passDays(machine, 4);
    now = now.plus(Duration.ofDays(30));
    machine.tick(2);
    machine.kill();
    start("a").tick();
    assertThat(generations()).startsWith(1L, 2L, 3L, 4L, 5L, 6L);
  }

  @Test
  void crashLoopWithWritesRetainsEveryGeneration() throws Exception {
    for (int i = 0; i < 15; i++) {
      Machine machine = start("a");
      machine.put("key", "" + i);
      machine.tick();
      machine.kill();
    }
    assertThat(generations()).hasSize(15);
  }

  @Test
  void partlyDeletedGenerationIsNotReportedAsDamaged() throws Exception {
    Machine machine = start("a");
    machine.bucket.refused = call -> call.matches("delete 000001-.*/0.*");
    passDays(machine, 9);
    assertThat(objects("000001-.*")).isNotEmpty().noneMatch(name -> name.endsWith("ready"));
    assertThat(ArchiveReport.verify(archive(), Progress.IGNORED)).doesNotContain("000001-");
  }

  @Test
  void generationWithDamagedReadyFileIsRetainedAndReported() throws Exception {
    Machine machine = start("a");
    passDays(machine, 3);
    Files.writeString(root().resolve(objects(".*/ready").getFirst()), "damaged");
    passDays(machine, 1);
    assertThat(objects("000001-.*/snapshot")).hasSize(1);
    assertThat(machine.error(BackupTask.AUDIT)).contains("ready is damaged");
  }

  @Test
  void refusedDeletesAreReportedAndBackupContinues() throws Exception {
    Machine machine = start("a");
    machine.bucket.refused = call -> call.startsWith("delete");

    passDays(machine, 9);

    assertThat(machine.error(BackupTask.RETENTION)).startsWith("refused delete");
    assertThat(restored(null)).isEqualTo(machine.content());
  }

  @Test
  void unrelatedFilesInBucketAreNotDeleted() throws Exception {
    Machine machine = start("a");
    String generation = objects(".*/ready").getFirst().replace("ready", "");
    List<String> others =
        List.of("notes.txt", "000001-photos/ready", "claims/form.pdf", generation + "README");
    for (String name : others) {
      Files.createDirectories(root().resolve(name).getParent());
      Files.writeString(root().resolve(name), "mine");
    }

    passDays(machine, 10);

    assertThat(objects(".*")).containsAll(others).doesNotContain(generation + "snapshot");
    assertThat(machine.error(BackupTask.RETENTION)).isNull();
  }

  @Test
  void deletedDirectoryThatIsStillListedDoesNotCauseBusyLoop() throws Exception {
    Machine machine = start("a");
    String first = objects(".*/ready").getFirst().replace("ready", "");
    passDays(machine, 10);
    assertThat(objects(first + ".*")).isEmpty();
    machine.bucket.deletedDirectories = List.of(new Bucket.Entry(first, 0));
    advanceClock(Duration.ofHours(1));
    machine.tick(3);
    assertThat(machine.bucket.calls).contains("get " + first + "ready");
    machine.bucket.calls.clear();

    machine.tick(3);

    assertThat(machine.bucket.calls).noneMatch(call -> call.startsWith("delete " + first));
  }
}
