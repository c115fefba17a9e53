package dev.rowan.server.start;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.cli.Main;
import dev.rowan.dialects.RowId;
import dev.rowan.harness.Directories;
import dev.rowan.harness.Ports;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.server.start.Fixtures.Running;
import dev.rowan.store.model.RevisionSkip;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests startup after the SQLite file has been replaced with an older copy, or has disappeared. */
class LastServedTest {
  private static final long SKIPPED = 1_000_000;

  @TempDir Path directory;

  private Path file() {
    return directory.resolve("data/rowan.db");
  }

  private Running start(String... more) throws Exception {
    List<String> flags =
        new ArrayList<>(
            List.of(
                "--data-dir=" + directory.resolve("data"),
                "--listen-client-urls=http://127.0.0.1:0"));
    flags.addAll(List.of(more));
    return Running.start(flags, Map.of());
  }

  private long put(String value, String... flags) throws Exception {
    try (Running running = start(flags)) {
      return running.put(Fixtures.WHICH, value);
    }
  }

  /** Replaces the store's file with an older copy, and returns the revision that was lost. */
  private long restoreOlderFile(String... flags) throws Exception {
    long _ = put("old", flags);
    Path copy = Files.copy(file(), directory.resolve("copy"));
    long lost = put("lost", flags);
    Files.copy(copy, file(), StandardCopyOption.REPLACE_EXISTING);
    return lost;
  }

  private int bump(String... flags) {
    List<String> arguments =
        new ArrayList<>(List.of("bump", "--data-dir=" + directory.resolve("data")));
    arguments.addAll(List.of(flags));
    return run(arguments.toArray(String[]::new));
  }

  @Test
  void normalRestartSkipsNoRevisions() throws Exception {
    assertThat(List.of(put("a"), put("b"), put("c"))).containsExactly(2L, 3L, 4L);
  }

  @Test
  void restoringAnOlderFileSkipsTheLostRevisionsOnlyOnce() throws Exception {
    long lost = restoreOlderFile();

    long raised;
    try (Running running = start()) {
      assertThat(running.servedDataSet()).isEqualTo("old");
      var atLost =
          RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("any")).setRevision(lost);
      assertThatThrownBy(() -> running.kv().range(atLost.build()))
          .hasMessageContaining("compacted");
      raised = running.put("new", "");
    }
    assertThat(raised).isGreaterThan(lost + SKIPPED);
    assertThat(put("next")).isEqualTo(raised + 1);
  }

  @Test
  void olderFileRequiresRevisionBumpIfConfiguredToStopOnLostWrites() throws Exception {
    long lost = restoreOlderFile();

    for (int attempt = 0; attempt < 2; attempt++) {
      assertThatThrownBy(() -> put("new", "--on-lost-writes=stop"))
          .hasMessageContaining("rowan.db-served has seen revision " + lost);
    }
    assertThat(bump("--by=500")).isZero();
    assertThat(put("new", "--on-lost-writes=stop")).isEqualTo(lost + 501);
  }

  @Test
  void bumpOfOldMachineSnapshotExceedsEarlierRaisesAndBumps() throws Exception {
    Path record = Path.of(file() + "-served");
    long _ = restoreOlderFile();
    backdate(record, Duration.ofDays(7));
    byte[] savedFile = Files.readAllBytes(file());
    byte[] savedRecord = Files.readAllBytes(record);
    long seen = put("after the automatic raise");

    for (int restore = 0; restore < 2; restore++) {
      Files.write(file(), savedFile);
      Files.write(record, savedRecord);
      assertThat(bump()).isZero();

      long next = put("after the bump");
      assertThat(next).isGreaterThan(seen);
      seen = next;
    }
  }

  private static void backdate(Path file, Duration age) throws IOException {
    LastServed now = requireNonNull(LastServed.read(file));
    long millis = now.timeMillis() - age.toMillis();
    new LastServed(now.head(), now.epoch(), now.owner(), millis, now.location(), false)
        .write(file, false);
  }

  @Test
  void revisionIsBumpedWhenBackupIsSoleEvidenceOfLostWrites() throws Exception {
    String backup = "--backup-url=file://" + Files.createDirectory(directory.resolve("bucket"));
    long lost = restoreOlderFile(backup);
    Files.delete(Path.of(file() + "-served"));

    try (Running running = start(backup)) {
      await().until(() -> running.put("new", "") > lost + SKIPPED);
    }
  }

  @Test
  void storeDeletedWhileServerIsStoppedIsReplacedOnlyOnRequest() throws Exception {
    long lost = put("old");
    Files.delete(file());

    assertThatThrownBy(() -> put("new"))
        .hasMessageContainingAll(file() + "-served shows", "revision " + lost, "--begin-empty");
    assertThat(put("new", "--begin-empty")).isGreaterThan(lost + SKIPPED);
  }

  @Test
  void deletingTheWholeDirectoryStartsANewStore() throws Exception {
    long first = put("old");
    Directories.delete(directory.resolve("data"));

    assertThat(put("new")).isEqualTo(first);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void storeOfWhichOnlyAnArchiveRemainsIsNotReplaced(boolean member) throws Exception {
    String backup = "--backup-url=file://" + directory.resolve("bucket");
    try (Running running = start(backup)) {
      long _ = running.put(Fixtures.WHICH, "archived");
      await().until(() -> run("backup", "verify", "file://" + directory.resolve("bucket")) == 0);
    }
    Directories.delete(directory.resolve("data"));
    String peer = "http://127.0.0.1:" + Ports.free();
    String[] flags =
        member
            ? new String[] {
              backup, "--initial-cluster=default=" + peer, "--listen-peer-urls=" + peer
            }
            : new String[] {backup};

    for (int restart = 0; restart < 2; restart++) {
      assertThatThrownBy(() -> start(flags))
          .hasMessageContainingAll("shows that one existed", "rowan restore", "--begin-empty");
    }
    try (Running running = start(backup, "--restore-if-empty")) {
      assertThat(running.servedDataSet()).isEqualTo("archived");
    }
  }

  @Test
  void serverWithoutStoreWaitsUnreadyUntilItsArchiveCanBeRead() throws Exception {
    Path obstacle = Files.createFile(directory.resolve("mount"));
    String url = "http://127.0.0.1:" + Ports.free();
    var starting =
        new FutureTask<>(() ->
            start("--backup-url=file://" + obstacle + "/bucket", "--listen-client-urls=" + url));
    Thread.ofPlatform().start(starting);

    try (HttpClient http = HttpClient.newHttpClient()) {
      var ready = HttpRequest.newBuilder(URI.create(url + "/readyz")).build();
      await()
          .ignoreExceptions()
          .until(() -> http.send(ready, BodyHandlers.ofString()).body().contains("the archive"));
    }
    assertThat(file()).doesNotExist();

    Files.delete(obstacle);
    try (Running running = starting.get()) {
      assertThat(running.servedDataSet()).isEqualTo("empty");
    }
  }

  @Test
  void restoreContinuesAboveEveryServedRevisionUnlessToldToKeepThem() throws Exception {
    long saved = put("old");
    String snapshot = directory.resolve("snapshot").toString();
    String data = "--data-dir=" + directory.resolve("data");
    assertThat(run("export", snapshot, data)).isZero();

    long seen = put("lost");
    for (int restore = 0; restore < 2; restore++) {
      Files.delete(file());
      assertThat(run("restore", snapshot, data)).isZero();
      long next = put("new");
      assertThat(next).isGreaterThan(seen + RevisionSkip.MARGIN);
      seen = next;
    }

    Files.delete(file());
    assertThat(run("restore", snapshot, data, "--bump-revision=0")).isZero();
    assertThat(put("migrated")).isEqualTo(saved + 1);
  }

  @Test
  void restoreOfSeveralMembersPrintsTheNumberToUseOnEach() throws Exception {
    long _ = put("old");
    String snapshot = directory.resolve("snapshot").toString();
    assertThat(run("export", snapshot, "--data-dir=" + directory.resolve("data"))).isZero();
    Path member = directory.resolve("a");
    List<String> restore =
        new ArrayList<>(
            List.of(
                "restore",
                snapshot,
                "--data-dir=" + member,
                "--name=a",
                "--initial-cluster=a=http://127.0.0.1:1,b=http://127.0.0.1:2"));
    var output = new ByteArrayOutputStream();
    var printed = new PrintStream(output, true, UTF_8);

    assertThat(Main.run(restore, Map.of(), printed, printed)).isOne();
    assertThat(member).doesNotExist();

    Matcher advice =
        Pattern.compile("Add --bump-revision (\\d{10})").matcher(output.toString(UTF_8));
    assertThat(advice.find()).as(output.toString(UTF_8)).isTrue();
    restore.add("--bump-revision=" + advice.group(1));
    assertThat(Main.run(restore, Map.of(), printed, printed)).isZero();
    assertThat(output.toString(UTF_8))
        .contains("compact revision " + (2 + Long.parseLong(advice.group(1))));
  }

  private static int run(String... arguments) {
    var ignored = new PrintStream(OutputStream.nullOutputStream());
    return Main.run(List.of(arguments), Map.of(), ignored, ignored);
  }

  @Test
  void restartRequiresExplicitFlagIfStoreWasDeletedWhileRunning() throws Exception {
    long lost;
    try (Running running = start()) {
      lost = running.put("old", "");
      Directories.delete(directory.resolve("data"));
    }

    assertThatThrownBy(() -> put("new")).hasMessageContaining("is missing, although");
    long raised = put("new", "--begin-empty");
    assertThat(raised).isGreaterThan(lost + SKIPPED);
    assertThat(put("next")).isEqualTo(raised + 1);
  }

  @Test
  void lostSuccessorOfKineIsNotSilentlyReplacedByKinesOldFile() throws Exception {
    Path file = directory.resolve("state.db");
    Fixtures.kine(file, 1);
    try (Running running = Running.start(Fixtures.asKine(file), Map.of())) {
      var _ = running.put("new", "");
    }
    Files.delete(file);

    assertThatThrownBy(() -> Running.start(Fixtures.asKine(file), Map.of()))
        .hasMessageContainingAll(
            "state.db.kine lacks all of Rowan's writes", "rowan bump", "delete " + file + "-served")
        .hasMessageNotContaining("rowan import --from")
        .hasMessageEndingWith("add --begin-empty");

    List<String> arguments = new ArrayList<>(Fixtures.asKine(file));
    arguments.add("--begin-empty");
    try (Running running = Running.start(arguments, Map.of())) {
      assertThat(running.put("next", "")).isPositive();
    }
  }

  @Test
  void kineBackupIsImportedAfterStoreWasDeletedWhileRunning() throws Exception {
    Path file = directory.resolve("state.db");
    long lost = 0;
    try (Running running = Running.start(Fixtures.asKine(file), Map.of())) {
      while (lost < 5) {
        lost = running.put("old", "");
      }
      Files.delete(file);
    }
    Files.deleteIfExists(Path.of(file + "-wal"));
    // A kine server that was started by accident writes only its own keys, so its table doesn't
    // count as a backup.
    Fixtures.kine(file, 0);
    assertThatThrownBy(() -> Running.start(Fixtures.asKine(file), Map.of()))
        .hasMessageContaining("is missing, although");
    Fixtures.kine(file, 1);

    try (Running running = Running.start(Fixtures.asKine(file), Map.of())) {
      assertThat(running.servedDataSet()).isEqualTo("kine");
      assertThat(running.put("new", "")).isGreaterThan(lost + SKIPPED);
    }
  }

  @Test
  void unrecognizedRevisionFileIsIgnoredAndNotOverwritten() throws Exception {
    long first = put("a");
    Path record = Files.writeString(Path.of(file() + "-served"), "another program's");

    assertThat(put("b")).isEqualTo(first + 1);
    assertThat(record).hasContent("another program's");
  }

  @Test
  void revisionBumpFailsIfStoreIsMissingOrRunning() throws Exception {
    assertThat(bump()).isEqualTo(1);
    assertThat(file()).doesNotExist();
    try (Running running = start()) {
      assertThat(bump()).isEqualTo(1);
      assertThat(running.put("a", "")).isEqualTo(2);
    }
    assertThat(bump("--by=0")).isEqualTo(2);
    assertThat(bump("--by=" + RowId.REVISION_MAX)).isEqualTo(1);
  }
}
