package dev.rowan.it.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.SmallDisk;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.it.quorum.QuorumGroup;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.MoveLeaderRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import io.grpc.StatusRuntimeException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests a quorum member whose disk fills up. The member must exit, and the other members must keep
 * serving.
 */
@Suite.Quorum
final class QuorumFullDiskIT {
  private static final int DISK_MEGABYTES = 64;
  private static final long LEFT_BYTES = 1 << 20;
  private static final String VALUE = "v".repeat(32 << 10);

  /** Far more puts than the small disk has room for. */
  private static final int PUTS_MAX = 2_000;

  @Test
  void leaderWithFullDiskExitsWithoutLosingAcknowledgedWrites() throws Exception {
    try (SmallDisk disk = SmallDisk.mount(DISK_MEGABYTES);
        QuorumGroup group = QuorumGroup.of(3)) {
      Files.createSymbolicLink(group.directory(0).resolve("data"), disk.directory());
      group.startAll();
      makeLeader(group, 0);
      disk.fillAllBut(LEFT_BYTES);

      Set<String> acknowledged = fill(group.member(0));

      ServerProcess full = group.member(0).process();
      assertThat(full.awaitExit()).as(full.log()).isEqualTo(1);
      assertThat(full.log())
          .contains(
              "the member cannot go on with its data directory",
              group.directory(0).resolve("data").toString(),
              "bytes are free",
              "restart the member");
      group.put(1, "while it is away", "1");
      acknowledged.add("while it is away");
      assertContainsKeys(group, 1, acknowledged);

      disk.makeRoom();
      full.startAgain();
      group.awaitEqualHashes();
      group.kill(1);
      group.put(0, "without another", "1");
      acknowledged.add("without another");
      assertContainsKeys(group, 0, acknowledged);
    }
  }

  /**
   * The test overwrites one key repeatedly, so that its old values together exceed the size of the
   * disk.
   */
  @Test
  void historyIsTrimmedBeforeItFillsTheDisk() throws Exception {
    try (SmallDisk disk = SmallDisk.mount(2 * DISK_MEGABYTES);
        QuorumGroup group = QuorumGroup.of(1)) {
      Files.createSymbolicLink(group.directory(0).resolve("data"), disk.directory());
      ServerProcess member =
          group.start(
              0, "--history-retention=1h", "--snapshot-count=100", "--snapshot-catchup-entries=10");
      member.awaitReady();
      try (Client client = group.member(0).client()) {
        for (int i = 0; i < 12; i++) {
          long newest = 0;
          for (int j = 0; j < 512; j++) {
            newest = client.kv().put(Requests.put("a", VALUE).build()).getHeader().getRevision();
          }
          var _ =
              client
                  .kv()
                  .compact(
                      CompactionRequest.newBuilder().setRevision(newest).setPhysical(true).build());
          await().atMost(Duration.ofSeconds(30)).until(() -> disk.usable() > 40 << 20);
        }
      }
      assertThat(member.isAlive()).as(member.log()).isTrue();
    }
  }

  private static void makeLeader(QuorumGroup group, int target) {
    long id = group.id(target);
    await()
        .atMost(Duration.ofSeconds(30))
        .ignoreException(StatusRuntimeException.class)
        .until(() -> {
          int leader = group.leader();
          if (leader != target) {
            try (Client client = group.member(leader).client()) {
              var _ =
                  client
                      .maintenance()
                      .moveLeader(MoveLeaderRequest.newBuilder().setTargetID(id).build());
            }
          }
          return group.leader() == target;
        });
  }

  /** Writes until the server exits, and returns the keys of the acknowledged writes. */
  private static Set<String> fill(Server server) {
    Set<String> acknowledged = new HashSet<>();
    try (Client client = server.client()) {
      for (int i = 0; i < PUTS_MAX && server.process().isAlive(); i++) {
        try {
          client.kv().put(Requests.put("key-" + i, VALUE).build());
          acknowledged.add("key-" + i);
        } catch (StatusRuntimeException e) {
          assertThat(e.getMessage()).as("never a refusal of the store's").startsWith("UNAVAILABLE");
        }
      }
    }
    assertThat(acknowledged).hasSizeLessThan(PUTS_MAX);
    return acknowledged;
  }

  private static void assertContainsKeys(QuorumGroup group, int member, Set<String> acknowledged) {
    try (Client client = group.member(member).client()) {
      RangeResponse all = client.kv().range(Requests.all().setKeysOnly(true).build());
      Set<String> held = new HashSet<>();
      all.getKvsList().forEach(kv -> held.add(kv.getKey().toStringUtf8()));
      assertThat(held).containsAll(acknowledged);
    }
  }
}
