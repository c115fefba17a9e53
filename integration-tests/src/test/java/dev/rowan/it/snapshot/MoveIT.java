package dev.rowan.it.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Ports;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.Etcd;
import dev.rowan.it.Launcher;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.net.tls.Authority;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.mvccpb.KeyValue;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests migrating stores with the commands that an operator would use. */
@Suite.Backup
final class MoveIT {
  private static String url(Server server) {
    return "http://127.0.0.1:" + server.port();
  }

  private static String newFile() {
    return "sqlite://" + Server.newDirectory("move").resolve("rowan.db");
  }

  /**
   * Migrates a store from a running etcd server to SQLite, then to PostgreSQL, to a snapshot file,
   * and back to etcd.
   */
  @Test
  void storeSurvivesRoundTripThroughImportCopyAndExport() throws Exception {
    String file = newFile();
    String database = PostgresServer.shared().newDatabase();
    Path exported = Server.newDirectory("exported").resolve("snapshot.db");
    VisibleState before;
    long compactRevision;
    try (Server etcd = Etcd.start()) {
      try (Client client = etcd.client()) {
        compactRevision = Histories.write(client);
      }
      assertThat(Embedded.output("import", "--from", url(etcd), "--endpoint=" + file))
          .contains("imported into ", "HashKV at revision", "matches the source");
      before = VisibleState.of(etcd, compactRevision);
    }
    try (Server rowan = Embedded.over(file)) {
      assertThat(VisibleState.of(rowan, compactRevision)).isEqualTo(before);
      assertThat(Embedded.failure("copy", file, database)).contains("rowan.db");
    }
    assertThat(Embedded.output("copy", file, database)).contains("copied into postgres://");
    assertThat(Embedded.failure("copy", file, database)).contains("is not empty");
    assertThat(Embedded.output("export", exported.toString(), "--endpoint=" + database))
        .contains("exported to ");
    try (Server rowan = Embedded.over(database)) {
      assertThat(VisibleState.of(rowan, compactRevision)).isEqualTo(before);
    }
    try (Server etcd = Tools.etcdOver(exported)) {
      assertThat(VisibleState.of(etcd, compactRevision)).isEqualTo(before);
    }
  }

  /**
   * Docker Compose uses underscores in container names, but the gRPC library rejects such host
   * names.
   */
  @Test
  void importAcceptsHostNameWithUnderscore() throws Exception {
    Path directory = Server.newDirectory("names");
    Path names = Files.writeString(directory.resolve("hosts"), "127.0.0.1 my_etcd\n");
    try (Server etcd = Etcd.start()) {
      List<String> command =
          List.of(
              "env",
              "ROWAN_JAVA_OPTS=-Djdk.net.hosts.file=" + names,
              Launcher.script().toString(),
              "import",
              "--from=http://my_etcd:" + etcd.port(),
              "--endpoint=" + newFile());

      ServerProcess process = ServerProcess.start(command, directory.resolve("log"));

      assertThat(process.awaitExit()).as(process.log()).isZero();
    }
  }

  /**
   * Both the etcd and the Kubernetes documentation recommend bumping the revision during a restore.
   */
  @Test
  void etcdRestoredWithBumpedRevisionCanBeImported() throws Exception {
    String file = newFile();
    Path snapshot;
    try (Server etcd = Etcd.start()) {
      Tools.etcdctl(etcd, "put", "a", "1");
      snapshot = Tools.save(etcd);
    }
    try (Server etcd = Tools.etcdOver(snapshot, "--bump-revision=1000000", "--mark-compacted")) {
      Tools.etcdctl(etcd, "put", "b", "2");

      assertThat(Embedded.output("import", "--from", url(etcd), "--endpoint=" + file))
          .contains("revision 1000003, compact revision 1000002, 2 changes of keys");
    }
    try (Server rowan = Embedded.over(file)) {
      assertThat(Tools.etcdctl(rowan, "get", "", "--from-key")).isEqualTo("a\n1\nb\n2\n");
    }
  }

  /** A user without permission to take snapshots can still import the keys that they can read. */
  @Test
  void restrictedUserCanImportReadablePrefix() throws Exception {
    String file = newFile();
    try (Server etcd = Etcd.start("--bcrypt-cost=4");
        Client client = etcd.client()) {
      Tools.etcdctl(etcd, "put", "b/1", "not hers");
      String granted = Tools.etcdctl(etcd, "lease", "grant", "500");
      String lease = granted.split(" ", -1)[1];
      for (int i = 0; i < 250; i++) {
        client.kv().put(Requests.put("a/%03d".formatted(i), "v" + i).build());
      }
      Tools.etcdctl(etcd, "put", "a/100", "leased", "--lease=" + lease);
      RangeResponse expected = client.kv().range(Requests.range("a/", "a0").build());
      Tools.etcdctl(etcd, "role", "add", "reader");
      Tools.etcdctl(etcd, "role", "grant-permission", "reader", "--prefix=true", "read", "a/");
      Tools.etcdctl(etcd, "user", "add", "root:secret");
      Tools.etcdctl(etcd, "user", "grant-role", "root", "root");
      Tools.etcdctl(etcd, "user", "add", "alice:hers");
      Tools.etcdctl(etcd, "user", "grant-role", "alice", "reader");
      Tools.etcdctl(etcd, "auth", "enable");

      // The command runs in a separate process, so that its log output is checked too.
      try (ServerProcess denied =
          Rowan.command(
              List.of(
                  "import", "--from", url(etcd), "--user=alice:hers", "--endpoint=" + newFile()))) {
        assertThat(denied.awaitExit()).as(denied.log()).isEqualTo(1);
        assertThat(denied.log()).contains("permission denied").doesNotContain("alice:hers");
      }
      assertThat(
              Embedded.failure(
                  "import", "--from", url(etcd), "--user=alice:no", "--endpoint=" + file))
          .contains("authentication failed");
      assertThat(
              Embedded.output(
                  "import",
                  "--from",
                  url(etcd),
                  "--user=alice:hers",
                  "--prefix=a/",
                  "--endpoint=" + file))
          .contains("250 changes of keys, 1 leases", "keys were imported as of revision");

      try (Server rowan = Embedded.over(file);
          Client there = rowan.client()) {
        RangeResponse moved = there.kv().range(Requests.all().build());
        assertThat(moved.getKvsList()).isEqualTo(expected.getKvsList());
        assertThat(moved.getHeader().getRevision()).isEqualTo(expected.getHeader().getRevision());
        assertThat(
                there
                    .lease()
                    .leaseTimeToLive(
                        LeaseTimeToLiveRequest.newBuilder()
                            .setID(Long.parseUnsignedLong(lease, 16))
                            .build())
                    .getGrantedTTL())
            .isEqualTo(500);
      }
    }
  }

  @Test
  void importAuthenticatesWithClientCertificate() {
    Authority authority = new Authority();
    Path files = Server.newDirectory("certificates");
    Path ca = authority.writeRoot(files);
    List<Path> pair = Authority.write(files, "server", authority.server());
    List<Path> own = Authority.write(files, "client", authority.client("mover"));
    String url = "https://127.0.0.1:" + Ports.free();
    String file = newFile();
    try (Server _ =
        Etcd.start(
            "--listen-client-urls=" + url,
            "--advertise-client-urls=" + url,
            "--cert-file=" + pair.get(0),
            "--key-file=" + pair.get(1),
            "--client-cert-auth",
            "--trusted-ca-file=" + ca)) {
      assertThat(Embedded.failure("import", "--from", url, "--endpoint=" + file)).contains(url);
      assertThat(
              Embedded.failure("import", "--from", url, "--cacert=" + files, "--endpoint=" + file))
          .contains("reading the certificates", "cannot read " + files);
      assertThat(
              Embedded.output(
                  "import",
                  "--from",
                  url,
                  "--cacert=" + ca,
                  "--cert=" + own.get(0),
                  "--key=" + own.get(1),
                  "--endpoint=" + file))
          .contains("revision 1,", "matches the source");
    }
  }

  @Test
  void kineTableIsImportedWithItsRevisions() throws Exception {
    String database = PostgresServer.shared().newDatabase();
    try (Connection connection = PostgresServer.connect(database);
        Statement statement = connection.createStatement()) {
      statement.execute(
          "CREATE TABLE kine (id BIGSERIAL PRIMARY KEY, name TEXT COLLATE \"C\", created INTEGER,"
              + " deleted INTEGER, create_revision BIGINT, prev_revision BIGINT, lease INTEGER,"
              + " value bytea, old_value bytea)");
      statement.execute(
          "INSERT INTO kine (name, created, deleted, create_revision, prev_revision, lease, value)"
              + " VALUES ('compact_rev_key', 1, 0, 0, 0, 0, ''),"
              + " ('/registry/a', 1, 0, 0, 0, 0, 'one'), ('/registry/b', 1, 0, 0, 0, 3600, 'two'),"
              + " ('/registry/a', 0, 0, 2, 2, 0, 'three'), ('gap-5', 0, 1, 0, 0, 0, '')");
    }

    // Import into kine's own database, because the replacement server looks for its store there.
    assertThat(Embedded.output("import", "--from", "kine:" + database, "--endpoint=" + database))
        .contains("revision 5, compact revision 5, 2 changes of keys, 1 leases");

    try (Server rowan = Embedded.over(database);
        Client client = rowan.client()) {
      List<KeyValue> keys = client.kv().range(Requests.all().build()).getKvsList();
      assertThat(keys)
          .extracting(kv -> kv.getKey().toStringUtf8() + "=" + kv.getValue().toStringUtf8())
          .containsExactly("/registry/a=three", "/registry/b=two");
      assertThat(keys).extracting(KeyValue::getModRevision).containsExactly(4L, 3L);
      assertThat(keys).extracting(KeyValue::getCreateRevision).containsExactly(2L, 3L);
      assertThat(client.kv().put(Requests.put("c", "").build()).getHeader().getRevision())
          .isEqualTo(6);
    }
  }

  @Test
  void failedImportLeavesNoFilesBehind() {
    Path directory = Server.newDirectory("move");
    Path file = directory.resolve("new").resolve("rowan.db");

    assertThat(
            Embedded.failure(
                "import", "--from", "http://127.0.0.1:1", "--endpoint=sqlite://" + file))
        .contains("taking a snapshot at http://127.0.0.1:1: ");

    assertThat(Files.exists(file.getParent())).isFalse();
    assertThat(directory).isEmptyDirectory();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void kinesTableIsNeitherWrittenWhileRowanRunsNorReadOnceItIsOutdated(boolean postgres) {
    String database =
        postgres ? PostgresServer.shared().newDatabase() : MariaDbServer.shared().newDatabase();
    String kine = "kine:" + database;
    String first = Rowan.newFile();
    try (Server rowan = Embedded.over(first);
        Client client = rowan.client()) {
      var _ = client.kv().put(Requests.put("/registry/old", "1").build());
    }
    Embedded.output("copy", first, kine);
    Embedded.output("import", "--from=" + kine, "--endpoint=" + database);

    try (Server rowan = Embedded.over(database);
        Client client = rowan.client()) {
      var _ = client.kv().put(Requests.put("/registry/new", "1").build());

      assertThat(Embedded.failure("copy", database, kine)).contains("still serves");
      assertThat(
              Embedded.failure(
                  "sync", "/registry/", "--from=" + kine, "--endpoints=127.0.0.1:" + rowan.port()))
          .contains("is outdated");
      assertThat(Embedded.failure("import", "--from=" + kine, "--endpoint=" + Rowan.newFile()))
          .contains("is outdated");
    }

    assertThat(Embedded.output("copy", database, kine)).contains("copied 2 keys");
    Embedded.output("import", "--from=" + kine, "--endpoint=" + Rowan.newFile());
  }
}
