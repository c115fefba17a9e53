package dev.rowan.it.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Ports;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.GoProgram;
import dev.rowan.it.Members;
import dev.rowan.it.Server;
import dev.rowan.it.clients.Program;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that stores in every released format open with their data intact, on every backend.
 *
 * <ul>
 *   <li>The stores in format 1 were written by commit 0416968. They contain 11 revisions of six
 *       keys, compacted at revision 4, one lease and two users.
 *   <li>The stores in format 2 were derived from them by commit 5028e516, which retained history,
 *       put one key, and compacted at revision 12.
 *   <li>The files in formats 101 and 102 were written by commit 24aedb0e. Each contains a mirror
 *       with two keys, one of which has a lease. The second also has a history with a third key,
 *       which was deleted and compacted.
 * </ul>
 */
@Suite.Ci
final class StoredFormatsIT {
  /** The {@code HashKV} result from the Rowan version that wrote the store. */
  private static final String FIRST_HASH = "\"hash\":1725234069,\"compact_revision\":4";

  private static final String SECOND_HASH = "\"hash\":499418564,\"compact_revision\":12";

  /** A retention of a century, so that the stored history never expires. */
  private static final String RETENTION = "--history-retention=876000h";

  private static final String ROOT = "--user=root:root-secret";
  private static final String ALICE = "--user=alice:alice-secret";

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void sqliteDataFromEarlierReleaseIsPreserved(int format) throws IOException {
    Path directory = Server.newDirectory("format-" + format);
    unpack(format, "sqlite.zip", directory);
    assertOpens(format, "sqlite://" + directory.resolve("rowan.db"));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void quorumDataFromEarlierReleaseIsPreserved(int format) throws IOException {
    Path directory = Server.newDirectory("format-" + format);
    unpack(format, "quorum.zip", directory);
    assertOpens(
        format,
        "sqlite://" + directory.resolve("rowan.db"),
        "--name=a",
        "--initial-cluster=a=http://127.0.0.1:23801",
        "--initial-advertise-peer-urls=http://127.0.0.1:23801",
        "--listen-peer-urls=http://127.0.0.1:" + Ports.free());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void postgresDataFromEarlierReleaseIsPreserved(int format) throws Exception {
    String endpoint = PostgresServer.shared().newDatabase();
    try (Connection connection = PostgresServer.connect(endpoint)) {
      load(format, "postgres.sql", connection);
    }
    assertOpens(format, endpoint);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void mariaDbDataFromEarlierReleaseIsPreserved(int format) throws Exception {
    String endpoint = MariaDbServer.shared().newDatabase();
    try (Connection connection = MariaDbServer.connect(endpoint)) {
      load(format, "mysql.sql", connection);
    }
    assertOpens(format, endpoint);
  }

  @Test
  void mirrorDataInOldFormatIsReadableWithoutItsSource() throws IOException {
    Path directory = Server.newDirectory("format-101");
    unpack(101, "sqlite.zip", directory);

    try (Server server =
        Embedded.over(
            "sqlite://" + directory.resolve("rowan.db"), "--follow=" + Members.url(Ports.free()))) {
      // The old format doesn't record the source's members, so Rowan can't verify that all of them
      // are stopped. A refused connection to one URL doesn't prove that, so --assume-stopped is
      // needed.
      assertThat(Embedded.output("switch", "--force", "--assume-stopped", endpoints(server)))
          .contains("Rowan owns the store, since revision 3");
      assertThat(Tools.etcdctl(server, "get", "/registry/a")).isEqualTo("/registry/a\nfirst\n");
      assertThat(Tools.etcdctl(server, "lease", "timetolive", "4d", "--keys"))
          .contains("granted with TTL(315360000s)", "attached keys([/registry/leased])");
    }
  }

  @Test
  void mirrorDataWithAHistoryIsPreserved() throws IOException {
    Path directory = Server.newDirectory("format-102");
    unpack(102, "sqlite.zip", directory);
    String file = "sqlite://" + directory.resolve("rowan.db");

    try (Server server = Embedded.over(file, RETENTION, "--follow=" + Members.url(Ports.free()))) {
      assertThat(Embedded.output("switch", "--force", "--assume-stopped", endpoints(server)))
          .contains("Rowan owns the store, since revision 6");
      assertThat(Tools.etcdctl(server, "get", "/registry/a")).isEqualTo("/registry/a\nsecond\n");
      assertThat(Tools.etcdctl(server, "lease", "timetolive", "4d", "--keys"))
          .contains("granted with TTL(315360000s)", "attached keys([/registry/leased])");
      assertThat(Embedded.output("show", "/registry/gone", "--at=4", endpoints(server)))
          .contains("deleted later");
    }
  }

  private static void assertOpens(int format, String endpoint, String... flags) {
    if (format == 1) {
      try (Server server = Embedded.over(endpoint, flags)) {
        assertThat(Tools.etcdctl(server, ROOT, "get", "/registry/a", "--rev=9"))
            .isEqualTo("/registry/a\nsecond\n");
        assertIntact(server, 11, FIRST_HASH, "fourth");
      }
    }
    String[] keeping = Stream.concat(Stream.of(flags), Stream.of(RETENTION)).toArray(String[]::new);
    try (Server server = Embedded.over(endpoint, keeping)) {
      if (format == 1) {
        // Compaction must work with the format 2 tables that the upgrade has just added.
        assertThat(Tools.etcdctl(server, ROOT, "compact", "12", "--physical")).contains("12");
      } else {
        assertIntact(server, 12, SECOND_HASH, "fifth");
      }
      assertThat(Embedded.output("show", "/registry/a", "--at=9", endpoints(server), ROOT))
          .contains("second");
    }
  }

  /** Checks the keys, the lease and the users, and writes the next revision. */
  private static void assertIntact(Server server, int revision, String hash, String value) {
    assertThat(Tools.etcdctl(server, ROOT, "endpoint", "hashkv", "--write-out=json"))
        .contains("\"revision\":" + revision, hash);
    assertThat(Tools.etcdctl(server, ROOT, "lease", "timetolive", "4d", "--keys"))
        .contains("granted with TTL(315360000s)", "attached keys([/registry/leased])");
    assertThat(Tools.etcdctl(server, ALICE, "get", "/registry/a"))
        .isEqualTo("/registry/a\n" + value + "\n");
    List<String> forbidden = List.of(endpoints(server), ALICE, "put", "/registry/a", "hers");
    assertThat(Program.run(GoProgram.ETCDCTL, "", forbidden).output())
        .contains("etcdserver: permission denied");
    assertThat(Tools.etcdctl(server, ROOT, "put", "/registry/a", "next", "--write-out=json"))
        .contains("\"revision\":" + (revision + 1));
  }

  private static String endpoints(Server server) {
    return "--endpoints=http://127.0.0.1:" + server.port();
  }

  private static InputStream stored(int format, String name) {
    return Objects.requireNonNull(
        StoredFormatsIT.class.getResourceAsStream("/format-" + format + "/" + name));
  }

  private static void load(int format, String name, Connection connection)
      throws IOException, SQLException {
    try (InputStream file = stored(format, name);
        Statement statement = connection.createStatement()) {
      String sql = new String(file.readAllBytes(), StandardCharsets.UTF_8);
      for (String each : Splitter.on(";\n").omitEmptyStrings().split(sql)) {
        statement.execute(each);
      }
    }
  }

  private static void unpack(int format, String name, Path to) throws IOException {
    try (ZipInputStream zip = new ZipInputStream(stored(format, name))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        Path target = to.resolve(entry.getName());
        if (entry.isDirectory()) {
          Files.createDirectories(target);
        } else {
          Files.createDirectories(Objects.requireNonNull(target.getParent()));
          Files.copy(zip, target);
        }
      }
    }
  }
}
