package dev.rowan.backup.transfer;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.base.etcd.StartException;
import dev.rowan.cli.CommandLine;
import dev.rowan.cli.Invocation;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.embed.EmbeddedRowan;
import dev.rowan.harness.Ports;
import dev.rowan.quorum.QuorumConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When a start is rejected because of an etcd's data. PredecessorIT runs the commands. */
class PredecessorTest {
  @TempDir Path folder;
  private Path etcd;
  private Path log;

  @BeforeEach
  void makeEtcd() throws Exception {
    etcd = folder.resolve("a.etcd");
    Files.createDirectories(etcd.resolve("member/snap"));
    Files.createFile(etcd.resolve("member/snap/db"));
    log = Files.createDirectory(etcd.resolve("member/wal"));
  }

  /** A member whose store is in this directory. */
  private static QuorumConfig member(Path data, String... more) throws Exception {
    String url = "http://127.0.0.1:2380";
    List<String> flags =
        Stream.concat(
                Stream.of("--name=a", "--data-dir=" + data, "--initial-cluster=a=" + url),
                Stream.of(more))
            .toList();
    var serve = (Invocation.Serve) CommandLine.parse(flags, Map.of(), false);
    return requireNonNull(serve.config().quorum());
  }

  private static Endpoint.Sqlite store(Path data) {
    return new Endpoint.Sqlite(data.resolve(Endpoint.DEFAULT_FILE));
  }

  @Test
  void etcdsDefaultDirectoryIsNextToRowans() throws Exception {
    Predecessor.check(store(folder.resolve("b.rowan")));

    assertThatThrownBy(() -> Predecessor.check(store(folder.resolve("a.rowan"))))
        .isInstanceOf(StartException.class)
        .hasMessage(
            "%1$s/a.etcd has the data of an etcd. To move it, run: rowan import --from %1$s/a.etcd"
                    .formatted(folder)
                + " --data-dir %s/a.rowan. To begin with an empty store, add --begin-empty"
                    .formatted(folder));
  }

  @Test
  void aLogThatIsElsewhereHasToBeNamed() throws Exception {
    Files.delete(log);

    assertThatThrownBy(() -> Predecessor.check(store(etcd)))
        .hasMessageContaining("run: rowan import --from %1$s --wal-dir DIR --data-dir %1$s.", etcd);
    assertThatThrownBy(() -> Predecessor.check(member(etcd), store(etcd)))
        .hasMessageContaining("run: rowan restore %1$s --wal-dir DIR --data-dir %1$s ", etcd);
  }

  @Test
  void aMembersCommandHasItsFlags() throws Exception {
    assertThatThrownBy(() -> Predecessor.check(member(etcd), store(etcd)))
        .hasMessageContaining(
            "run: rowan restore %1$s --data-dir %1$s --name a --initial-cluster".formatted(etcd)
                + " a=http://127.0.0.1:2380. To begin");
    assertThatThrownBy(
            () -> Predecessor.check(member(etcd, "--initial-cluster-token=x"), store(etcd)))
        .hasMessageContaining(" --initial-cluster-token TOKEN. To begin");
    Predecessor.check(member(etcd, "--initial-cluster-state=existing"), store(etcd));
  }

  /** kubeadm starts an etcd so that joins others, or is added to a cluster of one. */
  @Test
  void aMemberThatCannotJoinIsToldHowItsDataMoves() throws Exception {
    StartException failure = new StartException("nobody answers");
    QuorumConfig joining = member(etcd, "--initial-cluster-state=existing");

    assertThat(Predecessor.explain(failure, joining, store(etcd)))
        .hasMessage(
            "nobody answers. %1$s has the data of an etcd. To move it, run: rowan restore %1$s"
                    .formatted(etcd)
                + " --data-dir %s --name a --initial-cluster a=http://127.0.0.1:2380"
                    .formatted(etcd)
                + ". Then start Rowan without --initial-cluster-state=existing");
    assertThat(Predecessor.explain(failure, member(etcd), store(etcd))).isSameAs(failure);

    store(etcd).open(false).close();
    assertThat(Predecessor.explain(failure, joining, store(etcd)))
        .hasMessageEndingWith(
            "answers. To begin a quorum with the data, start Rowan without"
                + " --initial-cluster-state=existing");
  }

  /** The advice for a damaged file is to delete the data directory. */
  @Test
  void aMemberIsNotToldToDeleteKinesFile() throws Exception {
    Path file = folder.resolve("state.db");
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file);
        Statement statement = connection.createStatement()) {
      statement.execute("CREATE TABLE kine (id INTEGER, deleted INTEGER)");
      statement.execute("INSERT INTO kine VALUES (1, 0)");
    }
    String peer = "http://127.0.0.1:" + Ports.free();

    assertThatThrownBy(() ->
            EmbeddedRowan.start(
                    "--endpoint=sqlite://" + file,
                    "--listen-client-urls=http://127.0.0.1:0",
                    "--listen-peer-urls=" + peer,
                    "--initial-cluster=default=" + peer)
                .close())
        .hasMessageStartingWith(file + " has the data of a kine. To move it, stop kine and run: ");
    Predecessor.checkNotKines(store(folder), new LogException.Corrupt("damaged", null));
  }

  /** A restore that fails leaves an empty store, which must not be served. */
  @Test
  void onlyAFilledStoreOfAMemberIsServed() throws Exception {
    Endpoint.Sqlite store = store(etcd);
    store.open(false).close();

    assertThatThrownBy(() -> Predecessor.check(member(etcd), store))
        .isInstanceOf(StartException.class);

    try (RevisionLog log = store.open(false);
        var filling = log.fill()) {
      assertThat(filling.finish(5, 5, 5).revision()).isEqualTo(5);
    }
    Predecessor.check(member(etcd), store);
  }
}
