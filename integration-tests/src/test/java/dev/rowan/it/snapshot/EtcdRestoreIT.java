package dev.rowan.it.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.harness.Ports;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.Etcd;
import dev.rowan.it.Server;
import dev.rowan.it.StreamSession.Received;
import dev.rowan.it.WatchSession;
import dev.rowan.it.conformance.Requests;
import dev.rowan.it.quorum.QuorumGroup;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests etcd's own restore procedure: run {@code etcdutl snapshot restore}, then start the server
 * on the resulting directory.
 */
@Suite.Backup
final class EtcdRestoreIT {
  private static final long COMPACTED = 3;
  private static final long REVISION = 6;
  private static final long BUMP = 10_000_000;

  private static Path snapshot;
  private static VisibleState saved;

  private final Path data = Server.newDirectory("restored").resolve("data");

  @BeforeAll
  static void save() {
    try (Server etcd = Etcd.start()) {
      for (int i = 2; i <= REVISION; i++) {
        Tools.etcdctl(etcd, "put", "key" + i % 3, "v" + i);
      }
      Tools.etcdctl(etcd, "lease", "grant", "900");
      Tools.etcdctl(etcd, "compact", "" + COMPACTED, "--physical");
      snapshot = Tools.save(etcd);
      saved = VisibleState.of(etcd, COMPACTED);
    }
  }

  private static Server start(Path data, List<String> flags) {
    return Embedded.over("sqlite://" + data.resolve("rowan.db"), flags.toArray(String[]::new));
  }

  private static long revision(Server server) {
    try (Client client = server.client()) {
      return client.kv().range(Requests.all().build()).getHeader().getRevision();
    }
  }

  @Test
  void restoredDirectoryIsImportedOnlyOnce() {
    Tools.etcdutlRestore(snapshot, data, List.of());
    try (Server rowan = start(data, List.of())) {
      assertThat(VisibleState.of(rowan, COMPACTED)).isEqualTo(saved);
      Tools.etcdctl(rowan, "put", "later", "1");
      rowan.restart();
      assertThat(revision(rowan)).isEqualTo(REVISION + 1);
    }
  }

  /** Corresponds to etcd's TestRestoreCompactionRevBump. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void restoreWithBumpedRevisionCancelsOldWatches(boolean member) {
    String peer = "http://127.0.0.1:" + Ports.free();
    List<String> cluster =
        List.of(
            "--name=one", "--initial-cluster=one=" + peer, "--initial-advertise-peer-urls=" + peer);
    List<String> restore = new ArrayList<>(cluster);
    restore.addAll(List.of("--bump-revision=" + BUMP, "--mark-compacted"));
    Tools.etcdutlRestore(snapshot, data, restore);
    List<String> flags = new ArrayList<>(cluster);
    flags.add("--listen-peer-urls=" + peer);

    try (Server rowan = start(data, member ? flags : List.of())) {
      assertThat(revision(rowan)).isEqualTo(REVISION + BUMP);
      assertThat(Tools.etcdctl(rowan, "get", "key0")).isEqualTo("key0\nv6\n");
      try (Client client = rowan.client();
          WatchSession watch = client.watch()) {
        watch.create(Requests.watch("key0").setStartRevision(REVISION + 1));
        var _ = watch.next();
        assertThat(((Received.Response<WatchResponse>) watch.next()).message().getCompactRevision())
            .isEqualTo(REVISION + BUMP);
      }
      Tools.etcdctl(rowan, "put", "later", "1");
      rowan.restart();
      assertThat(revision(rowan)).isEqualTo(REVISION + BUMP + 1);
    }
  }

  @Test
  void restoredMembersFormAQuorum() {
    try (QuorumGroup group = QuorumGroup.of(3)) {
      for (int i = 0; i < 3; i++) {
        Tools.etcdutlRestore(snapshot, group.directory(i).resolve("data"), group.flags(i));
      }
      group.startAll();
      assertThat(VisibleState.of(group.member(2), COMPACTED)).isEqualTo(saved);
      group.put(1, "later", "1");
      group.member(0).killAndStartAgain();
      group.awaitEqualHashes();
      assertThat(Tools.etcdctl(group.member(0), "member", "list").lines()).hasSize(3);
    }
  }

  @Test
  void restoredDirectoryIsRejectedIfEtcdHasAlreadyRunOnIt() {
    try (Server etcd = Tools.etcdOver(snapshot)) {
      Etcd.stop(etcd);
      assertThatThrownBy(() -> start(etcd.directory().resolve("data"), List.of()).close())
          .hasMessageContaining("has the data of an etcd");
    }
  }

  /**
   * Some Kubernetes installers restore a snapshot into another directory, and then move its
   * "member" subdirectory into the data directory.
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void startupFailsIfRestoredDataConflictsWithExistingStore(boolean again) throws IOException {
    if (again) {
      Tools.etcdutlRestore(snapshot, data, List.of());
    }
    try (Server rowan = start(Files.createDirectories(data), List.of())) {
      Tools.etcdctl(rowan, "put", "damage", "1");
    }
    if (again) {
      Files.move(data.resolve("member"), data.resolveSibling("old"));
    }
    Path elsewhere = data.resolveSibling("elsewhere");
    Tools.etcdutlRestore(snapshot, elsewhere, List.of());
    Files.move(elsewhere.resolve("member"), data.resolve("member"));

    assertThatThrownBy(() -> start(data, List.of()).close())
        .hasMessageContaining("contains restored etcd data, but Rowan already has another store");
  }
}
