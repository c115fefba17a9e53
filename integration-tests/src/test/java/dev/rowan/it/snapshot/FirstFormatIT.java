package dev.rowan.it.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Ports;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.GoProgram;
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

/**
 * Stores in the first format, written by the version of commit 0416968, open whole. All of them had
 * the same requests: 11 revisions of six keys, compacted at 4, a lease, and two users.
 */
@Suite.Ci
final class FirstFormatIT {
  /** What {@code HashKV} of that version answered. */
  private static final String HASH = "\"hash\":1725234069,\"compact_revision\":4";

  private static final String ROOT = "--user=root:root-secret";
  private static final String ALICE = "--user=alice:alice-secret";

  @Test
  void aFileOpensWhole() throws IOException {
    Path folder = Server.newFolder("format-1");
    unpack("sqlite.zip", folder);
    assertOpens("sqlite://" + folder.resolve("rowan.db"));
  }

  @Test
  void aMemberOfAQuorumOpensWhole() throws IOException {
    Path folder = Server.newFolder("format-1");
    unpack("quorum.zip", folder);
    assertOpens(
        "sqlite://" + folder.resolve("rowan.db"),
        "--name=a",
        "--initial-cluster=a=http://127.0.0.1:23801",
        "--initial-advertise-peer-urls=http://127.0.0.1:23801",
        "--listen-peer-urls=http://127.0.0.1:" + Ports.free());
  }

  @Test
  void aPostgresDatabaseOpensWhole() throws Exception {
    String endpoint = PostgresServer.shared().newDatabase();
    try (Connection connection = PostgresServer.connect(endpoint)) {
      load("postgres.sql", connection);
    }
    assertOpens(endpoint);
  }

  @Test
  void aMariaDbDatabaseOpensWhole() throws Exception {
    String endpoint = MariaDbServer.shared().newDatabase();
    try (Connection connection = MariaDbServer.connect(endpoint)) {
      load("mysql.sql", connection);
    }
    assertOpens(endpoint);
  }

  private static void assertOpens(String endpoint, String... flags) {
    try (Server server = Embedded.over(endpoint, flags)) {
      assertWhole(server);
    }
    String[] keeping =
        Stream.concat(Stream.of(flags), Stream.of("--history-retention=1h")).toArray(String[]::new);
    try (Server server = Embedded.over(endpoint, keeping)) {
      assertKeepsHistory(server);
    }
  }

  /** The store has got the tables of the second format. */
  private static void assertKeepsHistory(Server server) {
    assertThat(Tools.etcdctl(server, ROOT, "compact", "12", "--physical")).contains("12");
    String port = "--endpoints=http://127.0.0.1:" + server.port();
    assertThat(Embedded.output("show", "/registry/a", "--at=9", port, ROOT)).contains("second");
  }

  private static void assertWhole(Server server) {
    assertThat(Tools.etcdctl(server, ROOT, "endpoint", "hashkv", "--write-out=json"))
        .contains("\"revision\":11", HASH);
    assertThat(Tools.etcdctl(server, ROOT, "get", "/registry/a", "--rev=9"))
        .isEqualTo("/registry/a\nsecond\n");
    assertThat(Tools.etcdctl(server, ROOT, "lease", "timetolive", "4d", "--keys"))
        .contains("granted with TTL(315360000s)", "attached keys([/registry/leased])");
    assertThat(Tools.etcdctl(server, ALICE, "get", "/registry/a"))
        .isEqualTo("/registry/a\nfourth\n");
    String port = "--endpoints=http://127.0.0.1:" + server.port();
    assertThat(
            Program.run(GoProgram.ETCDCTL, "", List.of(port, ALICE, "put", "/registry/a", "hers"))
                .output())
        .contains("etcdserver: permission denied");
    assertThat(Tools.etcdctl(server, ROOT, "put", "/registry/a", "fifth", "--write-out=json"))
        .contains("\"revision\":12");
  }

  private static InputStream stored(String name) {
    return Objects.requireNonNull(FirstFormatIT.class.getResourceAsStream("/format-1/" + name));
  }

  private static void load(String name, Connection connection) throws IOException, SQLException {
    try (InputStream file = stored(name);
        Statement statement = connection.createStatement()) {
      String sql = new String(file.readAllBytes(), StandardCharsets.UTF_8);
      for (String each : Splitter.on(";\n").omitEmptyStrings().split(sql)) {
        statement.execute(each);
      }
    }
  }

  private static void unpack(String name, Path to) throws IOException {
    try (ZipInputStream zip = new ZipInputStream(stored(name))) {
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
