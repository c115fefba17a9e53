package dev.rowan.features.backup.continuous;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.base.command.Progress;
import dev.rowan.features.backup.archive.Archive;
import dev.rowan.features.backup.archive.ArchiveKeys;
import dev.rowan.features.backup.archive.ArchiveReport;
import dev.rowan.proto.rowanpb.Pulse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which store is allowed to write to an archive. */
final class FenceTest extends BackedUpStores {
  private Content archiveSome(String disk) throws Exception {
    Machine machine = start(disk);
    machine.put("a", disk);
    machine.put("b", disk);
    machine.tick();
    Content content = machine.content();
    machine.kill();
    return content;
  }

  @Test
  void emptyStoreDoesNotReplaceABackup() throws Exception {
    Content archived = archiveSome("lost");
    List<String> before = objects(".*");

    Machine empty = start("empty");
    for (int i = 0; i < 10; i++) {
      empty.put("other", "x");
      empty.tick();
    }

    assertThat(empty.error(BackupTask.SNAPSHOT)).contains("holds another store", "--backup-url");
    assertThat(objects(".*")).isEqualTo(before);
    assertThat(restored(null)).isEqualTo(archived);
  }

  @Test
  void staleStoreIsStillRefusedAfterCatchingUpAndRestarting() throws Exception {
    var _ = archiveSome("a");
    copyDisk("a", "stale");
    Content archived = archiveSome("a");

    Machine stale = start("stale");
    for (int i = 0; i < 20; i++) {
      stale.put("a", "stale");
      stale.put("b", "stale");
    }
    stale.compact();
    await().until(() -> !stale.has(archived.revision()) && !stale.has(archived.revision() - 1));
    stale.tick(7);
    stale.kill();
    Machine restarted = start("stale");

    assertThat(restarted.error(BackupTask.SNAPSHOT)).contains("has writes that this store lacks");
    assertThat(restored(null)).isEqualTo(archived);
    assertThat(start("a").error(BackupTask.SNAPSHOT)).isNull();
  }

  @Test
  void staleStoreIsRefusedEvenIfItsRevisionIsAheadOfArchive() throws Exception {
    var _ = archiveSome("a");
    copyDisk("a", "stale");
    Content archived = archiveSome("a");
    Machine offline = open("stale");
    for (int i = 0; i < 20; i++) {
      offline.put("other", "" + i);
    }
    offline.kill();

    Machine stale = start("stale");

    assertThat(stale.error(BackupTask.SNAPSHOT)).contains("has writes that this store lacks");
    assertThat(restored(null)).isEqualTo(archived);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void twoCopiesOfOneStoreNeverMixTheirWrites(boolean unconditional) throws Exception {
    var _ = archiveSome("a");
    Machine first = start("a");
    first.tick();
    try (Connection file = DriverManager.getConnection("jdbc:sqlite:" + disk("a").file());
        Statement statement = file.createStatement()) {
      Files.createDirectory(directory.resolve("copy"));
      statement.execute("VACUUM INTO '" + disk("copy").file() + "'");
    }
    Machine second = open("copy");
    first.bucket.unconditional = unconditional;
    second.bucket.unconditional = unconditional;
    second.tick();

    for (int i = 0; i < 10; i++) {
      first.put("writer", "first");
      first.put("first", "" + i);
      first.tick();
      second.put("writer", "second");
      second.tick();
    }

    assertThat(second.error(BackupTask.SNAPSHOT)).contains("has writes that this store lacks");
    assertThat(restored(null)).isEqualTo(first.content());
    assertThat(ArchiveReport.verify(archive(), Progress.IGNORED)).contains("ok from");
  }

  @Test
  void restoredStoreReplacesOriginalStoreAsArchiveWriter() throws Exception {
    var _ = archiveSome("old");
    restoreInto("new", revision(2));

    Machine restored = startAsSuccessor("new");
    restored.put("after", "the restore");
    restored.tick();
    Machine old = start("old");

    assertThat(restored(null)).isEqualTo(restored.content());
    assertThat(old.error(BackupTask.SNAPSHOT)).contains("holds another store");
    restored.kill();
    assertThat(start("new").error(BackupTask.SNAPSHOT)).isNull();
  }

  @Test
  void restoredCopyCannotWriteToArchiveOfActiveStore() throws Exception {
    Machine live = start("live");
    restoreInto("copy", null);
    live.put("a", "1");
    live.tick();

    Machine copy = start("copy");
    live.put("a", "2");
    live.tick(7);

    assertThat(copy.error(BackupTask.SNAPSHOT)).contains("archived after its restore");
    assertThat(restored(null)).isEqualTo(live.content());
  }

  @Test
  void crashBeforeFirstSnapshotDoesNotBlockNextRestore() throws Exception {
    var _ = archiveSome("old");
    restoreInto("first", null);
    Machine first = open("first");
    first.bucket.refused = call -> call.matches("put .*/ready");
    first.tick(4);
    first.kill();
    restoreInto("second", null);

    Machine second = startAsSuccessor("second");

    assertThat(second.error(BackupTask.SNAPSHOT)).isNull();
    assertThat(objects(".*/snapshot")).hasSize(2);
  }

  @Test
  void restoredCopyCannotWriteToArchiveOfIdleRunningStore() throws Exception {
    Machine live = start("live");
    restoreInto("copy", null);
    Machine copy = open("copy");
    copy.put("a", "of the copy");
    for (int i = 0; i < 20; i++) {
      live.tick();
      copy.archiver.maintainGenerations();
    }
    assertThat(copy.error(BackupTask.SNAPSHOT)).contains("another store that runs");
    assertThat(generations()).containsExactly(1L);

    live.kill();
    copy.tick(12);
    assertThat(restored(null)).isEqualTo(copy.content());
  }

  /**
   * The member that is restarted with --force-new-cluster may have the same revision as the
   * archive, but different data.
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void forcedNewClusterResumesBackupEvenIfArchiveIsAhead(boolean sameRevision) throws Exception {
    roles = _ -> new WriterRole(() -> true, true, 0);
    var _ = archiveSome("leader");
    copyDisk("leader", "survivor");
    Machine leader = open("leader");
    leader.tick(5);
    leader.put("lost", "1");
    leader.tick();
    leader.kill();
    if (sameRevision) {
      Machine early = open("survivor");
      early.put("other", "1");
      early.kill();
    }
    roles = _ -> new WriterRole(() -> true, true, 0, true);

    Machine forced = start("survivor");
    forced.kill(); // The former writer's heartbeat hasn't timed out yet.
    roles = _ -> new WriterRole(() -> true, true, 0);

    Machine survivor = open("survivor");
    survivor.put("new", "1");
    survivor.tick(5);

    assertThat(survivor.error(BackupTask.SNAPSHOT)).isNull();
    assertThat(restored(null)).isEqualTo(survivor.content());
  }

  @Test
  void formerLeaderReleasesArchiveEvenIfItsLastUploadHangs() throws Exception {
    var leads = new AtomicBoolean(true);
    roles = _ -> new WriterRole(leads::get, true, 0);
    Machine former = start("a");
    former.tick();

    leads.set(false);
    former.archiver.beat();
    former.archiver.beat();

    assertThat(former.archiver.isWriting()).isTrue();
    try (Archive archive = archive().open()) {
      assertThat(archive.heartbeat()).extracting(Pulse::getState).isEqualTo(Pulse.State.YIELDED);
    }
  }

  @Test
  void leaderThatIsElectedAgainRetriesWithoutItsEarlierDelay() throws Exception {
    start("other").kill();
    var leads = new AtomicBoolean(true);
    roles = _ -> new WriterRole(leads::get, true, 0);
    Machine member = start("a");
    assertThat(member.error(BackupTask.SNAPSHOT)).contains("holds another store");
    leads.set(false);
    member.tick();
    Files.move(root(), directory.resolve("moved"));
    Files.createDirectory(root());

    leads.set(true);
    member.tick();

    assertThat(member.archiver.isWriting()).isTrue();
  }

  @Test
  void formerLeaderUploadsNoSegmentOnceNewLeaderStartsArchiving() throws Exception {
    start("a").kill();
    copyDisk("a", "b");
    var leads = new AtomicBoolean(true);
    roles = _ -> new WriterRole(leads::get, true, 0);
    Machine former = startAsSuccessor("a");
    leads.set(false);
    former.archiver.beat();
    former.archiver.beat();
    roles = _ -> new WriterRole(() -> true, true, 0);
    Machine next = open("b");
    next.archiver.maintainGenerations();
    assertThat(next.archiver.isWriting()).isTrue();
    List<String> segments = segments();

    leads.set(true);
    former.put("late", "1");
    var _ = former.archiver.archiveChanges();

    assertThat(segments()).isEqualTo(segments);
    assertThat(former.error(BackupTask.SEGMENT)).contains("another process has started generation");
  }

  @Test
  void leaderThatIsDeposedWhileExaminingTheArchiveClaimsNoGeneration() throws Exception {
    var leads = new AtomicBoolean(true);
    roles = _ -> new WriterRole(leads::get, true, 0);
    Machine former = start("a");
    former.bucket.calls.clear();
    former.bucket.refused =
        call -> {
          if (call.startsWith("get claims/")) {
            leads.set(false);
          }
          return false;
        };

    advanceClock(Duration.ofDays(1));
    former.archiver.maintainGenerations();

    assertThat(leads).isFalse();
    assertThat(former.bucket.calls).noneMatch(call -> call.startsWith("put claims/"));
  }

  /** The leader is deposed while its claim is in flight, after an earlier claim has failed. */
  @Test
  void outdatedClaimDoesNotSupersedeGenerationOfNewLeader() throws Exception {
    start("a").kill();
    copyDisk("a", "b");
    var leads = new AtomicBoolean(true);
    roles = _ -> new WriterRole(leads::get, true, 0);
    Machine former = startAsSuccessor("a");
    roles = _ -> new WriterRole(() -> true, true, 0);
    Machine next = open("b");
    former.bucket.refused = call -> call.startsWith("put claims/");
    advanceClock(Duration.ofDays(1));
    former.tick();
    former.bucket.refused =
        call -> {
          if (call.startsWith("put claims/") && leads.getAndSet(false)) {
            former.archiver.beat();
            former.archiver.beat();
            next.archiver.maintainGenerations();
          }
          return false;
        };

    advanceClock(INTERVAL);
    former.archiver.maintainGenerations();
    next.put("late", "1");
    next.tick();

    assertThat(restored(null).keys()).containsKey("late");
  }

  /**
   * Starts a store, archives three keys whose leases expire at different times, and kills the
   * store.
   */
  private void archiveLeases(String disk) throws Exception {
    Machine live = start(disk);
    for (long lease = 1; lease <= 3; lease++) {
      live.grant(lease, Machine.LEASE_SECONDS * lease);
      live.put("leased" + lease, "", lease);
    }
    live.tick();
    live.kill();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void originalStoreResumesBackupUnlessClientsWroteToItsReplacement(boolean written)
      throws Exception {
    archiveLeases("live");
    assertThat(restoreIfEmpty("spare")).isTrue();
    Machine spare = open("spare");
    spare.expireLeases();
    spare.tick();
    if (written) {
      spare.put("client", "of the spare");
    }
    spare.expireLeases();
    spare.kill(); // The lease expiration hasn't been uploaded yet.
    spare = start("spare");
    spare.expireLeases();
    spare.tick();

    Machine live = open("live");
    live.put("client", "of the live store");
    live.tick(2);

    assertThat(restored(null).keys()).isEqualTo((written ? spare : live).content().keys());
  }

  @Test
  void replacedStoreDoesNotResumeBackupWhenItsLeaseExpires() throws Exception {
    archiveLeases("replaced");
    assertThat(restoreIfEmpty("new")).isTrue();
    Machine replacement = start("new");
    Machine replaced = open("replaced");
    replaced.expireLeases();

    for (int i = 0; i < 10; i++) {
      replacement.tick();
      replaced.archiver.maintainGenerations();
    }

    assertThat(generations()).containsExactly(1L, 2L);
  }

  @Test
  void keyFileReplacedWhileServerIsRunningIsReported() throws Exception {
    Path file = Files.writeString(directory.resolve("key"), "11".repeat(32));
    keys = ArchiveKeys.read(file);
    Machine machine = start("a");
    assertThat(machine.error(BackupTask.KEY)).isNull();

    Files.writeString(file, "22".repeat(32));
    advanceClock(Duration.ofHours(1));
    machine.tick();

    assertThat(machine.error(BackupTask.KEY)).contains("add that key");
  }

  /**
   * The older version (commit 937e1c2c) wrote fewer fields and no heartbeat. It also kept no record
   * of the archive in the store.
   */
  @Test
  void backupResumesImmediatelyOnArchiveFromOlderVersion() throws Exception {
    Content archived = archiveSome("a");
    Files.delete(root().resolve("alive"));
    for (String name : objects("claims/.*|.*/ready")) {
      Path file = root().resolve(name);
      Files.writeString(
          file,
          Files.readString(file).replaceAll(",\\s*\"(pulse_ms|place|running_ms)\": \"\\d+\"", ""));
    }
    try (Connection file = DriverManager.getConnection("jdbc:sqlite:" + disk("a").file());
        Statement statement = file.createStatement()) {
      assertThat(statement.executeUpdate("DELETE FROM meta WHERE bucket = 'backup'")).isEqualTo(1);
    }

    start("a").kill();
    start("a").kill();

    assertThat(generations()).containsExactly(1L, 2L, 3L);
    assertThat(restored(null)).isEqualTo(archived);
  }

  @Test
  void damagedSegmentDoesNotPreventBackupAfterRestart() throws Exception {
    Content archived = archiveSome("a");
    Files.writeString(root().resolve(segments().getLast()), "damaged");

    assertThat(start("a").error(BackupTask.SNAPSHOT)).isNull();
    assertThat(restored(null)).isEqualTo(archived);
  }

  @Test
  void backupResumesAfterRestartDespiteUnreadableHeartbeat() throws Exception {
    Content archived = archiveSome("a");
    Machine again = open("a");
    again.bucket.refused = call -> call.equals("get alive");

    again.tick();

    assertThat(generations()).containsExactly(1L, 2L);
    assertThat(restored(null)).isEqualTo(archived);
  }

  @Test
  void restoreWaitsWhileOriginalStoreRunsEvenIfBucketIsFull() throws Exception {
    Machine live = start("a");
    var restore =
        new EmptyStoreRestore(
            config(disk("b")),
            () -> {
              FaultyBucket full = new FaultyBucket(archive().bucket().open());
              full.refused = call -> call.startsWith("put ");
              return new Archive(full, keys, "archive");
            },
            clocks,
            () -> false);

    for (int i = 0; i < 12; i++) {
      live.bucket.refused = i < 2 ? _ -> false : call -> call.startsWith("put ");
      live.tick();
      assertThat(restore.attempt(disk("b"))).isFalse();
    }
  }

  @Test
  void backupContinuesUntilUnreadableGenerationIsReplaced() throws Exception {
    Machine live = start("a");
    live.bucket.refused = call -> call.matches("get 000001-.*/ready");
    live.tick(7);
    live.put("a", "1");
    live.tick();
    assertThat(restored(null)).isEqualTo(live.content());

    live.tick(30);
    assertThat(generations()).containsExactly(1L, 2L);
  }

  @Test
  void unreadableSegmentIsReportedButDoesNotBlockRestoreDrills() throws Exception {
    var _ = archiveSome("a");
    Machine again = open("a");
    again.bucket.refused = call -> call.matches("get 000001-.*/00000001-.*");

    for (int i = 0; i < 5; i++) {
      again.tick(7);
      advanceClock(Duration.ofHours(1));
    }

    assertThat(again.error(BackupTask.DRILL)).contains("000001");
    assertThat(again.archiver.status().state().getGoodDrillMs()).isPositive();

    again.bucket.repair();
    again.tick();

    assertThat(again.archiver.status().state().getFailingList()).isEmpty();
  }

  @Test
  void missingLastSegmentOfOlderGenerationIsReported() throws Exception {
    var _ = archiveSome("a");
    Machine again = start("a");
    Files.delete(root().resolve(segments().getLast()));

    advanceClock(Duration.ofHours(1));
    again.tick();

    assertThat(again.error(BackupTask.AUDIT)).contains("has lost its last segments");
  }

  @Test
  void idleStoreReportsNoLossAfterGenerationsExpire() throws Exception {
    Machine live = start("a");
    for (int day = 0; day < 10; day++) {
      advanceClock(Duration.ofDays(1));
      live.tick(2);
    }

    assertThat(generations()).doesNotContain(1L);
    try (Archive archive = archive().open()) {
      assertThat(archive.missingDataWarning()).isEmpty();
    }
  }
}
