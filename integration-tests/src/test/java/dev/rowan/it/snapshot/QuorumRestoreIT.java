package dev.rowan.it.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.Etcd;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.it.quorum.QuorumGroup;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests a quorum whose members were each restored separately from the same snapshot. */
@Suite.Quorum
final class QuorumRestoreIT {
  private static final int KEYS = 50;
  private static final long COMPACTED = 20;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @Test
  void restoredMembersServeSnapshotAndReplicateItToNewMember() {
    Path snapshot;
    VisibleState before;
    try (Server etcd = Etcd.start()) {
      write(etcd);
      snapshot = Tools.save(etcd);
      before = VisibleState.of(etcd, COMPACTED);
    }
    try (QuorumGroup group = QuorumGroup.of(3)) {
      for (int i = 0; i < 3; i++) {
        assertThat(Embedded.output(restore(group, snapshot, i)))
            .contains("restored into ", "revision " + (KEYS + 1));
      }
      group.startAll();
      for (int i = 0; i < 3; i++) {
        assertThat(VisibleState.of(group.member(i), COMPACTED))
            .as("member %s", i)
            .isEqualTo(before);
      }
      group.awaitEqualHashes();
      group.put(1, "after", "1");

      int fourth = group.join(group.leader());

      group.put(fourth, "by the fourth", "1");
      group.awaitEqualHashes();
      try (Client client = group.member(fourth).client()) {
        assertThat(client.kv().range(Requests.get("key-7").build()).getKvsCount()).isEqualTo(1);
      }
      group.member(0).killAndStartAgain();
      group.awaitEqualHashes();
    }
  }

  /** The two members that weren't restored form a majority, but they have no data. */
  @Test
  void unrestoredMembersDoNotInitializeEmptyStore() throws IOException {
    Path snapshot = snapshotWithOneKey();
    try (QuorumGroup group = QuorumGroup.of(3)) {
      Embedded.output(restore(group, snapshot, 0));
      group.start(0);
      awaitWaiting(group.start(1));
      awaitWaiting(group.start(2));

      group.kill(1);
      QuorumGroup.delete(group.directory(1).resolve("data"));
      Embedded.output(restore(group, snapshot, 1));
      group.start(1);

      for (int i = 0; i < 3; i++) {
        group.member(i).process().awaitReady();
        try (Client client = group.member(i).client()) {
          assertThat(client.kv().range(Requests.get("a").build()).getKvsCount()).isEqualTo(1);
        }
      }
      group.awaitEqualHashes();
    }
  }

  /**
   * If they created their Raft logs, they could elect a leader after a restart without the restored
   * member.
   */
  @Test
  void unrestoredMembersInAutoModeStayEmptyUntilMajorityIsRestored() {
    String auto = "--initial-cluster-state=auto";
    Path snapshot = snapshotWithOneKey();
    try (QuorumGroup group = QuorumGroup.of(3)) {
      Embedded.output(restore(group, snapshot, 0));
      group.start(0, auto);
      for (ServerProcess empty : List.of(group.start(1, auto), group.start(2, auto))) {
        await().atMost(TIMEOUT).until(() -> empty.log().contains("m0 (has restored data"));
      }
      assertThat(group.directory(2).resolve("data/raft")).doesNotExist();

      group.kill(1);
      Embedded.output(restore(group, snapshot, 1));
      group.start(1, auto);

      group.member(2).process().awaitReady();
      try (Client client = group.member(2).client()) {
        assertThat(client.kv().range(Requests.get("a").build()).getKvsCount()).isEqualTo(1);
      }
    }
  }

  @Test
  void memberRestoredFromDifferentSnapshotExitsBeforeServing() {
    List<Path> snapshots = new ArrayList<>();
    try (QuorumGroup before = QuorumGroup.started(1)) {
      for (String value : List.of("1", "2")) {
        before.put(0, "a", value);
        snapshots.add(Tools.save(before.member(0)));
      }
    }
    try (QuorumGroup group = QuorumGroup.of(3)) {
      for (int i = 0; i < 3; i++) {
        Embedded.output(restore(group, snapshots.get(i / 2), i));
      }
      List.of(group.start(0), group.start(1)).forEach(ServerProcess::awaitReady);

      ServerProcess other = group.start(2);

      assertThat(other.awaitExit()).isNotZero();
      assertThat(other.log())
          .contains("restored from a different file")
          .doesNotContain("ready to serve");
    }
  }

  private static Path snapshotWithOneKey() {
    try (QuorumGroup before = QuorumGroup.started(1)) {
      before.put(0, "a", "1");
      return Tools.save(before.member(0));
    }
  }

  private static void awaitWaiting(ServerProcess member) {
    await()
        .atMost(TIMEOUT)
        .until(() -> member.log().contains("another member has data and this one has none"));
    assertThat(member.log()).doesNotContain("ready to serve");
  }

  @Test
  void restoreOverExistingMemberDataFails() {
    try (QuorumGroup group = QuorumGroup.started(1)) {
      group.put(0, "a", "1");
      Path snapshot = Tools.save(group.member(0));
      assertThat(group.member(0).process().terminate()).isZero();

      assertThat(Embedded.failure(restore(group, snapshot, 0)))
          .contains("belongs to a member that has already run or been restored: delete");
    }
  }

  private static String[] restore(QuorumGroup group, Path snapshot, int i) {
    String endpoint = "sqlite://" + group.directory(i).resolve("data").resolve("rowan.db");
    return Tools.restore(snapshot, endpoint, group.flags(i).toArray(String[]::new));
  }

  private static void write(Server server) {
    try (Client client = server.client()) {
      var _ =
          client.lease().leaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(900).build());
      for (int i = 0; i < KEYS; i++) {
        client.kv().put(Requests.put("key-" + i % 30, "v" + i).setLease(7).build());
      }
      var _ = client.kv().compact(CompactionRequest.newBuilder().setRevision(COMPACTED).build());
    }
  }
}
