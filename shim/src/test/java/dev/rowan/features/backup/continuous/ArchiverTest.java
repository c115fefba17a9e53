package dev.rowan.features.backup.continuous;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.base.etcd.Replies;
import dev.rowan.dialects.LogRow;
import dev.rowan.features.backup.archive.ArchiveKeys;
import dev.rowan.features.backup.archive.Segments;
import dev.rowan.harness.Seed;
import dev.rowan.harness.Suite;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.CompactionResponse;
import dev.rowan.store.StoreConfig;
import dev.rowan.store.request.Credentials;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what is archived, both in normal operation and while the bucket is failing. */
@Suite.Seeds
final class ArchiverTest extends BackedUpStores {
  @Test
  void restorePreservesRevisionsAndLeases() throws Exception {
    Machine machine = open("a");
    machine.grant(1);
    machine.put("before", "1", 1);
    machine.tick();
    machine.grant(2);
    machine.put("leased", "2", 2);
    machine.put("gone", "3");
    machine.tick();
    machine.revoke(1);
    machine.delete("gone");
    machine.tick();

    Content restored = restored(null);

    assertThat(restored).isEqualTo(machine.content());
    assertThat(restored.keys()).containsOnlyKeys("leased");
    assertThat(restored.row("leased").leaseId()).isEqualTo(2);
    assertThat(restored.leases()).hasSize(1);
  }

  @Test
  void changesSpanningSeveralPagesAreUploadedAsOneSegment() throws Exception {
    Machine machine = start("a");
    machine.grant(1);
    for (int i = 0; i < 2 * Segments.PAGE_ROWS + 1; i++) {
      machine.put("key" + i, "x", 1);
    }

    machine.tick();

    assertThat(segments()).hasSize(1);
    assertThat(restored(null)).isEqualTo(machine.content());
  }

  @Test
  void idleStoreSendsOnlyHeartbeatsAndOneListRequestPerMinute() throws Exception {
    Machine machine = start("a");
    machine.tick(12);
    machine.bucket.calls.clear();

    machine.tick(60);

    assertThat(machine.bucket.calls).filteredOn("put alive"::equals).hasSize(60);
    assertThat(machine.bucket.calls)
        .filteredOn(call -> !call.equals("put alive"))
        .hasSize(40)
        .allMatch(
            call -> call.matches("list (claims|000001-.*)/|get (claims/000001|000001-.*/ready)"));
    assertThat(machine.archiver.status().state().getLagMs()).isZero();
  }

  @Test
  void snapshotIsConsistentDespiteConcurrentWrites() throws Exception {
    Machine machine = open("a");
    CompletableFuture<Void> writes =
        CompletableFuture.runAsync(() -> {
          for (int i = 0; i < 2_000; i++) {
            machine.put("key" + i % 100, "" + i);
          }
        });
    await().until(() -> machine.revision() > 100);

    machine.tick();
    writes.join();
    machine.tick();

    assertThat(restored(null)).isEqualTo(machine.content());
  }

  @Test
  void bucketOutageIsReportedAndLosesNoWrites() throws Exception {
    Machine machine = start("a");
    machine.bucket.refused = _ -> true;
    for (int i = 0; i < 9; i++) {
      machine.put("key", "" + i);
      machine.compact();
      machine.tick();
    }

    assertThat(machine.error(BackupTask.SEGMENT)).startsWith("refused");
    assertThat(machine.archiver.status().state().getLagMs()).isEqualTo(90_000);
    assertThat(machine.archiver.status().state().getFailingList()).contains("segment");

    machine.bucket.repair();
    machine.tick();

    assertThat(machine.error(BackupTask.SEGMENT)).isNull();
    assertThat(generations()).containsExactly(1L);
    assertThat(restored(revision(5)).row("key").value().toStringUtf8()).isEqualTo("3");
    await().until(() -> !machine.has(5));
  }

  @Test
  void backupContinuesAfterAnAbortedUploadClosedItsFile() throws Exception {
    Machine machine = start("a");
    machine.put("a", "1");
    machine.bucket.aborted = call -> call.startsWith("put 000001-");
    machine.tick();
    assertThat(machine.error(BackupTask.SEGMENT)).startsWith("aborted");
    machine.bucket.repair();
    machine.put("b", "2");

    machine.tick(3);

    assertThat(restored(null)).isEqualTo(machine.content());
    assertThat(machine.error(BackupTask.SEGMENT)).isNull();
  }

  @Test
  void uploadWhoseResponseWasLostIsRetriedUnchanged() throws Exception {
    Machine machine = start("a");
    machine.put("a", "1");
    machine.bucket.responseLost = call -> call.startsWith("put");
    machine.tick();
    machine.put("b", "2");
    machine.tick();
    machine.bucket.repair();

    machine.tick();

    assertThat(segments()).hasSize(2);
    assertThat(restored(null)).isEqualTo(machine.content());
  }

  @Test
  void physicalCompactionDoesNotWaitForABrokenBucket() throws Exception {
    Machine machine = start("a");
    machine.bucket.refused = _ -> true;
    machine.put("key", "1");
    machine.put("key", "2");
    var request = CompactionRequest.newBuilder().setRevision(machine.revision()).setPhysical(true);
    CompletableFuture<CompactionResponse> pruned = new CompletableFuture<>();

    machine.store.compact(
        request.build(),
        Credentials.SERVER,
        Replies.of(pruned::complete, pruned::completeExceptionally));

    assertThat(pruned).succeedsWithin(Duration.ofSeconds(30));
    machine.bucket.repair();
    machine.tick(2);
    assertThat(generations()).containsExactly(1L, 2L);
    assertThat(restored(null)).isEqualTo(machine.content());
  }

  private void setQuotaToOneMebibyte() {
    StoreConfig usual = StoreConfig.DEFAULTS;
    storeConfig =
        new StoreConfig(
            usual.requestTimeout(),
            usual.leaseGrace(),
            usual.progressInterval(),
            usual.simpleTokenTtl(),
            null,
            usual.limits(),
            1 << 20,
            usual.quotaPolicy(),
            usual.compaction(),
            null,
            usual.failover());
  }

  @Test
  void storeNearItsQuotaPrunesDespiteABrokenBucket() throws Exception {
    setQuotaToOneMebibyte();
    Machine machine = start("a");
    machine.bucket.refused = _ -> true;
    machine.put("key", "x".repeat(900_000));
    machine.put("key", "small");

    machine.compact();

    await().until(() -> !machine.has(2));
  }

  @Test
  void storeNearItsQuotaPrunesWhileASnapshotIsBeingUploaded() throws Exception {
    setQuotaToOneMebibyte();
    Machine machine = open("a");
    var uploading = new CompletableFuture<Void>();
    var refused = new CompletableFuture<Boolean>();
    machine.bucket.refused =
        call -> call.matches("put .*/snapshot.*") && uploading.complete(null) && refused.join();
    var generation = CompletableFuture.runAsync(machine::tick);
    try {
      assertThat(uploading).succeedsWithin(Duration.ofSeconds(30));
      machine.put("key", "x".repeat(900_000));
      machine.put("key", "small");

      machine.compact();

      await().until(() -> !machine.has(2));
    } finally {
      refused.complete(false);
      generation.join();
    }
    machine.tick(2);
    assertThat(restored(null)).isEqualTo(machine.content());
  }

  @Test
  void everyMissingPermissionIsReportedAtStartup() throws Exception {
    Machine machine = open("a");
    machine.bucket.refused = call -> call.startsWith("delete") || call.startsWith("abort");

    machine.tick();

    assertThat(machine.error(BackupTask.PERMISSIONS)).contains("refused delete", "refused abort");
    assertThat(generations()).containsExactly(1L);
    machine.bucket.repair();
    machine.tick();
    assertThat(machine.error(BackupTask.PERMISSIONS)).isNull();
    assertThat(objects("probe.*")).isEmpty();
  }

  @Test
  void dailyGenerationRolloverKeepsEveryRevisionRestorable() throws Exception {
    Machine machine = start("a");
    advanceClock(Duration.ofDays(1));
    machine.put("a", "1");
    machine.put("a", "2");

    machine.archiver.maintainGenerations();

    assertThat(generations()).containsExactly(1L, 2L);
    assertThat(restored(revision(2)).row("a").value().toStringUtf8()).isEqualTo("1");
  }

  @Test
  void writesGoToPreviousGenerationUntilNewSnapshotIsUploaded() throws Exception {
    Machine machine = start("a");
    machine.bucket.refused = call -> call.matches("put .*/snapshot");
    advanceClock(Duration.ofDays(1));
    for (int i = 0; i < 5; i++) {
      machine.put("key" + i, "x");
      machine.tick();
    }

    assertThat(machine.error(BackupTask.SNAPSHOT)).startsWith("refused put");
    assertThat(restored(null)).isEqualTo(machine.content());
    assertThat(objects("claims/.*")).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void newGenerationStartsAfterBucketIsEmptied(boolean restart) throws Exception {
    Machine machine = start("a");
    machine.tick();
    for (String name : objects(".*")) {
      Files.delete(root().resolve(name));
    }
    machine.put("a", "in a segment without a snapshot");
    machine.tick();
    assertThat(segments()).hasSize(1);
    if (restart) {
      machine.kill();
      machine = open("a");
    }

    machine.tick(7);

    assertThat(restored(null)).isEqualTo(machine.content());
  }

  @Test
  void missingDirectoryOfExistingArchiveIsNotRecreated() throws Exception {
    start("a").kill();
    Files.move(root(), directory.resolve("unmounted"));

    Machine machine = start("a");

    assertThat(machine.error(BackupTask.SNAPSHOT)).contains("there is no folder");
    assertThat(root()).doesNotExist();
  }

  private Archiver followerOf(Machine leader) {
    return new Archiver(
        leader.store,
        archive().open(),
        config(disk("a")),
        clocks,
        new WriterRole(() -> false, true, 0),
        () -> {});
  }

  @Test
  void followerReportsItsReplacedKeyFileUntilTheKeyIsRestored() throws Exception {
    String key = "11".repeat(32);
    Path file = Files.writeString(directory.resolve("key"), key);
    keys = ArchiveKeys.read(file);
    Archiver follower = followerOf(start("a"));
    follower.maintainGenerations();
    assertThat(follower.status().error(BackupTask.KEY)).isNull();

    Files.writeString(file, "22".repeat(32));
    advanceClock(Duration.ofHours(1));
    for (int i = 0; i < 2; i++) {
      follower.maintainGenerations();
      assertThat(follower.status().error(BackupTask.KEY)).contains("add that key");
    }

    Files.writeString(file, key);
    advanceClock(Duration.ofMinutes(1));
    follower.maintainGenerations();
    assertThat(follower.status().error(BackupTask.KEY)).isNull();
  }

  @Test
  void followerReportsErrorWhenLeaderStopsArchiving() throws Exception {
    Machine leader = start("a");
    Archiver follower = followerOf(leader);
    for (int i = 0; i < 20; i++) {
      leader.tick();
      follower.maintainGenerations();
    }
    assertThat(follower.status().error(BackupTask.WRITER)).isNull();

    advanceClock(Duration.ofMinutes(1));
    follower.maintainGenerations();
    advanceClock(Duration.ofMinutes(2));
    follower.maintainGenerations();

    assertThat(follower.status().error(BackupTask.WRITER)).contains("no instance writes");
  }

  @Test
  void backupContinuesAfterClockIsSetBack() throws Exception {
    Machine machine = start("a");
    machine.put("a", "1");
    machine.tick();
    now = now.minus(Duration.ofDays(3));
    machine.put("a", "2");

    machine.tick();

    assertThat(restored(null)).isEqualTo(machine.content());
  }

  @Test
  void restoreMatchesStoreDespiteRandomKillsAndFaults() throws Exception {
    long seed = Seed.get();
    Random random = new Random(seed);
    String disk = "first";
    Map<Long, Map<String, LogRow>> states = new HashMap<>();
    start(disk).kill();
    states.put(1L, Map.of());
    for (int round = 0; round < 25; round++) {
      Machine machine = open(disk);
      int odds = 3 + random.nextInt(60);
      machine.bucket.refused = _ -> random.nextInt(odds) == 0;
      machine.bucket.responseLost = call -> !call.startsWith("get") && random.nextInt(odds) == 0;
      long archived = 0;
      for (int steps = random.nextInt(40); steps > 0; steps--) {
        step(machine, random);
        states.put(machine.revision(), machine.content().keys());
        if (random.nextInt(3) == 0) {
          machine.tick();
          boolean current = machine.archiver.status().state().getLagMs() == 0;
          archived = current ? machine.revision() : archived;
        }
      }
      machine.kill();

      restoreInto("round" + round, null);

      Content restored = content("round" + round);
      assertThat(restored.revision()).as("seed %s", seed).isGreaterThanOrEqualTo(archived);
      assertThat(restored.keys()).as("seed %s", seed).isEqualTo(states.get(restored.revision()));
      disk = random.nextBoolean() ? "round" + round : disk;
    }
    Machine last = startAsSuccessor(disk);
    last.put("last", "1");
    last.tick();
    assertThat(restored(null)).as("seed %s", seed).isEqualTo(last.content());
  }

  private void step(Machine machine, Random random) {
    String key = "key" + random.nextInt(8);
    switch (random.nextInt(12)) {
      case 0 -> machine.compact();
      case 1, 2 -> machine.delete(key);
      case 3 -> advanceClock(Duration.ofHours(random.nextInt(12)));
      default -> machine.put(key, "" + random.nextInt());
    }
  }
}
