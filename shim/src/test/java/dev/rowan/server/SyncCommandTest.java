package dev.rowan.server;

import static dev.rowan.server.Commands.fails;
import static dev.rowan.server.Commands.run;
import static dev.rowan.server.Commands.succeeds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.Progress;
import dev.rowan.features.backup.prefix.PrefixSource;
import dev.rowan.features.backup.prefix.PrefixSync;
import dev.rowan.harness.Seed;
import dev.rowan.net.client.LiveSource;
import dev.rowan.proto.authpb.Permission;
import dev.rowan.proto.etcdserverpb.AuthEnableRequest;
import dev.rowan.proto.etcdserverpb.AuthGrpc;
import dev.rowan.proto.etcdserverpb.AuthRoleAddRequest;
import dev.rowan.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.rowan.proto.etcdserverpb.AuthUserAddRequest;
import dev.rowan.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.server.Commands.Output;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code rowan sync} and {@code rowan export --prefix} against whole servers. */
final class SyncCommandTest {
  private static final String HISTORY = "--history-retention=1h";

  @TempDir Path directory;

  private Tenants store(String... flags) throws CommandException {
    return new Tenants(directory.resolve("store"), flags);
  }

  private Tenants other(String... flags) throws CommandException {
    return new Tenants(directory.resolve("other"), flags);
  }

  private Output sync(Tenants store, String... arguments) {
    List<String> all = new ArrayList<>(List.of("sync", "--endpoints=" + store.url()));
    all.addAll(List.of("--observe=0s", "--undo-dir=" + directory));
    all.addAll(List.of(arguments));
    return run(all.toArray(String[]::new));
  }

  /** Runs the command that a sync has printed for undoing it. */
  private void undo(String printed) {
    String line =
        printed.lines().filter(each -> each.startsWith("    rowan ")).findAny().orElseThrow();
    String more = " --observe=0s --undo-dir=" + directory;
    succeeds(run((line.substring("    rowan ".length()) + more).split(" ", -1)));
  }

  /** Runs the command with the given observers, which can act at a precise point. */
  private void sync(Tenants store, long at, Consumer<String> out, Progress progress)
      throws CommandException {
    ByteString prefix = ByteString.copyFromUtf8("/a/");
    List<LiveSource> servers = List.of(store.source());
    var source = new PrefixSource.Server(servers, Moment.newBuilder().setRevision(at).build());
    var write = new PrefixSync.Write(Duration.ZERO, directory, List.of());
    PrefixSync.run(new PrefixSync.Request(servers, prefix, source, prefix, write), out, progress);
  }

  @Test
  void onePrefixIsRolledBackPastACompactionAndTheRollbackCanBeUndone() throws Exception {
    try (Tenants store = store(HISTORY, "--history-exclude=/a/events/,/b/events/")) {
      store.put("/a/configmaps/shop/kept", "1");
      store.put("/a/configmaps/shop/changed", "1");
      store.put("/a/secrets/shop/lost", "k8s:enc:aescbc:v1:key1:1");
      store.put("/a/events/shop/old", "1");
      Map<String, String> before = store.values("/a/");
      String at = "--at=" + store.revision();
      store.put("/a/configmaps/shop/changed", "2");
      store.delete("/a/secrets/shop/lost");
      store.put("/a/clusterrolebindings/intruder", "2");
      store.put("/a/events/shop/new", "2");
      store.put("/ab/configmaps/shop/neighbour", "2");
      store.compact();
      Map<String, String> after = store.values("/a/");
      RangeResponse neighbour = store.range("/ab/");

      Output dry = succeeds(sync(store, "/a/", at));

      assertThat(dry.out())
          .isEqualTo(
              """
              To make /a/ equal to the source's /a/ at its revision 5:
               CREATE  CHANGE  DELETE  RESOURCE
                    0       0       1  clusterrolebindings/
                    0       1       0  configmaps/
                    1       0       0  secrets/
                    1       1       1  in all
              Already identical: 1 key. Left alone, because the source's history excludes them: 2 keys.
              Omitted, because the history doesn't keep them: /a/events/
              Nothing was written. To write this, repeat the command with --at 5 and add --write.
              """);
      assertThat(store.revision()).isEqualTo(10);

      Output written = succeeds(sync(store, "/a/", at, "--write"));

      before.put("events/shop/new", "2");
      assertThat(store.values("/a/")).isEqualTo(before);
      assertThat(store.revision()).as("one revision for each difference").isEqualTo(13);
      assertThat(store.range("/ab/").getKvsList()).isEqualTo(neighbour.getKvsList());
      assertThat(written.out())
          .contains("rowan sync /a/ --from=" + directory.resolve("rowan-undo-"));
      assertThat(succeeds(sync(store, "/a/", at, "--write")).out()).contains("already equals");

      store.compact();
      undo(written.out());
      assertThat(store.values("/a/")).isEqualTo(after);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"--history-retention=0s", HISTORY})
  void undoRestoresKeysThatNoHistoryKeeps(String history) throws Exception {
    try (Tenants store = store(history);
        Tenants other = other()) {
      store.put("/registry/configmaps/shop/a", "1");
      store.put("/registry/events/shop/excluded", "1", store.client().grant(3_600));
      Map<String, String> before = store.values("/registry/");
      other.put("/registry/configmaps/shop/a", "2");

      Output written = succeeds(sync(store, "/registry/", "--from=" + other.url(), "--write"));
      store.compact();
      assertThat(store.values("/registry/")).isEqualTo(other.values("/registry/"));
      undo(written.out());

      assertThat(store.values("/registry/")).isEqualTo(before);
      assertThat(store.leaseSeconds("/registry/events/")).isEqualTo(3_600);
    }
  }

  @Test
  void clusterMovesToAnotherPrefixWithItsLeases() throws Exception {
    try (Tenants store = store();
        Tenants other = other()) {
      for (int i = 0; i < 250; i++) {
        other.put("/registry/pods/shop/" + i, "pod " + i);
      }
      other.put("/registry/events/shop/e", "event", other.client().grant(900));
      other.put("compact_rev_key", "1");

      Output moved =
          succeeds(
              sync(store, "/b/", "--from=" + other.url(), "--from-prefix=/registry/", "--write"));

      assertThat(store.values("/b/")).isEqualTo(other.values("/registry/"));
      assertThat(store.leaseSeconds("/b/events/")).isEqualTo(900);
      assertThat(moved.out())
          .contains("Restart this cluster's kubelets and controllers", "etcdctl del --prefix /b/")
          .doesNotContain("WARNING");
    }
  }

  @Test
  void encryptedValuesAreNotRenamed() throws Exception {
    try (Tenants store = store()) {
      store.put("/a/configmaps/shop/a", "1");
      store.put("/a/secrets/shop/a", "k8s:enc:aesgcm:v1:key1:1");

      fails(sync(store, "/b/", "--from-prefix=/a/", "--write"), "/a/secrets/shop/a is encrypted");
      assertThat(store.values("/b/")).isEmpty();
    }
  }

  @Test
  void archiveIsReadAtAPointInTime() throws Exception {
    String archive = "file://" + directory.resolve("archive");
    long first;
    try (Tenants other = other("--backup-url=" + archive, "--backup-interval=1s")) {
      await().until(() -> run("backup", "list", archive).status() == 0);
      other.put("/a/pods/x", "1");
      other.put("/a/pods/gone", "1", other.client().grant(900));
      first = other.revision();
      other.put("/a/pods/x", "2");
      other.delete("/a/pods/gone");
      other.put("/b/pods/x", "3");
    }
    Path file = directory.resolve("a.db");
    succeeds(run("export", file.toString(), "--prefix=/a/", "--backup-url=" + archive));

    try (Tenants store = store()) {
      succeeds(sync(store, "/a/", "--from=" + archive, "--at=" + first, "--write"));
      assertThat(store.values("/")).isEqualTo(Map.of("a/pods/x", "1", "a/pods/gone", "1"));
      assertThat(store.leaseSeconds("/a/pods/gone")).isEqualTo(900);

      succeeds(sync(store, "/a/", "--from=" + file, "--write"));
      assertThat(store.values("/")).isEqualTo(Map.of("a/pods/x", "2"));
    }
  }

  @Test
  void exportedPrefixRestoresAsAStoreOfItsOwnWithItsRevisions() throws Exception {
    Path file = directory.resolve("a.db");
    List<KeyValue> original;
    try (Tenants store = store()) {
      store.put("/a/pods/z", "1");
      store.put("/b/pods/x", "2");
      store.put("/a/pods/x", "3", store.client().grant(900));
      store.put("/a/pods/z", "4");
      store.put("/b/pods/x", "5");
      original = store.range("/a/").getKvsList();
      succeeds(run("export", file.toString(), "--prefix=/a/", "--endpoints=" + store.url()));
    }

    succeeds(
        run(
            "restore",
            file.toString(),
            "--bump-revision=0",
            "--data-dir=" + directory.resolve("other/data")));

    try (Tenants restored = other()) {
      assertThat(restored.range("/").getKvsList()).isEqualTo(original);
      assertThat(restored.revision()).isEqualTo(6);
      assertThat(restored.leaseSeconds("/a/pods/x")).isEqualTo(900);
    }
  }

  @Test
  void emptyOrIncompleteSourceIsRefused() throws Exception {
    try (Tenants store = store()) {
      store.put("/a/pods/x", "1");
      store.put("/a/secrets/x", "1");
      store.compact();
      Path pods = directory.resolve("pods.db");
      succeeds(run("export", pods.toString(), "--prefix=/a/pods/", "--endpoints=" + store.url()));
      byte[] bytes = Files.readAllBytes(pods);
      Path cut =
          Files.write(directory.resolve("cut.db"), Arrays.copyOf(bytes, bytes.length - 4096));

      fails(sync(store, "/a/", "--from=" + pods, "--write"), "covers only /a/pods/, not /a/");
      fails(sync(store, "/a/pods/", "--from=" + cut, "--write"), "is damaged");
      fails(sync(store, "/a/", "--from-prefix=/typo/", "--write"), "has no keys under /typo/");
      fails(sync(store, "/a/", "--at=2", "--write"), "before the start of the history");
      assertThat(store.revision()).isEqualTo(3);
    }
  }

  @Test
  void keysThatAnExportOfTheHistoryLacksAreLeftAlone() throws Exception {
    Path whole = directory.resolve("whole.db");
    Path part = directory.resolve("part.db");
    String[] flags = {HISTORY, "--history-exclude=/a/secrets/"};
    String omitted = "Omitted, because the history doesn't keep them: /a/secrets/\n";
    try (Tenants store = store(flags)) {
      store.put("/a/secrets/x", "1");
      store.put("/a/pods/x", "1");
      store.put("/a/pods/x", "2");
      store.compact();
      assertThat(succeeds(store.run("export", part.toString(), "--prefix=/a/", "--at=3")).out())
          .endsWith(omitted);
    }
    String data = "--data-dir=" + directory.resolve("store/data");
    assertThat(succeeds(run("export", whole.toString(), "--at=3", data)).out()).endsWith(omitted);

    try (Tenants store = store(flags)) {
      for (Path file : List.of(whole, part)) {
        store.put("/a/pods/x", "3");
        succeeds(sync(store, "/a/", "--from=" + file, "--write"));
        assertThat(store.values("/a/")).isEqualTo(Map.of("secrets/x", "1", "pods/x", "1"));
      }
    }
  }

  @Test
  void changesBeyondALimitAreRefusedBeforeAnyIsWritten() throws Exception {
    try (Tenants store =
        store("--quota-policy=fair", "--quota-backend-bytes=8MiB", "--quota-limits=/b/=1MiB")) {
      for (int i = 0; i < 8; i++) {
        store.put("/a/pods/" + i, "x".repeat(500_000));
      }

      fails(sync(store, "/b/", "--from-prefix=/a/", "--write"), "the limit of /b/ leaves 1 MiB");
      fails(sync(store, "/c/", "--from-prefix=/a/", "--write"), "half of the free quota");
      assertThat(store.revision()).isEqualTo(9);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "To make, put, /a/pods/new", "To make, delete, /a/pods/same", "To make, put, /a/pods/same",
    "If this is, put, /a/pods/changed", "If this is, put, /a/pods/new",
        "If this is, delete, /a/pods/same"
  })
  void writeByAClientStopsTheCommandAndIsNotOverwritten(String when, String write, String key)
      throws Exception {
    try (Tenants store = store(HISTORY)) {
      store.put("/a/pods/same", "1");
      store.put("/a/pods/changed", "1");
      store.put("/a/pods/changed", "2");
      Consumer<String> client =
          text -> {
            if (text.startsWith(when) && write.equals("put")) {
              store.put(key, "client");
            } else if (text.startsWith(when)) {
              store.delete(key);
            }
          };

      assertThatThrownBy(() -> sync(store, 3, client, Progress.IGNORED))
          .hasMessageContaining("a client has just written " + key)
          .hasMessageContaining("Stop this cluster's control plane");

      assertThat(store.values(key).get("")).isEqualTo(write.equals("put") ? "client" : null);
      if (when.equals("To make")) {
        assertThat(store.revision()).as("nothing but the client's write").isEqualTo(5);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"To make", "If this is"})
  void expiryOfALeaseIsNotAClientsWrite(String when) throws Exception {
    try (Tenants store = store(HISTORY)) {
      long held = store.client().grant(900);
      long expiring = store.client().grant(900);
      store.put("/a/pods/changed", "1");
      store.put("/a/pods/held", "1", held);
      store.put("/a/pods/same", "1", expiring);
      long at = store.revision();
      store.delete("/a/pods/held");
      store.put("/a/pods/changed", "2", expiring);
      store.put("/a/pods/new", "2", expiring);

      sync(
          store,
          at,
          text -> {
            if (text.startsWith(when)) {
              store.revoke(expiring);
            }
          },
          Progress.IGNORED);

      assertThat(store.values("/a/pods/")).isEqualTo(Map.of("changed", "1", "held", "1"));
      assertThat(store.range("/a/pods/held").getKvs(0).getLease()).isEqualTo(held);
    }
  }

  @Test
  void userWithAccessToThePrefixAloneCanRollItBack() throws Exception {
    try (Tenants store = store(HISTORY)) {
      store.put("/a/pods/x", "1", store.client().grant(900));
      store.put("/b/pods/x", "1");
      store.put("/a/pods/x", "2");
      var auth = AuthGrpc.newBlockingStub(store.client().channel());
      for (String name : List.of("root", "a")) {
        var _ =
            auth.userAdd(
                AuthUserAddRequest.newBuilder().setName(name).setPassword("secret").build());
        var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
        var _ =
            auth.userGrantRole(
                AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
      }
      AuthRoleGrantPermissionRequest.Builder grant =
          AuthRoleGrantPermissionRequest.newBuilder().setName("a");
      grant
          .getPermBuilder()
          .setPermType(Permission.Type.READWRITE)
          .setKey(ByteString.copyFromUtf8("/a/"))
          .setRangeEnd(ByteString.copyFromUtf8("/a0"));
      var _ = auth.roleGrantPermission(grant.build());
      var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());

      Output own = succeeds(sync(store, "/a/", "--at=3", "--write", "--user=a:secret"));

      assertThat(own.out()).contains("Wrote 1 key, and verified").doesNotContain("secret");
      fails(sync(store, "/a/", "--from-prefix=/b/", "--user=a:secret"), "permission denied");
    }
  }

  @Test
  void commandThatIsInterruptedAtRandomPointsEndsEqualAndCanBeUndone() throws Exception {
    Random random = new Random(Seed.get());
    try (Tenants store = store(HISTORY)) {
      for (int round = 0; round < 4; round++) {
        scramble(store, random);
        long at = store.revision();
        Map<String, String> wanted = store.values("/a/");
        scramble(store, random);
        Map<String, String> before = store.values("/a/");
        List<KeyValue> neighbour = store.range("/ab/").getKvsList();
        StringBuilder printed = new StringBuilder();

        int interruptions = 0;
        while (isInterrupted(store, at, printed, random.nextInt(300 + 100 * interruptions))) {
          interruptions++;
          if (random.nextInt(4) == 0) {
            store.put("/other", "");
            store.compact();
          }
        }

        assertThat(interruptions).isPositive();
        assertThat(store.values("/a/")).isEqualTo(wanted);
        assertThat(store.range("/ab/").getKvsList()).isEqualTo(neighbour);
        undo(printed.toString().replace("--write\n", "--write --endpoints=" + store.url() + "\n"));
        assertThat(store.values("/a/")).isEqualTo(before);
      }
    }
  }

  private static void scramble(Tenants store, Random random) {
    for (int i = 0; i < 500; i++) {
      String key = (random.nextInt(8) == 0 ? "/ab/pods/" : "/a/pods/") + random.nextInt(400);
      if (random.nextInt(4) == 0) {
        store.delete(key);
      } else {
        store.put(key, "v" + random.nextInt(5));
      }
    }
  }

  /** Aborts the command once it has read, written or verified the given number of keys. */
  private boolean isInterrupted(Tenants store, long at, StringBuilder printed, int steps)
      throws CommandException {
    AtomicInteger left = new AtomicInteger(steps);
    try {
      sync(
          store,
          at,
          printed::append,
          (_, _) -> {
            if (left.decrementAndGet() < 0) {
              throw new CancellationException();
            }
          });
      return false;
    } catch (CancellationException e) {
      return true;
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          sync /a --at 5                             | must end with a slash, as in "/a/"
          sync /a/                                   | sync needs a source
          sync /a/ --from-prefix /a/b/               | neither prefix may contain the other
          sync /a/ --from a.db --at 5                | --at needs a history or an archive
          sync /a/ --from a.db --from-user a:b       | --from-user needs a running server
          sync /a/ --at 5 --backup-key-file k        | --backup-key-file needs an archive
          sync /a/ --from postgres://db/kubernetes   | put kine: before its URL
          export a.db --prefix /a                    | must end with a slash
          export a.db --prefix /a/ --data-dir d      | use --endpoints instead of --data-dir
          export a.db --endpoints http://127.0.0.1:1 | --endpoints needs --prefix
          """)
  void mistakeOnTheCommandLineIsExplained(String command, String message) {
    fails(run(command.split(" ", -1)), message);
  }

  @Test
  void restoreIfEmptyLeavesAnExistingStoreAlone() throws Exception {
    String file = directory.resolve("a.db").toString();
    String[] restore = {
      "restore", file, "--if-empty", "--data-dir=" + directory.resolve("other/data")
    };
    try (Tenants store = store()) {
      store.put("/a/pods/x", "1");
      succeeds(store.run("export", file, "--prefix=/a/"));
    }
    assertThat(succeeds(run(restore)).out()).startsWith("restored");
    try (Tenants restored = other()) {
      restored.put("/a/pods/x", "2");
    }

    assertThat(succeeds(run(restore)).out()).startsWith("nothing was restored");
    restore[1] = "file://" + directory.resolve("unmounted");
    assertThat(succeeds(run(restore)).out()).startsWith("nothing was restored");

    try (Tenants restored = other()) {
      assertThat(restored.values("/a/")).isEqualTo(Map.of("pods/x", "2"));
    }
  }
}
