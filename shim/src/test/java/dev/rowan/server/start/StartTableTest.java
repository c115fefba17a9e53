package dev.rowan.server.start;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.io.Resources;
import dev.rowan.base.command.Progress;
import dev.rowan.base.etcd.StartException;
import dev.rowan.cli.Main;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.embed.EmbeddedRowan;
import dev.rowan.features.backup.snapshot.Restore;
import dev.rowan.features.backup.snapshot.RestoreSource;
import dev.rowan.features.backup.transfer.KineImport;
import dev.rowan.harness.Ports;
import dev.rowan.harness.Suite;
import dev.rowan.server.config.UsageException;
import dev.rowan.server.start.Fixtures.Running;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Starts complete servers in each mode on real files, and compares the data that they serve with
 * the table in starts.txt. Each server is started twice, because a supervisor would restart it.
 */
@Suite.Backup
class StartTableTest {
  private static final String ANY_PORT = "--listen-client-urls=http://127.0.0.1:0";

  @TempDir Path root;
  private String sourceUrl = "";

  private enum Mode {
    SINGLE,
    MEMBER,
    FOLLOW,
    RESTORE,
    KINE,
    KINE_RESTORE,
    BEGIN_EMPTY,
    IGNORE_NEWER,
    KINE_EMPTY,
    KINE_IGNORE;

    boolean replacesKine() {
      return name().startsWith("KINE");
    }
  }

  /** A data directory and the files that a given mode uses in that directory. */
  private record Site(Path directory, Mode mode) {
    Path kine() {
      return directory.resolve("state.db");
    }

    Path legacy() {
      return directory.resolve("state.db.rowan");
    }

    Path named() {
      return mode.replacesKine() ? kine() : directory.resolve("rowan.db");
    }

    void importEtcd(int putsAfterwards) throws Exception {
      Fixtures.etcd(directory, 2);
      var source = new RestoreSource(directory, false, 0);
      var _ = Restore.restore(source, new Endpoint.Sqlite(named()), Progress.IGNORED);
      Fixtures.store(named(), "store");
      Fixtures.etcd(directory, putsAfterwards);
    }

    /** Imports kine's table in the way that an earlier release did. */
    void importKine(int putsAfterwards) throws Exception {
      Path store = mode.replacesKine() ? legacy() : named();
      Fixtures.kine(kine(), 2);
      var _ =
          KineImport.read(
              new Endpoint.Sqlite(kine()), new Endpoint.Sqlite(store), Progress.IGNORED);
      Fixtures.store(store, "store");
      Fixtures.kine(kine(), putsAfterwards);
    }
  }

  private interface Setup {
    void write(Site site) throws Exception;
  }

  private static Map<String, Setup> findings() {
    Map<String, Setup> rows = new LinkedHashMap<>();
    rows.put("nothing", _ -> {});
    rows.put("store", site -> Fixtures.store(site.named(), "store"));
    rows.put("etcd", site -> Fixtures.etcd(site.directory, 1));
    rows.put("kine", site -> Fixtures.kine(site.kine(), 1));
    rows.put("kine, damaged header", site -> Files.writeString(site.kine(), "x".repeat(4096)));
    rows.put(
        "etcd and kine",
        site -> {
          Fixtures.etcd(site.directory, 1);
          Fixtures.kine(site.kine(), 1);
        });
    rows.put("store in state.db", site -> Fixtures.store(site.kine(), "store"));
    rows.put("store in state.db.rowan", site -> Fixtures.store(site.legacy(), "store"));
    rows.put(
        "stores in both",
        site -> {
          Fixtures.store(site.kine(), "store");
          Fixtures.store(site.legacy(), "legacy");
        });
    rows.put("store from etcd", site -> site.importEtcd(2));
    rows.put("store from etcd, now newer", site -> site.importEtcd(3));
    rows.put("store from etcd, now older", site -> site.importEtcd(1));
    rows.put("store from kine", site -> site.importKine(2));
    rows.put("store from kine, now newer", site -> site.importKine(3));
    rows.put("store from kine, now older", site -> site.importKine(1));
    rows.put(
        "etcd, then a store",
        site -> {
          Fixtures.etcd(site.directory, 1);
          Fixtures.store(site.named(), "store");
        });
    rows.put(
        "store, then etcd",
        site -> {
          Fixtures.store(site.named(), "store");
          EmbeddedRowan.start("--endpoint=sqlite://" + site.named(), ANY_PORT).close();
          Fixtures.etcd(site.directory, 1);
        });
    rows.put(
        "store that kine opened",
        site -> {
          Fixtures.store(site.named(), "store");
          Fixtures.kine(site.named(), 0);
        });
    rows.put(
        "store that kine wrote to",
        site -> {
          Fixtures.store(site.named(), "store");
          Fixtures.kine(site.named(), 1);
        });
    rows.put(
        "refusal by a quorum",
        site -> Files.writeString(site.directory.resolve("refused-by-cluster"), "http://b:2380"));
    return rows;
  }

  @Test
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void eachModeServesTheDataListedInTheExpectationTable() throws Exception {
    try (Running archived = single("archived", "--backup-url=" + archiveUrl(root))) {
      var _ = archived.put(Fixtures.WHICH, "archive");
      await().until(() -> hasBackup());
    }
    var table = new StringBuilder(row("", Stream.of(Mode.values()).map(Mode::name).toList()));
    try (Running source = single("source")) {
      var _ = source.put(Fixtures.WHICH, "source");
      sourceUrl = source.server().clientUrls().getFirst().toString();
      for (Map.Entry<String, Setup> finding : findings().entrySet()) {
        List<String> cells = new ArrayList<>();
        for (Mode mode : Mode.values()) {
          cells.add(outcome(finding.getValue(), mode));
        }
        table.append(row(finding.getKey(), cells));
      }
    }

    Path actual = Files.writeString(Path.of("target", "starts.txt"), table);
    assertThat(actual)
        .hasContent(
            Resources.toString(
                Resources.getResource(getClass(), "starts.txt"), StandardCharsets.UTF_8));
  }

  private boolean hasBackup() {
    var ignored = new PrintStream(OutputStream.nullOutputStream());
    return Main.run(List.of("backup", "verify", archiveUrl(root)), Map.of(), ignored, ignored) == 0;
  }

  private static String row(String name, List<String> cells) {
    var row = new StringBuilder("%-28s".formatted(name));
    cells.forEach(cell -> row.append("%-13s".formatted(cell)));
    return row.toString().stripTrailing() + "\n";
  }

  private Running single(String name, String... flags) throws Exception {
    List<String> all = new ArrayList<>(List.of("--data-dir=" + root.resolve(name), ANY_PORT));
    all.addAll(List.of(flags));
    return Running.start(all, Map.of());
  }

  private static String archiveUrl(Path parent) {
    return "file://" + parent.resolve("archive");
  }

  private String outcome(Setup setup, Mode mode) throws Exception {
    Path parent = Files.createTempDirectory(root, "start");
    var site = new Site(Files.createDirectory(parent.resolve("data")), mode);
    setup.write(site);
    try (Stream<Path> files = Files.walk(root.resolve("archive"))) {
      for (Path file : files.toList()) {
        Files.copy(file, parent.resolve(root.relativize(file)));
      }
    }
    List<String> arguments =
        mode.replacesKine()
            ? Fixtures.asKine(site.kine())
            : List.of("--data-dir=" + site.directory, ANY_PORT);
    Map<String, String> env = variables(mode, parent);
    String first = served(arguments, env);
    String second = served(arguments, env);
    return first.equals(second) ? first : first + "/" + second;
  }

  private Map<String, String> variables(Mode mode, Path parent) {
    return switch (mode) {
      case SINGLE, KINE -> Map.of();
      case MEMBER -> {
        String peer = "http://127.0.0.1:" + Ports.free();
        yield Map.of("ETCD_INITIAL_CLUSTER", "default=" + peer, "ETCD_LISTEN_PEER_URLS", peer);
      }
      case FOLLOW -> Map.of("ETCD_FOLLOW", sourceUrl);
      case RESTORE, KINE_RESTORE ->
          Map.of("ETCD_BACKUP_URL", archiveUrl(parent), "ETCD_RESTORE_IF_EMPTY", "true");
      case BEGIN_EMPTY, KINE_EMPTY -> Map.of("ETCD_BEGIN_EMPTY", "true");
      case IGNORE_NEWER, KINE_IGNORE -> Map.of("ETCD_IGNORE_NEWER_SOURCE", "true");
    };
  }

  private static String served(List<String> arguments, Map<String, String> env) throws Exception {
    try (Running running = Running.start(arguments, env)) {
      return running.servedDataSet();
    } catch (StartException | UsageException e) {
      assertThat(e.getCause() instanceof RuntimeException).as(e.getMessage()).isFalse();
      return "-";
    }
  }
}
