package dev.rowan.it.upgrade;

import static dev.rowan.it.upgrade.Version.RELEASED;
import static dev.rowan.it.upgrade.Version.TODAY;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.net.tls.Authority;
import dev.rowan.proto.etcdserverpb.HashKVRequest;
import dev.rowan.proto.etcdserverpb.MemberAddRequest;
import dev.rowan.proto.etcdserverpb.MemberListRequest;
import dev.rowan.proto.etcdserverpb.MemberRemoveRequest;
import dev.rowan.proto.etcdserverpb.MoveLeaderRequest;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that members of the released version and of the current version can form one quorum, and
 * can continue each other's data directories and archive. The members use TLS unless {@code
 * -Drowan.upgrade.plain=true} is set.
 */
@Suite.Quorum
final class RollingUpgradeIT {
  private static final boolean PLAIN = Boolean.getBoolean("rowan.upgrade.plain");
  private static final String SCHEME = PLAIN ? "http" : "https";
  private static final String GOT_SNAPSHOT = "replaced this member's store with a copy";

  private final List<String> tls = PLAIN ? List.of() : tlsFlags();
  private final Member a = Member.ofQuorum("a", SCHEME);
  private final Member b = Member.ofQuorum("b", SCHEME);
  private final Member c = Member.ofQuorum("c", SCHEME);
  private final Member d = Member.ofQuorum("d", SCHEME);
  private final Archive archive = new Archive();
  private final Writers writers = new Writers(List.of(a, b, c, d));

  @AfterEach
  void stopAll() {
    List.of(a, b, c, d).forEach(Member::close);
    writers.close();
  }

  @Test
  void rollingUpgradeUnderLoadLosesNoWrites() {
    startThreeReleasedMembers();
    upgradeAFollowerThatNeedsASnapshot();
    addReleasedMemberUnderUpgradedLeader();
    removeAMemberUnderAReleasedLeader();
    upgradeALeaderThatWasKilled();
    upgradeTheLastMemberWhileItLeads();
    downgradeOneMember();

    writers.stop();
    for (Member member : List.of(a, c, d)) {
      writers.assertAllAt(member);
      assertThat(namesAt(member)).containsExactlyInAnyOrder("a", "c", "d");
      assertThat(hashAt(member)).isEqualTo(hashAt(a));
    }
    archive.assertRestores(writers);
  }

  private void startThreeReleasedMembers() {
    List.of(a, b, c).forEach(member -> configure(member, "new", a, b, c));
    List<ServerProcess> started = Stream.of(a, b, c).map(each -> each.start(RELEASED)).toList();
    started.forEach(ServerProcess::awaitReady);
    transferLeadership(a, b, c);
  }

  private void upgradeAFollowerThatNeedsASnapshot() {
    c.stop();
    forceLogPurge(a, b);
    c.start(TODAY).awaitReady();
    writers.awaitWritesAt(a, b, c);
    assertThat(c.process().log()).contains(GOT_SNAPSHOT);
  }

  private void addReleasedMemberUnderUpgradedLeader() {
    transferLeadership(c, a, b);
    try (Client client = a.client()) {
      client.cluster().memberAdd(MemberAddRequest.newBuilder().addPeerURLs(d.peerUrl()).build());
    }
    configure(d, "existing", a, b, c, d);
    d.start(RELEASED).awaitReady();
    writers.awaitWritesAt(a, b, c, d);
    assertThat(d.process().log()).contains(GOT_SNAPSHOT);
  }

  private void removeAMemberUnderAReleasedLeader() {
    // This also shows that the new member is a voter, because only a voter can become the leader.
    transferLeadership(d, a, b, c);
    try (Client client = c.client()) {
      client.cluster().memberRemove(MemberRemoveRequest.newBuilder().setID(b.id()).build());
    }
    b.process().awaitExit();
  }

  /** While the killed leader is down, the majority consists of one member of each version. */
  private void upgradeALeaderThatWasKilled() {
    transferLeadership(a, c, d);
    a.process().kill();
    writers.awaitWritesAt(c, d);
    a.start(TODAY).awaitReady();
  }

  private void upgradeTheLastMemberWhileItLeads() {
    transferLeadership(d, a, c);
    d.stop();
    writers.awaitWritesAt(a, c);
    d.start(TODAY).awaitReady();
  }

  /** Downgrades a former leader whose entire log was written by the current version. */
  private void downgradeOneMember() {
    transferLeadership(c, a, d);
    c.stop();
    c.start(RELEASED).awaitReady();
    transferLeadership(c, a, d);
  }

  private void configure(Member member, String state, Member... cluster) {
    List<String> flags = new ArrayList<>(tls);
    flags.add(
        Stream.of(cluster)
            .map(each -> each.name() + "=" + each.peerUrl())
            .collect(joining(",", "--initial-cluster=", "")));
    flags.add("--initial-cluster-state=" + state);
    flags.addAll(List.of("--snapshot-count=20", "--snapshot-catchup-entries=5"));
    member.configure(flags);
    member.configure(archive.flags());
  }

  private static List<String> tlsFlags() {
    Path directory = Server.newDirectory("upgrade-tls");
    Authority authority = new Authority();
    List<Path> own = Authority.write(directory, "peer", authority.server());
    return List.of(
        "--peer-cert-file=" + own.getFirst(),
        "--peer-key-file=" + own.getLast(),
        "--peer-trusted-ca-file=" + authority.writeRoot(directory),
        "--peer-client-cert-auth");
  }

  /** Transfers leadership to the given member, and waits until all members acknowledge writes. */
  private void transferLeadership(Member leader, Member... followers) {
    MoveLeaderRequest move = MoveLeaderRequest.newBuilder().setTargetID(leader.id()).build();
    await(leader.name() + " leads")
        .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
        .until(() -> {
          long now = leader.status().getLeader();
          for (Member follower : followers) {
            if (follower.id() == now) {
              try (Client client = follower.client()) {
                client.maintenance().moveLeader(move);
              }
            }
          }
          return now == move.getTargetID();
        });
    writers.awaitWritesAt(leader);
    writers.awaitWritesAt(followers);
  }

  /** Fills the first segment file of the Raft log, and waits until the members have deleted it. */
  private void forceLogPurge(Member... members) {
    try (Client client = members[0].client()) {
      for (int i = 0; i < 6; i++) {
        client.kv().put(Requests.put("/large", "x".repeat(1 << 20)).build());
      }
    }
    await().until(() -> Stream.of(members).noneMatch(Member::hasFirstLogFile));
  }

  private static List<String> namesAt(Member member) {
    try (Client client = member.client()) {
      MemberListRequest list = MemberListRequest.newBuilder().setLinearizable(true).build();
      return client.cluster().memberList(list).getMembersList().stream()
          .map(each -> each.getName())
          .toList();
    }
  }

  private static int hashAt(Member member) {
    try (Client client = member.client()) {
      return client.maintenance().hashKV(HashKVRequest.getDefaultInstance()).getHash();
    }
  }
}
