package dev.rowan.features.backup.continuous;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.Progress;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.MetaRows;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.RowId;
import dev.rowan.features.backup.archive.ArchiveKeys;
import dev.rowan.features.backup.archive.ArchiveReport;
import dev.rowan.features.backup.archive.ArchiveRestore;
import dev.rowan.features.backup.snapshot.Restore;
import dev.rowan.features.backup.snapshot.RestoreSource;
import dev.rowan.features.backup.snapshot.RevisionBump;
import dev.rowan.features.history.HistoryImage;
import dev.rowan.features.quorum.PeerUrl;
import dev.rowan.features.quorum.QuorumConfig;
import dev.rowan.features.quorum.SeededMember;
import dev.rowan.proto.etcdserverpb.AlarmMember;
import dev.rowan.proto.etcdserverpb.AlarmType;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.store.model.AlarmRows;
import dev.rowan.store.model.RevisionSkip;
import dev.rowan.store.request.Command;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests restoring, exporting, listing and verifying archives that a store has written. */
final class RestoresTest extends BackedUpStores {
  private static final String OLD_KEY = Base64.getEncoder().encodeToString(key(1));
  private static final String NEW_KEY = Base64.getEncoder().encodeToString(key(2));

  private static byte[] key(int seed) {
    byte[] key = new byte[32];
    new Random(seed).nextBytes(key);
    return key;
  }

  private void useKeys(String text) throws IOException {
    keys = ArchiveKeys.read(Files.writeString(directory.resolve("keys"), text));
  }

  /** Creates a generation with three segments, which end at revisions 2, 3 and 4. */
  private Machine threeSegments() throws Exception {
    Machine machine = start("a");
    for (int i = 1; i <= 3; i++) {
      machine.put("key", "a secret value " + i);
      machine.tick();
    }
    return machine;
  }

  private void assertRefused(String... parts) {
    assertThatThrownBy(() -> restoreInto("target", null))
        .isInstanceOf(CommandException.class)
        .hasMessageContainingAll(parts);
    assertThat(directory.resolve("target")).doesNotExist();
  }

  @Test
  void restoreToTimestampUsesLastStateAtOrBeforeIt() throws Exception {
    var _ = threeSegments();

    assertThat(restored(time(now)).revision()).isEqualTo(4);
    assertThat(restored(time(now.minusMillis(1))).revision()).isEqualTo(3);
    assertThatThrownBy(() -> restored(time(now.minusSeconds(31))))
        .hasMessageContaining("does not contain a state from before");
    assertThatThrownBy(() -> restored(revision(5)))
        .hasMessageContaining("does not contain revision 5");
  }

  @Test
  void restoreToMiddleOfSegmentIncludesLeasesOfRestoredKeys() throws Exception {
    Machine machine = start("a");
    machine.grant(2);
    machine.put("short", "1", 2);
    machine.grant(1);
    machine.put("long", "1", 1);
    Content then = machine.content();
    machine.revoke(2);
    machine.grant(3);
    machine.put("later", "1", 3);
    machine.tick();

    Content restored = restored(revision(then.revision()));

    assertThat(restored.keys()).isEqualTo(then.keys());
    assertThat(restored.leases())
        .containsExactly(then.leases().getFirst(), HistoryImage.recreatedLease(2));
  }

  @Test
  void restoreOmitsCompactedRevisions() throws Exception {
    Machine machine = open("a");
    machine.put("key", "in the snapshot");
    machine.put("gone", "in the snapshot");
    machine.tick();
    machine.delete("gone");
    machine.put("key", "second");
    machine.put("key", "third");
    machine.compact();
    machine.put("key", "fourth");
    machine.tick();

    var target = new ArchiveRestore.Target(disk("b"), null);
    String report =
        ArchiveRestore.restore(archive(), null, RevisionBump.NONE, target, Progress.IGNORED);

    assertThat(report).contains("revision 7, compact revision 6, 2 changes of keys");
    assertThat(content("b")).isEqualTo(machine.content());
  }

  @Test
  void missingSegmentErrorIncludesLastRestorablePoint() throws Exception {
    var _ = threeSegments();
    Files.delete(root().resolve(segments().get(1)));

    assertRefused("segment 2 of generation", "(revision 2)", "--at 2026-01-01T00:00:20.000Z");
    assertThat(restored(time(Instant.parse("2026-01-01T00:00:20Z"))).revision()).isEqualTo(2);
    assertThat(ArchiveReport.list(archive())).contains("1-2", "segment 2 of generation");
    assertThatThrownBy(() -> ArchiveReport.verify(archive(), Progress.IGNORED))
        .hasMessageContainingAll("1 of 1 generations", "segment 2");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void restoreRejectsCorruptTruncatedOrSwappedSegment(boolean encrypted) throws Exception {
    if (encrypted) {
      useKeys(OLD_KEY);
    }
    var _ = threeSegments();
    Path segment = root().resolve(segments().getLast());
    byte[] whole = Files.readAllBytes(segment);

    // Skip the ten-byte gzip header, because some of its fields are ignored.
    for (int at = 10; at < whole.length; at += 7) {
      byte[] flipped = whole.clone();
      flipped[at] ^= 0x55;
      Files.write(segment, flipped);
      assertRefused("is damaged", "(revision 3)");
      Files.write(segment, Arrays.copyOf(whole, at - 10));
      assertRefused("is damaged", "(revision 3)");
    }
    Files.copy(root().resolve(segments().getFirst()), segment, StandardCopyOption.REPLACE_EXISTING);
    assertRefused("is damaged", "(revision 3)");
  }

  @ParameterizedTest
  @CsvSource({"snapshot,missing", "snapshot,damaged", "ready,missing", "ready,damaged"})
  void restoreFailsIfLatestGenerationIsIncompleteOrDamaged(String object, String fault)
      throws Exception {
    threeSegments().kill();
    var _ = threeSegments();
    Path file = root().resolve(objects(".*/" + object).getLast());
    if (fault.equals("missing")) {
      Files.delete(file);
    } else {
      Files.writeString(file, "damaged");
    }

    assertRefused("/" + object + " is " + fault, "(revision 4)");
  }

  /**
   * The archive was written by commit 62fb2d69, and contains one unencrypted and one encrypted
   * generation.
   */
  @Test
  void archiveInFormatVersion1CanBeRestored() throws Exception {
    try (var zip = new ZipInputStream(getClass().getResourceAsStream("/archive-1.zip"))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        if (!entry.isDirectory()) {
          Path file = root().resolve(entry.getName());
          Files.createDirectories(file.getParent());
          Files.copy(zip, file);
        }
      }
    }
    assertThat(restored(revision(2)).keys()).containsOnlyKeys("a");
    keys = ArchiveKeys.read(root().resolve("key"));

    var target = new ArchiveRestore.Target(disk("b"), null);
    assertThat(ArchiveRestore.restore(archive(), null, RevisionBump.NONE, target, Progress.IGNORED))
        .contains("2026-12-26T10:23:25.333Z", "revision 5, compact revision 4")
        .contains("1 leases, 1 users, 1 roles");
    assertThat(content("b").keys()).containsOnlyKeys("a", "c");
    assertThat(content("b").row("c").value().toStringUtf8()).isEqualTo("3");
  }

  @Test
  void restoreListAndVerifyCommandsAllReportDeletedGeneration() throws Exception {
    threeSegments().kill();
    threeSegments().kill();
    for (String name : objects("000002-.*")) {
      Files.delete(root().resolve(name));
    }

    var target = new ArchiveRestore.Target(disk("b"), null);
    assertThat(
            List.of(
                ArchiveRestore.restore(
                    archive(), null, RevisionBump.NONE, target, Progress.IGNORED),
                ArchiveReport.list(archive()),
                ArchiveReport.verify(archive(), Progress.IGNORED)))
        .allMatch(text -> text.contains("generation 2 was started later but contains no backup"));
  }

  @Test
  void restoreToTimestampWarnsIfLatestSegmentIsMissing() throws Exception {
    threeSegments().kill();
    String newest = segments().getLast();
    Files.delete(root().resolve(newest));

    var target = new ArchiveRestore.Target(disk("target"), null);
    assertThat(
            ArchiveRestore.restore(
                archive(), time(now), RevisionBump.NONE, target, Progress.IGNORED))
        .contains(newest + " was archived but is now missing");
  }

  @Test
  void restoringMemberOfRunningQuorumRequiresExplicitPointInTime() throws Exception {
    threeSegments().kill();
    Moment pinned = time(now);
    var _ = restoreMember("first", null);
    Machine first = startAsSuccessor("first");
    first.put("key", "after the restore");
    first.tick();

    var refused =
        CompletableFuture.supplyAsync(() -> catchThrowable(() -> restoreMember("late", null)));
    await()
        .until(() -> {
          first.tick();
          return refused.isDone();
        });

    assertThat(refused.join()).hasMessageContaining("Restore this member with the same --at");
    assertThat(restoreMember("late", pinned)).contains("revision 4");
  }

  private String restoreMember(String name, @Nullable Moment at) throws CommandException {
    List<QuorumConfig.Member> members =
        List.of(new QuorumConfig.Member(7, "m", List.of(PeerUrl.parse("http://127.0.0.1:2380"))));
    var member = new SeededMember(disk(name).file(), directory.resolve(name + "/raft"), 7, members);
    var target = new ArchiveRestore.Target(disk(name), member);
    return ArchiveRestore.restore(archive(), at, RevisionBump.NONE, target, Progress.IGNORED);
  }

  @Test
  void serverWithoutKeyRefusesToWriteToEncryptedArchive() throws Exception {
    useKeys(OLD_KEY);
    threeSegments().kill();
    keys = ArchiveKeys.NONE;

    assertThat(start("a").error(BackupTask.SNAPSHOT))
        .contains("is encrypted: set --backup-key-file");
    assertThat(generations()).containsExactly(1L);
  }

  @Test
  void archiveInNewerFormatIsRefused() throws Exception {
    var _ = threeSegments();
    Path ready = root().resolve(objects(".*/ready").getFirst());
    Files.writeString(ready, Files.readString(ready).replace("\"version\": 1", "\"version\": 2"));

    assertRefused("has format 2, written by a newer Rowan");
  }

  @Test
  void restoreIntoNonEmptyStoreFails() throws Exception {
    threeSegments().kill();

    assertThatThrownBy(() -> restoreInto("a", null)).hasMessageContaining("is not empty");
  }

  @Test
  void exportOfEncryptedArchiveIsAnUnencryptedSnapshot() throws Exception {
    useKeys(OLD_KEY);
    Machine machine = threeSegments();
    machine.grant(5);
    machine.tick();
    Path file = directory.resolve("exported.db");

    var _ = ArchiveRestore.export(archive(), null, file, Progress.IGNORED);

    var _ = Restore.restore(new RestoreSource(file, false, 0), disk("b"), Progress.IGNORED);
    assertThat(content("b")).isEqualTo(machine.content());
  }

  @Test
  void generationSnapshotIsAGzippedEtcdSnapshot() throws Exception {
    Machine machine = open("a");
    byte[] noise = new byte[600_000];
    new Random(1).nextBytes(noise);
    machine.put("text", "abc".repeat(300_000));
    machine.put("noise", new String(noise, StandardCharsets.ISO_8859_1));
    machine.tick();
    Path file = directory.resolve("plain.db");

    Path stored = root().resolve(objects(".*/snapshot").getFirst());
    try (InputStream in = new GZIPInputStream(Files.newInputStream(stored))) {
      Files.copy(in, file);
    }

    var _ = Restore.restore(new RestoreSource(file, false, 0), disk("b"), Progress.IGNORED);
    assertThat(content("b")).isEqualTo(machine.content());
    assertThat(Files.size(stored)).isLessThan(Files.size(file) - 800_000);
  }

  @Test
  void oldEncryptionKeysStillWorkAndMissingKeyIsReported() throws Exception {
    useKeys(OLD_KEY);
    String old = keys.current();
    threeSegments().kill();
    useKeys(NEW_KEY + "\n" + OLD_KEY);
    Machine machine = threeSegments();

    assertThat(restored(revision(3)).revision()).isEqualTo(3);
    for (String name : objects(".*/(snapshot|\\d{8}-.*)")) {
      assertThatThrownBy(() -> unzip(name)).isInstanceOf(IOException.class);
    }
    useKeys(NEW_KEY);
    assertThat(restored(null)).isEqualTo(machine.content());
    assertThatThrownBy(() -> restored(revision(3))).hasMessageContainingAll(old, "add that key");
    keys = ArchiveKeys.NONE;
    assertRefused("specify the key's file with --backup-key-file");
  }

  private void unzip(String name) throws IOException {
    try (InputStream file = Files.newInputStream(root().resolve(name));
        InputStream in = new GZIPInputStream(file)) {
      in.readAllBytes();
    }
  }

  @Test
  void keyFileAcceptsBomCommentsHexAndUtf16() throws Exception {
    useKeys(OLD_KEY);
    String fingerprint = keys.current();
    Path file = directory.resolve("keys");

    for (String text :
        List.of(
            "\uFEFF" + OLD_KEY + "\r\n",
            "# since May\n\n  " + OLD_KEY + "  # current\n" + NEW_KEY,
            HexFormat.of().withUpperCase().formatHex(key(1)))) {
      assertThat(ArchiveKeys.read(Files.writeString(file, text)).current()).isEqualTo(fingerprint);
    }
    Files.writeString(file, OLD_KEY, StandardCharsets.UTF_16);
    assertThat(ArchiveKeys.read(file).current()).isEqualTo(fingerprint);
    assertThatThrownBy(() -> useKeys(OLD_KEY + "\nmy password"))
        .hasMessageContainingAll("line 2", "openssl rand")
        .hasMessageNotContaining("my password");
    assertThatThrownBy(() -> useKeys("\n")).hasMessageContaining("contains no key");
  }

  @Test
  void restoreIfEmptyBumpsRevisionToAvoidReusingRevisions() throws Exception {

    Machine machine = threeSegments();

    assertThat(restoreIfEmpty("b")).isTrue();

    assertThat(content("b").keys()).isEqualTo(machine.content().keys());
    Machine restored = start("b");
    assertThat(restored.revision()).isGreaterThan(20 * 100_000);
    assertThat(restored.store.view().compactRevision()).isEqualTo(restored.revision());
    restored.put("after", "1");
    restored.tick(7);
    assertThat(restored(null)).isEqualTo(restored.content());
    assertThat(restored.archiver.status().state().getGoodDrillMs()).isPositive();
    assertThat(RevisionSkip.amount(Duration.ofDays(365))).isLessThan(RowId.REVISION_MAX / 10);
  }

  @Test
  void restoreIfEmptyFailsIfBackupWasDeleted() throws Exception {
    threeSegments().kill();
    for (String name : objects("0.*")) {
      Files.delete(root().resolve(name));
    }
    assertThatThrownBy(() -> restoreIfEmpty("b")).hasMessageContaining("once contained a backup");
  }

  @Test
  void restoreIfEmptyOmitsNoSpaceAlarm() throws Exception {
    Machine machine = threeSegments();
    AlarmMember alarm = AlarmMember.newBuilder().setMemberID(1).setAlarm(AlarmType.NOSPACE).build();
    machine.run(
        new Command.PutMeta(new MetaRow(AlarmRows.BUCKET, AlarmRows.id(alarm), AlarmRows.blob())));
    machine.tick();

    restoreInto("by hand", null);
    assertThat(restoreIfEmpty("unattended")).isTrue();

    assertThat(hasAlarm("by hand")).isTrue();
    assertThat(hasAlarm("unattended")).isFalse();
  }

  private boolean hasAlarm(String disk) throws LogException {
    try (RevisionLog log = disk(disk).openExisting()) {
      return MetaRows.read(log).all().stream()
          .anyMatch(row -> row.bucket().equals(AlarmRows.BUCKET));
    }
  }

  @Test
  void emptyStoreStartsOnlyIfBucketIsReachableAndHasNoBackup() throws Exception {

    assertThat(restoreIfEmpty("b")).isFalse();
    Files.createDirectory(root());
    assertThat(restoreIfEmpty("b")).isTrue();

    var _ = threeSegments();
    Files.delete(root().resolve(objects(".*/ready").getFirst()));
    assertThatThrownBy(() -> restoreIfEmpty("b")).hasMessageContaining("ready is missing");
  }
}
