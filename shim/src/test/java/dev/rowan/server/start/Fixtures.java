package dev.rowan.server.start;

import com.google.protobuf.ByteString;
import dev.rowan.base.command.Progress;
import dev.rowan.cli.CommandLine;
import dev.rowan.cli.Invocation;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.snapshot.Export;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.server.Server;
import dev.rowan.store.commit.SmallStore;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Creates the kinds of data that a server may find at startup. The value of the key {@link #WHICH}
 * identifies each data set.
 */
final class Fixtures {
  static final String WHICH = "/which";

  private Fixtures() {}

  /** Puts a value into a store as a released version would, and creates the store if needed. */
  static void store(Path file, String value) throws Exception {
    try (SmallStore store = new SmallStore(new Endpoint.Sqlite(file).open(true))) {
      store.put(WHICH, value);
      store.put(WHICH, value);
    }
    execute(file, "DROP VIEW IF EXISTS kine");
  }

  /** Replaces etcd's data in a directory. The latest revision is the number of puts plus one. */
  static void etcd(Path directory, int puts) throws Exception {
    Path written = Files.createTempDirectory(directory.getParent(), "etcd");
    try (SmallStore etcd = new SmallStore(written)) {
      for (int i = 0; i < puts; i++) {
        etcd.put(WHICH, "etcd");
      }
    }
    Path file = Files.createDirectories(directory.resolve("member/snap")).resolve("db");
    Files.writeString(
        Files.createDirectories(directory.resolve("member/wal")).resolve("0.wal"), "");
    Files.deleteIfExists(file);
    var _ = Export.write(Endpoint.parse("", written), file, null, Progress.IGNORED);
  }

  /** Replaces kine's table in a file. The latest revision is the number of puts plus two. */
  static void kine(Path file, int puts) throws SQLException {
    execute(
        file,
        "PRAGMA journal_mode = WAL",
        "DROP TABLE IF EXISTS kine",
        "CREATE TABLE kine (id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT, created INTEGER,"
            + " deleted INTEGER, create_revision INTEGER, prev_revision INTEGER, lease INTEGER,"
            + " value BLOB, old_value BLOB)",
        "CREATE INDEX kine_name_index ON kine (name)",
        put("compact_rev_key", "''"),
        put("/registry/health", "''"));
    for (int i = 0; i < puts; i++) {
      execute(file, put(WHICH, "'kine'"));
    }
  }

  /** Returns the statement with which kine creates a key. The value is an SQL expression. */
  static String put(String key, String value) {
    return "INSERT INTO kine VALUES (NULL, '%s', 1, 0, 0, 0, 0, CAST(%s AS BLOB), NULL)"
        .formatted(key, value);
  }

  static Connection connect(Path file) throws SQLException {
    return DriverManager.getConnection("jdbc:sqlite:" + file);
  }

  static void execute(Path file, String... statements) throws SQLException {
    try (Connection connection = connect(file);
        Statement statement = connection.createStatement()) {
      for (String sql : statements) {
        statement.execute(sql);
      }
    }
  }

  /** Returns the arguments that run {@code rowan kine} on a free port. */
  static List<String> asKine(Path file, String... more) {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "kine",
                "--endpoint=sqlite://" + file,
                "--listen-address=127.0.0.1:0",
                "--metrics-bind-address=0"));
    arguments.addAll(List.of(more));
    return arguments;
  }

  /** A complete running server, and a client that is connected to it. */
  record Running(Server server, ManagedChannel channel) implements AutoCloseable {
    static Running start(List<String> arguments, Map<String, String> env) throws Exception {
      var serve = (Invocation.Serve) CommandLine.parse(arguments, env, false);
      Server server = Server.start(serve.config());
      int port = server.clientUrls().getFirst().getPort();
      return new Running(
          server,
          Grpc.newChannelBuilderForAddress("127.0.0.1", port, InsecureChannelCredentials.create())
              .build());
    }

    KVGrpc.KVBlockingStub kv() {
      return KVGrpc.newBlockingStub(channel);
    }

    long put(String key, String value) {
      return kv().put(SmallStore.request(key, value).build()).getHeader().getRevision();
    }

    /** Returns the name of the data set that the server is serving. */
    String servedDataSet() {
      RangeResponse response =
          kv().range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(WHICH)).build());
      return response.getKvsCount() == 0 ? "empty" : response.getKvs(0).getValue().toStringUtf8();
    }

    @Override
    public void close() {
      channel.shutdownNow();
      server.close();
    }
  }
}
