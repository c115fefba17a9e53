package dev.rowan.it.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.harness.ServerProcess;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.Etcd;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.AlarmRequest;
import dev.rowan.proto.etcdserverpb.AlarmType;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.HashKVRequest;
import dev.rowan.proto.etcdserverpb.HashKVResponse;
import dev.rowan.proto.etcdserverpb.StatusRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;

/**
 * Tests that a store looks the same to clients after it is saved to a snapshot and restored,
 * whether etcd or Rowan performs either step (M-6).
 */
@TestInstance(Lifecycle.PER_CLASS)
abstract class SnapshotContract {
  private Server etcd;
  private long compactRevision;
  private VisibleState expected;

  /** Returns the endpoint of a new, empty store. */
  abstract String newStore();

  @BeforeAll
  void writeTheHistoryToEtcd() {
    etcd = Etcd.start();
    try (Client client = etcd.client()) {
      compactRevision = Histories.write(client);
    }
    expected = VisibleState.of(etcd, compactRevision);
  }

  @AfterAll
  void stopEtcd() {
    etcd.close();
  }

  private Server rowanWithTheHistory() {
    Server rowan = Embedded.over(newStore());
    try (Client client = rowan.client()) {
      assertThat(Histories.write(client)).isEqualTo(compactRevision);
    }
    return rowan;
  }

  @Test
  void etcdRestoresRowansSnapshot() {
    try (Server rowan = rowanWithTheHistory();
        Server restored = Tools.etcdOver(Tools.save(rowan))) {
      assertThat(VisibleState.of(rowan, compactRevision)).isEqualTo(expected);
      assertThat(VisibleState.of(restored, compactRevision)).isEqualTo(expected);
      assertThat(hashes(restored)).isEqualTo(hashes(etcd));
      assertWritableAfterRestore(restored);
    }
  }

  @Test
  void rowanRestoresEtcdsSnapshot() {
    try (Server restored = Tools.rowanOver(Tools.save(etcd), newStore())) {
      assertThat(VisibleState.of(restored, compactRevision)).isEqualTo(expected);
      assertThat(clusterId(restored)).isNotEqualTo(clusterId(etcd));
      try (Server back = Tools.etcdOver(Tools.save(restored))) {
        assertThat(VisibleState.of(back, compactRevision)).isEqualTo(expected);
        assertThat(hashes(back)).isEqualTo(hashes(etcd));
      }
      assertWritableAfterRestore(restored);
    }
  }

  @Test
  void rowanRestoresRowansSnapshot() {
    try (Server rowan = rowanWithTheHistory();
        Server restored = Rowan.over(Tools.restored(Tools.save(rowan), newStore()))) {
      assertThat(VisibleState.of(restored, compactRevision)).isEqualTo(expected);
      assertThat(clusterId(restored)).isNotEqualTo(clusterId(rowan));
      restored.killAndStartAgain();
      assertThat(VisibleState.of(restored, compactRevision)).isEqualTo(expected);
    }
  }

  /**
   * Returns the cluster ID. A restore must change it, so that clients can't mistake the restored
   * store for the original (C-6).
   */
  private static long clusterId(Server server) {
    try (Client client = server.client()) {
      return client
          .maintenance()
          .status(StatusRequest.getDefaultInstance())
          .getHeader()
          .getClusterId();
    }
  }

  /**
   * Returns the hash of each revision after the compact revision. The compact revision is skipped
   * because its hash dates from before the compaction.
   */
  private List<Integer> hashes(Server server) {
    List<Integer> hashes = new ArrayList<>();
    try (Client client = server.client()) {
      long revision = client.kv().range(Requests.get("l").build()).getHeader().getRevision();
      for (long at = compactRevision + 1; at <= revision; at++) {
        HashKVResponse hash =
            client.maintenance().hashKV(HashKVRequest.newBuilder().setRevision(at).build());
        assertThat(hash.getCompactRevision()).isEqualTo(compactRevision);
        hashes.add(hash.getHash());
      }
    }
    return hashes;
  }

  /**
   * Asserts that a restored store assigns the next revision to a new write, and that the next
   * compaction removes only obsolete rows.
   */
  private void assertWritableAfterRestore(Server server) {
    long newest = expected.history().keySet().stream().max(Long::compare).orElseThrow();
    try (Client client = server.client()) {
      long next = client.kv().put(Requests.put("next", "1").build()).getHeader().getRevision();
      client
          .kv()
          .compact(CompactionRequest.newBuilder().setRevision(next).setPhysical(true).build());

      assertThat(next).isEqualTo(newest + 1);
      assertThat(client.kv().range(Requests.all().build()).getCount())
          .isEqualTo(expected.keys().size() + 1);
    }
    server.restart();
    try (Client client = server.client()) {
      assertThat(client.kv().range(Requests.all().setCountOnly(true).build()).getCount())
          .isEqualTo(expected.keys().size() + 1);
    }
  }

  /**
   * T-4: a restored store keeps its revision even if all keys have been deleted and compacted, in
   * which case no readable row records that revision.
   */
  @Test
  void storeWithoutLiveKeysKeepsItsRevision() {
    try (Server oracle = Etcd.start();
        Server rowan = Embedded.over(newStore())) {
      for (Server server : List.of(oracle, rowan)) {
        try (Client client = server.client()) {
          Histories.writeAndCompactDeletedKey(client);
        }
      }
      Path snapshot = Tools.save(rowan);
      try (Server first = Tools.etcdOver(snapshot);
          Server second = Tools.rowanOver(snapshot, newStore());
          Server third = Tools.rowanOver(Tools.save(oracle), newStore())) {
        for (Server server : List.of(oracle, first, second, third)) {
          try (Client client = server.client()) {
            assertThat(client.kv().put(Requests.put("next", "1").build()).getHeader().getRevision())
                .isEqualTo(5);
          }
        }
        assertThat(hashNow(first)).isEqualTo(hashNow(oracle));
      }
    }
  }

  /**
   * Bumping the revision puts the restored store ahead of every revision that clients have seen.
   */
  @Test
  void restoreCanBumpRevision() {
    String[] flags = {"--bump-revision=1000", "--mark-compacted"};
    try (Server source = Etcd.start()) {
      Tools.etcdctl(source, "put", "a", "1");
      Tools.etcdctl(source, "put", "a", "2");
      Path snapshot = Tools.save(source);
      try (Server oracle = Tools.etcdOver(snapshot, flags);
          Server rowan = Tools.rowanOver(snapshot, newStore(), flags);
          Server back = Tools.etcdOver(Tools.save(rowan), flags)) {
        for (Server server : List.of(oracle, rowan, back)) {
          long revision = server.equals(back) ? 2004 : 1004;
          try (Client client = server.client()) {
            assertThatThrownBy(() -> client.kv().range(Requests.get("a").setRevision(3).build()))
                .hasMessageContaining("required revision has been compacted");
            assertThat(client.kv().range(Requests.get("a").build()).getKvs(0).getValue())
                .isEqualTo(Requests.bytes("2"));
            assertThat(client.kv().put(Requests.put("a", "3").build()).getHeader().getRevision())
                .isEqualTo(revision);
          }
        }
      }
    }
  }

  private static int hashNow(Server etcd) {
    try (Client client = etcd.client()) {
      return client.maintenance().hashKV(HashKVRequest.getDefaultInstance()).getHash();
    }
  }

  @Test
  void usersRolesAndAlarmsSurviveSnapshotRoundTrip() {
    try (Server oracle = Etcd.start()) {
      Tools.etcdctl(oracle, "role", "add", "reader");
      Tools.etcdctl(oracle, "role", "grant-permission", "reader", "read", "a", "b");
      Tools.etcdctl(oracle, "user", "add", "alice:secret");
      Tools.etcdctl(oracle, "user", "add", "bob", "--no-password");
      Tools.etcdctl(oracle, "user", "grant-role", "alice", "reader");
      try (Client client = oracle.client()) {
        client
            .maintenance()
            .alarm(
                AlarmRequest.newBuilder()
                    .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                    .setMemberID(11)
                    .setAlarm(AlarmType.NOSPACE)
                    .build());
      }
      List<String> before = accounts(oracle);
      assertThat(before).anyMatch(line -> line.contains("NOSPACE"));

      try (Server rowan = Tools.rowanOver(Tools.save(oracle), newStore());
          Server back = Tools.etcdOver(Tools.save(rowan))) {
        assertThat(accounts(back)).isEqualTo(before);
      }
    }
  }

  private static List<String> accounts(Server server) {
    return List.of(
        Tools.etcdctl(server, "user", "list"),
        Tools.etcdctl(server, "user", "get", "alice"),
        Tools.etcdctl(server, "role", "get", "reader"),
        Tools.etcdctl(server, "auth", "status"),
        Tools.etcdctl(server, "alarm", "list"));
  }

  @Test
  void damagedOrTruncatedSnapshotIsRejectedAndStoreStaysEmpty() throws IOException {
    Path snapshot = Tools.save(etcd);
    byte[] whole = Files.readAllBytes(snapshot);
    byte[] damaged = whole.clone();
    damaged[damaged.length / 2] ^= 1;
    Path damagedFile = Files.write(snapshot.resolveSibling("damaged.db"), damaged);
    Path cutOff = snapshot.resolveSibling("cut-off.db");
    Files.write(cutOff, Arrays.copyOf(whole, whole.length / 4096 * 2048));
    Path overwritten = snapshot.resolveSibling("overwritten.db");
    byte[] zeros = Arrays.copyOf(whole, whole.length - 32);
    Arrays.fill(zeros, zeros.length / 3, zeros.length, (byte) 0);
    Files.write(overwritten, zeros);
    Path copied = etcd.directory().resolve("data").resolve("member").resolve("snap").resolve("db");
    String store = newStore();

    assertRejected(damagedFile, store, "is damaged: its SHA-256 is");
    assertRejected(cutOff, store, "does not end with a checksum");
    assertRejected(cutOff, store, "truncated", "--skip-hash-check");
    assertRejected(overwritten, store, "damaged", "--skip-hash-check");
    assertRejected(copied, store, "--skip-hash-check to restore such a copy");
    try (Server restored = Tools.rowanOver(snapshot, store)) {
      assertThat(VisibleState.of(restored, compactRevision)).isEqualTo(expected);
    }
    // Run the command in a separate process, to check that it prints the error message without any
    // log lines.
    try (ServerProcess rejected = Rowan.command(List.of(Tools.restore(snapshot, store)))) {
      assertThat(rejected.awaitExit()).as(rejected.log()).isEqualTo(1);
      assertThat(rejected.log()).contains("is not empty").hasLineCount(1);
    }
  }

  private static void assertRejected(Path file, String store, String why, String... flags) {
    assertThat(Embedded.failure(Tools.restore(file, store, flags))).contains(why).hasLineCount(1);
  }
}
