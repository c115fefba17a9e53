package dev.rowan.server.start;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import dev.rowan.base.command.Progress;
import dev.rowan.base.etcd.StartException;
import dev.rowan.cli.Main;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.snapshot.Export;
import dev.rowan.features.backup.snapshot.Restore;
import dev.rowan.features.backup.snapshot.RestoreSource;
import dev.rowan.features.backup.snapshot.RestoreTarget;
import dev.rowan.features.backup.snapshot.bolt.BoltBucket;
import dev.rowan.features.backup.snapshot.bolt.BoltWriter;
import dev.rowan.features.backup.transfer.KineImport;
import dev.rowan.harness.Ports;
import dev.rowan.server.start.Fixtures.Running;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.model.Origin;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the error messages of a refused startup, and runs the commands that they suggest.
 * PredecessorIT does the same with a real etcd server.
 */
class StartRefusalsTest {
  private static final String ANY_PORT = "--listen-client-urls=http://127.0.0.1:0";

  @TempDir Path dir;
  private Path data;
  private Path store;
  private Path kine;

  @BeforeEach
  void setUpPaths() throws IOException {
    data = Files.createDirectory(dir.resolve("a.etcd"));
    store = data.resolve("rowan.db");
    kine = data.resolve("state.db");
  }

  private static List<String> single(Path directory, String... more) {
    return Stream.concat(Stream.of("--data-dir=" + directory, ANY_PORT), Stream.of(more)).toList();
  }

  private List<String> member(String peer, String... more) {
    List<String> flags =
        single(data, "--name=a", "--initial-cluster=a=" + peer, "--listen-peer-urls=" + peer);
    return Stream.concat(flags.stream(), Stream.of(more)).toList();
  }

  private static String refusal(List<String> arguments) {
    return assertThrows(StartException.class, () -> served(arguments)).getMessage();
  }

  private static String served(List<String> arguments) throws Exception {
    try (Running running = Running.start(arguments, Map.of())) {
      return running.servedDataSet();
    }
  }

  /** Runs the commands that follow the given text in the error message. */
  private static void runSuggestedCommands(String message, String text) throws Exception {
    assertThat(message).contains(text);
    String commands = message.substring(message.indexOf(text) + text.length()).split("\\. ", -1)[0];
    for (String command : commands.split(" && ", -1)) {
      List<String> words = List.of(command.split(" ", -1));
      var ignored = new PrintStream(OutputStream.nullOutputStream());
      int status =
          words.getFirst().equals("rowan")
              ? Main.run(words.subList(1, words.size()), Map.of(), ignored, System.err)
              : new ProcessBuilder(words).start().waitFor();
      assertThat(status).as(command).isZero();
    }
  }

  private void importEtcd() throws Exception {
    Fixtures.etcd(data, 1);
    runSuggestedCommands(refusal(single(data)), "run: ");
  }

  @Test
  void etcdDefaultDirectoryNextToRowanDirectoryIsDetected() throws Exception {
    Fixtures.etcd(data, 1);

    assertThat(served(single(dir.resolve("b.rowan")))).isEqualTo("empty");
    assertThat(refusal(single(dir.resolve("a.rowan"))))
        .isEqualTo(
            "%1$s/a.etcd has the data of an etcd. To import it, run: rowan import --from"
                + " %1$s/a.etcd --data-dir %1$s/a.rowan. To start with an empty store, add"
                + " --begin-empty",
            dir);
    assertThat(dir.resolve("a.rowan")).doesNotExist();
  }

  /**
   * The members of a quorum are all restored from one copy of etcd's data. The copy never changes,
   * so new writes appear only in etcd's own directory.
   */
  @Test
  void laterEtcdWritesAreDetectedEvenIfStoreWasImportedFromACopy() throws Exception {
    Path copy = Files.createDirectory(dir.resolve("copy"));
    Fixtures.etcd(data, 1);
    Fixtures.etcd(copy, 1);
    runSuggestedCommands(
        "run: rowan import --from %s --data-dir %s".formatted(copy, data), "run: ");
    assertThat(served(single(data))).isEqualTo("etcd");
    assertThat(served(single(data))).isEqualTo("etcd");

    Fixtures.etcd(data, 3);

    assertThat(refusal(single(data))).startsWith("two locations could contain the store");
    assertThat(served(single(data, "--ignore-newer-source"))).isEqualTo("etcd");
    assertThat(served(single(data))).isEqualTo("etcd");
  }

  @ParameterizedTest
  @CsvSource({"a.etcd", "a.rowan"})
  void etcdWritesBeforeFirstStartupAreDetectedAndCanBeReimported(String directory)
      throws Exception {
    Path copy = Files.createDirectory(dir.resolve("copy"));
    Path own = dir.resolve(directory);
    String importing = "run: rowan import --from %s --data-dir %s".formatted(copy, own);
    Fixtures.etcd(copy, 1);
    runSuggestedCommands(importing, "run: ");

    for (int puts = 2; puts <= 3; puts++) {
      Fixtures.etcd(data, puts);
      String message = refusal(single(own));
      assertThat(message).startsWith("two locations could contain the store");
      runSuggestedCommands(message, "To use the other data, run: ");
      Fixtures.etcd(copy, puts);
      runSuggestedCommands(importing, "run: ");
      assertThat(served(single(own))).isEqualTo("etcd");
    }
  }

  @Test
  void refusalDoesNotSuggestImportingAnAlreadyImportedKineTable() throws Exception {
    Fixtures.kine(kine, 1);
    runSuggestedCommands(
        "run: rowan import --from kine:sqlite://%1$s --endpoint sqlite://%1$s.rowan"
            .formatted(kine),
        "run: ");

    assertThat(refusal(single(data))).contains("already contains a store").doesNotContain("import");
  }

  @Test
  void kineModeIsRefusedIfKineDataWasAlreadyImported() throws Exception {
    Fixtures.kine(kine, 1);
    runSuggestedCommands(refusal(single(data)), "run: ");

    assertThat(refusal(Fixtures.asKine(kine))).startsWith(store + " already contains a store");
  }

  @Test
  void storeRestoredFromSqlDumpIsServedAfterTheSuggestedCommand() throws Exception {
    Fixtures.kine(kine, 1);
    try (Running running = Running.start(Fixtures.asKine(kine), Map.of())) {
      long _ = running.put(Fixtures.WHICH, "store");
    }
    Fixtures.execute(
        kine, "DROP VIEW kine", "PRAGMA application_id = 0", "PRAGMA user_version = 0");

    String message = refusal(Fixtures.asKine(kine));

    assertThat(message).contains("sqlite3 '" + kine).doesNotContain("state.db.kine");
    Fixtures.execute(kine, message.replaceFirst(".* '(PRAGMA.*)'.*", "$1").split(";", -1));
    assertThat(served(Fixtures.asKine(kine))).isEqualTo("store");
  }

  @Test
  void truncatedStoreIsRefusedUntilItsFileAndItsRecordAreDeleted() throws Exception {
    assertThat(served(single(data))).isEqualTo("empty");
    Files.write(store, new byte[0]);

    assertThat(refusal(single(data)))
        .contains("the file is empty, although it once contained a store");
    Files.delete(store);
    Files.delete(Path.of(store + "-served"));
    assertThat(served(single(data))).isEqualTo("empty");
  }

  @Test
  void truncatedStoreIsRefusedAfterKineHasInitializedItsFile() throws Exception {
    Fixtures.kine(kine, 1);
    assertThat(served(Fixtures.asKine(kine))).isEqualTo("kine");
    Files.write(kine, new byte[0]);
    Fixtures.kine(kine, 0);

    assertThat(refusal(Fixtures.asKine(kine)))
        .contains("the file has only an unused kine table, although it once contained a store")
        .doesNotContain("several locations");
    try (Running running =
        Running.start(Fixtures.asKine(kine), Map.of("ETCD_BEGIN_EMPTY", "true"))) {
      assertThat(running.servedDataSet()).isEqualTo("empty");
    }
  }

  @Test
  void suggestedCommandIncludesWalDirIfEtcdWalIsElsewhere() throws Exception {
    Fixtures.etcd(data, 1);
    Files.move(data.resolve("member/wal"), dir.resolve("wal"));

    assertThat(refusal(single(data)))
        .contains("run: rowan import --from %1$s --wal-dir DIR --data-dir %1$s.".formatted(data));
    assertThat(refusal(member("http://127.0.0.1:2380")))
        .contains("run: rowan restore %1$s --wal-dir DIR --data-dir %1$s ".formatted(data));
  }

  @Test
  void suggestedCommandForMemberIncludesItsClusterFlags() throws Exception {
    Fixtures.etcd(data, 1);
    String peer = "http://127.0.0.1:2380";
    String restore =
        "run: rowan restore %1$s --data-dir %1$s --name a --bump-revision 0 --initial-cluster a=%2$s"
            .formatted(data, peer);

    assertThat(refusal(member(peer))).contains(restore + ". To start");
    assertThat(refusal(member(peer, "--initial-cluster-token=x")))
        .contains(restore + " --initial-cluster-token TOKEN. To start");
    assertThat(refusal(member(peer, "--initial-cluster-state=existing")))
        .contains("lists no member other than a. " + data + " has the data of an etcd.")
        .endsWith(restore + ". Then start Rowan without --initial-cluster-state=existing");

    // A failed restore leaves an empty store behind.
    new Endpoint.Sqlite(store).open(false).close();
    assertThat(refusal(member(peer))).contains(restore);
    assertThat(refusal(member(peer, "--initial-cluster-state=existing")))
        .endsWith(
            "To start a new quorum with the data, start Rowan without --initial-cluster-state=existing");
  }

  @Test
  void errorAdvisesRestoringAllMembersFromOneCopy() throws Exception {
    Fixtures.etcd(data, 1);
    String cluster = "--initial-cluster=a=http://127.0.0.1:2380,b=http://127.0.0.1:2381";

    assertThat(refusal(single(data, "--name=a", cluster)))
        .contains("ONE stopped etcd member", "run: rowan restore COPY --data-dir " + data);
  }

  @ParameterizedTest
  @ValueSource(strings = {"--log-level=info", "--initial-cluster=a=http://127.0.0.1:2380"})
  void suggestedCommandListsAllEtcdMembersIfTheFlagsListFewer(String flag) throws Exception {
    Fixtures.etcd(data, 1);
    try (FileChannel file =
        FileChannel.open(
            data.resolve("member/snap/db"),
            StandardOpenOption.WRITE,
            StandardOpenOption.TRUNCATE_EXISTING)) {
      var writer = new BoltWriter(file);
      writer.bucket("key");
      BoltBucket members = writer.bucket("members");
      String json = "{\"name\":\"%s\",\"peerURLs\":[\"http://127.0.0.1:%s\"]}";
      members.put(ByteString.copyFromUtf8("1"), ByteString.copyFromUtf8(json.formatted("b", 2381)));
      members.put(ByteString.copyFromUtf8("f"), ByteString.copyFromUtf8(json.formatted("a", 2380)));
      writer.finish();
    }

    assertThat(refusal(single(data, "--name=a", flag)))
        .contains(
            "stop the clients, and then all 2 members of that etcd cluster",
            "run: rowan restore COPY --data-dir %s --name a --bump-revision 0 --initial-cluster a=http://127.0.0.1:2380,b=http://127.0.0.1:2381"
                .formatted(data));
  }

  @Test
  void startupWithNewNameIsRefusedIfDefaultDirectoryHasAStore() throws Exception {
    Path unnamed = data.resolveSibling("default.rowan");
    try (SmallStore store = new SmallStore(unnamed)) {
      store.put("a", "1");
    }

    assertThat(refusal(single(data.resolveSibling("one.rowan"), "--name=one")))
        .startsWith(unnamed.resolve("rowan.db") + " already contains a store");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void emptyDefaultDirectoryIsRefusedIfDirectoryOfServersNameHasAStore(boolean member)
      throws Exception {
    Path named = data.resolveSibling("a.rowan");
    try (SmallStore store = new SmallStore(named)) {
      store.put("a", "1");
    }
    data = data.resolveSibling("default.rowan");

    assertThat(
            refusal(member ? member("http://127.0.0.1:" + Ports.free()) : single(data, "--name=a")))
        .startsWith(named.resolve("rowan.db") + " already contains a store");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void emptyStoreIsRefusedIfDefaultDirectoryContainsImportedData(boolean member) throws Exception {
    String peer = "http://127.0.0.1:" + Ports.free();
    data = data.resolveSibling("a.rowan");
    List<String> named = member ? member(peer) : single(data, "--name=a");
    Running.start(named, Map.of()).close();
    Path elsewhere = dir.resolve("kine.db");
    Fixtures.kine(elsewhere, 1);
    Path imported = dir.resolve("default.rowan/rowan.db");
    var _ =
        KineImport.read(
            new Endpoint.Sqlite(elsewhere), new Endpoint.Sqlite(imported), Progress.IGNORED);

    assertThat(refusal(named)).startsWith(imported + " already contains a store");
  }

  @Test
  void memberWithoutOwnWritesCanBeRestoredAgainFromNewerEtcdData() throws Exception {
    String peer = "http://127.0.0.1:" + Ports.free();
    String restore =
        "run: rowan restore %1$s/member/snap/db --data-dir %1$s --name a --initial-cluster a=%2$s --skip-hash-check"
            .formatted(data, peer);
    Fixtures.etcd(data, 1);
    runSuggestedCommands(restore, "run: ");
    assertThat(served(member(peer))).isEqualTo("etcd");

    Fixtures.etcd(data, 3);

    String message = refusal(member(peer));
    assertThat(message).startsWith("two locations could contain the store");
    runSuggestedCommands(message, "To use the other data, on every member, run: ");
    runSuggestedCommands(restore, "run: ");
    try (Stream<Path> files = Files.walk(data)) {
      // The marker file that records the state of etcd's data must have been moved aside.
      // Otherwise, a member that catches up during its first startup would treat the stale marker
      // as its own.
      assertThat(files.filter(file -> file.toString().endsWith("neighbours")))
          .containsExactly(data.resolve("unused-1/raft/neighbours"));
    }
    assertThat(served(member(peer))).isEqualTo("etcd");
  }

  @Test
  void reimportInstructionsRecommendNewBackupPrefix() throws Exception {
    importEtcd();
    Fixtures.etcd(data, 3);

    assertThat(refusal(single(data, "--backup-url=" + dir.resolve("archive").toUri())))
        .endsWith("Give the new store a new prefix in --backup-url");
  }

  @Test
  void memberServesKineDataAfterTheSuggestedImport() throws Exception {
    Fixtures.kine(kine, 1);
    List<String> member = member("http://127.0.0.1:" + Ports.free());

    runSuggestedCommands(
        refusal(member), kine + " has the data of a kine. To import it, stop kine and run: ");

    assertThat(served(member)).isEqualTo("kine");
  }

  @Test
  void kineFileIsRefusedAsStoreDespiteEmptyStoreOrClusterFlags() throws Exception {
    Fixtures.kine(kine, 1);
    String peer = "http://127.0.0.1:2380";
    String message =
        ("%1$s has the data of a kine. To import it, stop kine and run: rowan import --from"
                + " kine:sqlite://%1$s --endpoint sqlite://%1$s.rowan. Then start Rowan with that --endpoint")
            .formatted(kine);

    for (String flag : List.of("--begin-empty", "--initial-cluster=default=" + peer)) {
      assertThat(refusal(List.of("--endpoint=sqlite://" + kine, ANY_PORT, flag)))
          .isEqualTo(message);
    }
  }

  @Test
  void suggestedCommandsWorkIfSourceChangedAfterImport() throws Exception {
    importEtcd();
    Fixtures.store(store, "store");
    Fixtures.etcd(data, 2);

    String message = refusal(single(data));

    assertThat(message)
        .isEqualTo(
            "this store was imported from the etcd data in %1$s at revision 2, but that data is now"
                + " at revision 3. Both have been written to since then, and their changes cannot"
                + " be merged. The"
                + " candidates are Rowan's store in %1$s/rowan.db (1 key at revision 4), and etcd's"
                + " data in %1$s (1 key at revision 3). To use the first, add"
                + " --ignore-newer-source, or set ETCD_IGNORE_NEWER_SOURCE=true. To use the other"
                + " data, run: mkdir %1$s/unused-1 && mv %1$s/rowan.db %1$s/unused-1. Then run:"
                + " rowan import --from %1$s --data-dir %1$s",
            data);
    assertThat(served(single(data, "--ignore-newer-source"))).isEqualTo("store");
    runSuggestedCommands(message, "other data, run: ");
    runSuggestedCommands(message, "Then run: ");
    assertThat(served(single(data))).isEqualTo("etcd");
  }

  @Test
  void deletionsInImportSourceDoNotCountAsNewerData() throws Exception {
    importEtcd();
    Path written = dir.resolve("written");
    try (SmallStore etcd = new SmallStore(written)) {
      etcd.put(Fixtures.WHICH, "etcd");
      etcd.delete(Fixtures.WHICH);
    }
    Path file = data.resolve("member/snap/db");
    Files.delete(file);
    var _ = Export.write(Endpoint.parse("", written), file, null, Progress.IGNORED);

    assertThat(served(single(data))).isEqualTo("etcd");
  }

  @Test
  void damagedOrDeletedImportSourceIsIgnored() throws Exception {
    importEtcd();

    Files.writeString(data.resolve("member/snap/db"), "damaged");
    assertThat(served(single(data))).isEqualTo("etcd");
    Files.delete(data.resolve("member/snap/db"));
    assertThat(served(single(data))).isEqualTo("etcd");
  }

  @Test
  void importSourceWithPathInvalidOnThisMachineIsIgnored() throws Exception {
    try (RestoreTarget target = RestoreTarget.open(new Endpoint.Sqlite(store))) {
      target.add(new Origin(Origin.Program.ETCD, 1, 1, "\0").row());
      var _ = target.finish(1, -1);
    }

    assertThat(served(single(data))).isEqualTo("empty");
  }

  @Test
  void importRecordInUnknownFormatIsIgnored() {
    Origin origin = new Origin(Origin.Program.KINE, 7, 8, "/a file");

    assertThat(Origin.decode(requireNonNull(origin.row().blob()))).isEqualTo(origin);
    assertThat(Origin.decode(ByteString.copyFromUtf8("v2 etcd"))).isNull();
  }

  @ParameterizedTest
  @CsvSource({"first, named", "second, legacy"})
  void eitherOfTwoConflictingStoresCanBeChosen(String choice, String expected) throws Exception {
    Fixtures.store(kine, "named");
    Fixtures.store(data.resolve("state.db.rowan"), "legacy");

    String message = refusal(Fixtures.asKine(kine));
    runSuggestedCommands(message, "To use the " + choice + ", run: ");

    assertThat(message)
        .contains("state.db (1 key at revision 3)", "state.db.rowan (1 key at revision 3)");
    assertThat(served(Fixtures.asKine(kine))).isEqualTo(expected);
    assertThat(data.resolve("state.db.rowan")).doesNotExist();
  }

  @Test
  void kineTableInStoreFileIsServedAfterTheSuggestedCommand() throws Exception {
    Fixtures.store(kine, "store");
    Fixtures.kine(kine, 1);

    runSuggestedCommands(refusal(Fixtures.asKine(kine)), "other data, run: ");

    assertThat(served(Fixtures.asKine(kine))).isEqualTo("kine");
  }

  @Test
  void decisionToIgnoreKineTablePersistsAcrossRestarts() throws Exception {
    Fixtures.store(kine, "store");
    Fixtures.kine(kine, 1);

    Running.start(Fixtures.asKine(kine), Map.of("ETCD_IGNORE_NEWER_SOURCE", "true")).close();

    assertThat(served(Fixtures.asKine(kine))).isEqualTo("store");
  }

  @Test
  void importedStoreIsRefusedIfItsSourceBecameAnotherRowanStore() throws Exception {
    Fixtures.kine(kine, 1);
    runSuggestedCommands(refusal(single(data)), "run: ");
    Path aside = Files.move(store, dir.resolve("aside"));
    assertThat(served(Fixtures.asKine(kine))).isEqualTo("kine");
    Files.move(aside, store);

    assertThat(refusal(single(data)))
        .contains("which now contains a different Rowan store")
        .endsWith("start Rowan with --endpoint sqlite://" + kine);
  }

  @Test
  void errorSuggestsUsingExistingLegacyStoreInsteadOfImporting() throws Exception {
    Fixtures.kine(kine, 1);
    Fixtures.store(data.resolve("state.db.rowan"), "legacy");

    assertThat(refusal(List.of("--endpoint=sqlite://" + kine, ANY_PORT)))
        .endsWith("start Rowan with --endpoint sqlite://" + kine + ".rowan");
  }

  /**
   * A marker file records the state of any etcd or kine data next to the store. A mirror keeps no
   * such file, because a source in the same directory keeps changing until the takeover.
   */
  @Test
  void startingAsMirrorDeletesMarkerFile() throws Exception {
    assertThat(served(single(data))).isEqualTo("empty");
    Path mark = data.resolve("rowan.db-neighbours");
    assertThat(mark).exists();
    Files.delete(store);

    try (Running source = Running.start(single(dir.resolve("source")), Map.of())) {
      var _ = source.put(Fixtures.WHICH, "source");
      String url = source.server().clientUrls().getFirst().toString();
      assertThat(served(single(data, "--follow=" + url))).isEqualTo("source");
    }

    assertThat(mark).doesNotExist();
  }

  @Test
  void leftoverMarkerFileDoesNotPreventRestoredStoreFromStarting() throws Exception {
    assertThat(served(single(data))).isEqualTo("empty");
    Files.delete(store);
    Fixtures.etcd(data, 1);
    var snapshot = new RestoreSource(data.resolve("member/snap/db"), false, 0);
    var _ = Restore.restore(snapshot, new Endpoint.Sqlite(store), Progress.IGNORED);

    assertThat(served(single(data))).isEqualTo("etcd");
  }
}
