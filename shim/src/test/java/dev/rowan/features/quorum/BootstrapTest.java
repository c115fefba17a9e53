package dev.rowan.features.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.base.etcd.StartException;
import dev.rowan.features.quorum.Bootstrap.ClusterInfo;
import dev.rowan.features.quorum.QuorumConfig.Member;
import dev.rowan.features.quorum.QuorumConfig.Start;
import dev.rowan.features.quorum.members.MemberIds;
import dev.rowan.proto.rowanpb.Members;
import dev.rowan.raft.Peer;
import dev.rowan.raft.PeerAddress;
import dev.rowan.raft.RaftConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class BootstrapTest {
  private static final Member A =
      new Member(3, "a", List.of(PeerUrl.parse("http://[::1]:1"), PeerUrl.parse("http://h:2")));
  private static final Member B = new Member(-2, "b", List.of(PeerUrl.parse("http://b:3")));
  private static final Member C = new Member(9, "c", List.of(PeerUrl.parse("http://c:3")));

  @TempDir Path directory;

  /** The response of each running member, by address. */
  private Map<String, ClusterInfo> running = Map.of();

  /**
   * The members' responses in later discovery rounds. Each element replaces {@code running} for one
   * round.
   */
  private final Deque<Map<String, ClusterInfo>> later = new ArrayDeque<>();

  private final List<String> asked = new ArrayList<>();

  private Bootstrap.NewQuorumCheck newQuorum = () -> true;

  @ParameterizedTest
  @EnumSource(names = {"NEW", "AUTO"})
  void lostStoreStopsANewQuorumButNotALateMember(Start start) throws Exception {
    long clusterId = MemberIds.cluster(List.of(3L, -2L));
    var serving = Map.of("b:3", new ClusterInfo(clusterId, members(started(B), added(3, A))));
    var empty = Map.of("b:3", new ClusterInfo(clusterId, members()));
    newQuorum =
        () -> {
          throw new StartException("lost");
        };

    running = empty;
    assertThatThrownBy(() -> bootstrap(start, A, B)).hasMessage("lost");

    running = serving;
    assertThat(bootstrap(start, A, B).memberId()).isEqualTo(3);

    running = empty;
    newQuorum =
        () -> {
          running = serving;
          throw new StartException("the others have just begun their backup");
        };
    assertThat(bootstrap(start, A, B).memberId()).isEqualTo(3);
  }

  @ParameterizedTest
  @EnumSource(names = {"NEW", "AUTO"})
  void memberWaitsForAnUnreadableArchiveOnlyUntilTheQuorumRuns(Start start) throws Exception {
    long clusterId = MemberIds.cluster(List.of(3L, -2L));
    running = Map.of("b:3", new ClusterInfo(clusterId, members()));
    later.add(running);
    later.add(Map.of("b:3", new ClusterInfo(clusterId, members(started(B), added(3, A)))));
    newQuorum = () -> false;

    assertThat(bootstrap(start, A, B).memberId()).isEqualTo(3);
    assertThat(later).isEmpty();
  }

  @Test
  void joiningMemberTriesEveryUrlOfUnnamedPeers() throws Exception {
    Member unnamed =
        new Member(7, "", List.of(C.peerUrls().getFirst(), PeerUrl.parse("https://d:3")));
    Member d = new Member(8, "d", List.of(PeerUrl.parse("https://d:3")));
    var undialable = dev.rowan.proto.rowanpb.Member.newBuilder().setId(5).addPeerUrls("http://:1");
    running =
        Map.of(
            "d:3 (TLS)",
            new ClusterInfo(
                77, members(added(42, A), added(9, C), added(8, d), undialable.build())));

    RaftConfig raft = bootstrap(Start.JOIN, A, unnamed);

    assertThat(raft.memberId()).isEqualTo(42);
    assertThat(asked).containsExactly("c:3", "d:3 (TLS)");
  }

  @Test
  void newClusterStartsWithMembersFromInitialCluster() throws Exception {
    RaftConfig raft = bootstrap(Start.NEW, A, B);

    assertThat(raft.start()).isEqualTo(RaftConfig.Start.NEW);
    assertThat(raft.memberId()).isEqualTo(3);
    assertThat(raft.clusterId()).isEqualTo(MemberIds.cluster(List.of(3L, -2L)));
    assertThat(raft.peers())
        .containsExactly(
            new Peer(3, "[::1]:1", Peer.Role.VOTER), new Peer(-2, "b:3", Peer.Role.VOTER));
    assertThat(raft.dir()).isEqualTo(directory());
    assertThat(raft.listeners()).containsExactly(PeerUrl.parse("http://[::1]:2380").listener());
    assertThat(asked).containsExactly("b:3");
  }

  @Test
  void directoryOfAnotherProgramIsRejected() throws Exception {
    Files.createDirectories(directory().resolve("snapshots/2-16-1"));

    assertThatThrownBy(() -> bootstrap(Start.NEW, A, B))
        .isInstanceOf(StartException.class)
        .hasMessageContaining(directory() + " may belong to another program");
  }

  @Test
  void initialMemberCanStartAfterOthersAreRunning() throws Exception {
    long clusterId = MemberIds.cluster(List.of(3L, -2L));
    running = Map.of("b:3", new ClusterInfo(clusterId, members(started(B), added(3, A))));

    assertThat(bootstrap(Start.NEW, A, B).start()).isEqualTo(RaftConfig.Start.NEW);
  }

  /**
   * The member may already have voted, and has lost the record of that vote. etcd also rejects such
   * a member.
   */
  @Test
  void memberThatLostItsDataCannotBootstrapAgain() {
    long clusterId = MemberIds.cluster(List.of(3L, -2L));
    running = Map.of("b:3", new ClusterInfo(clusterId, members(started(B), started(A))));

    assertThatThrownBy(() -> bootstrap(Start.NEW, A, B))
        .isInstanceOf(StartException.class)
        .hasMessage(
            "member 3 has already been bootstrapped, and "
                + directory
                + " does not hold its data; remove the member and add it again");
  }

  @Test
  void removedMemberCannotBootstrapAgain() {
    long clusterId = MemberIds.cluster(List.of(3L, -2L));
    Members removed = members(started(B)).toBuilder().addRemoved(3).build();
    running = Map.of("b:3", new ClusterInfo(clusterId, removed));

    assertThatThrownBy(() -> bootstrap(Start.NEW, A, B))
        .isInstanceOf(StartException.class)
        .hasMessageStartingWith("member 3 was removed from the cluster");
  }

  @Test
  void newClusterIsRefusedWhenPeerRunsInAnotherCluster() {
    running = Map.of("b:3", new ClusterInfo(0x77, members(started(B))));

    assertThatThrownBy(() -> bootstrap(Start.NEW, A, B))
        .isInstanceOf(StartException.class)
        .hasMessage(
            "--initial-cluster-state=new: members of --initial-cluster are already running in"
                + " cluster 77, but these flags would create cluster %x; use"
                    .formatted(MemberIds.cluster(List.of(3L, -2L)))
                + " --initial-cluster-state=existing to join a running cluster");
  }

  @Test
  void autoModeCreatesClusterOnlyAfterAllOtherMembersConfirm() throws Exception {
    ClusterInfo waiting = new ClusterInfo(clusterOf(A, B, C), members());
    running = Map.of("b:3", waiting);
    assertThatThrownBy(() -> bootstrap(Start.AUTO, A, B, C))
        .hasMessageContaining("not all members");

    later.add(Map.of("b:3", waiting, "c:3", waiting));

    assertThat(bootstrap(Start.AUTO, A, B, C).start()).isEqualTo(RaftConfig.Start.NEW);
  }

  @Test
  void autoModeWaitsForEmptyMemberWithDifferentFlags() {
    running = Map.of("b:3", new ClusterInfo(77, members()));

    assertThatThrownBy(() -> bootstrap(Start.AUTO, A, B)).hasMessageContaining("not all members");
  }

  @Test
  void autoModeWaitsUntilRestoredMembersHaveElectedLeader() throws Exception {
    long clusterId = clusterOf(A, B, C);
    Members restored = Members.newBuilder().setHasData(true).build();
    running =
        Map.of(
            "b:3",
            new ClusterInfo(clusterId, restored),
            "c:3",
            new ClusterInfo(clusterId, members()));
    assertThatThrownBy(() -> bootstrap(Start.AUTO, A, B, C))
        .hasMessageContaining("not all members");

    Members listed = members(added(A.id(), A), added(B.id(), B), added(C.id(), C));
    ClusterInfo serving =
        new ClusterInfo(clusterId, restored.toBuilder().mergeFrom(listed).setChanges(1).build());
    running = Map.of("b:3", serving, "c:3", serving);

    assertThat(bootstrap(Start.AUTO, A, B, C).start()).isEqualTo(RaftConfig.Start.NEW);
  }

  @Test
  void autoModeReportsMemberListMismatchToReaddedMember() {
    Members list =
        members(added(42, A), started(B)).toBuilder().addRemoved(A.id()).setChanges(5).build();
    running = Map.of("b:3", new ClusterInfo(clusterOf(A, B, C), list));

    assertThatThrownBy(() -> bootstrap(Start.AUTO, A, B, C))
        .hasMessageContaining("member count is unequal");
  }

  @Test
  void autoModeRefusesMemberThatHasRunBefore() {
    long clusterId = clusterOf(A, B, C);
    running =
        Map.of(
            "b:3", new ClusterInfo(clusterId, members()),
            "c:3", new ClusterInfo(clusterId, members(started(A), started(B), started(C))));

    assertThatThrownBy(() -> bootstrap(Start.AUTO, A, B, C))
        .hasMessageContaining("has already been bootstrapped");
  }

  @Test
  void autoModeJoinsAfterMemberAddWhileAnotherMemberIsDown() throws Exception {
    Members list = members(added(42, A), started(B), started(C)).toBuilder().setChanges(5).build();
    running = Map.of("b:3", new ClusterInfo(77, list));

    RaftConfig raft = bootstrap(Start.AUTO, A, B, C);

    assertThat(raft.start()).isEqualTo(RaftConfig.Start.JOIN);
    assertThat(raft.memberId()).isEqualTo(42);
  }

  @ParameterizedTest
  @EnumSource(names = {"NEW", "JOIN", "AUTO"})
  void refusedMemberNeverCreatesClusterWhileTheRefuserIsSilent(Start first) {
    running = Map.of("b:3", new ClusterInfo(77, members(started(B))));
    assertThatThrownBy(() -> bootstrap(first, A, B, C)).isInstanceOf(StartException.class);

    running = Map.of("c:3", new ClusterInfo(clusterOf(A, B, C), members()));

    assertThatThrownBy(() -> bootstrap(Start.NEW, A, B, C)).hasMessageContaining("not all members");
    assertThatThrownBy(() -> bootstrap(Start.NEW, A))
        .hasMessageContaining("delete " + directory.resolve("refused-by-cluster"));
  }

  private static long clusterOf(Member... members) {
    return MemberIds.cluster(Stream.of(members).map(Member::id).toList());
  }

  @Test
  void restartedInitialMemberKeepsItsPeersWithoutQueryingThem() throws Exception {
    directoryOf(MemberIds.cluster(List.of(3L, -2L)), 3);

    RaftConfig raft = bootstrap(Start.NEW, A, B);

    assertThat(raft.start()).isEqualTo(RaftConfig.Start.NEW);
    assertThat(raft.peers()).hasSize(2);
    assertThat(asked).isEmpty();
  }

  /** As in etcd, the flags don't determine the membership once the member has data. */
  @Test
  void storedIdentityTakesPrecedenceOverFlags() throws Exception {
    directoryOf(77, -88);

    for (Start start : List.of(Start.NEW, Start.JOIN)) {
      RaftConfig raft = bootstrap(start, A, B);

      assertThat(raft.clusterId()).isEqualTo(77);
      assertThat(raft.memberId()).isEqualTo(-88);
      assertThat(raft.start()).isEqualTo(RaftConfig.Start.JOIN);
      assertThat(raft.peers()).isEmpty();
    }
    assertThat(asked).isEmpty();
  }

  @Test
  void firstMemberKeepsItsIdsWhenInitialClusterFlagIsExtended() throws Exception {
    long clusterId = MemberIds.cluster(List.of(3L));
    directoryOf(clusterId, 3);

    RaftConfig raft = bootstrap(Start.NEW, A, B, C);

    assertThat(raft.clusterId()).isEqualTo(clusterId);
    assertThat(raft.memberId()).isEqualTo(3);
    assertThat(raft.start()).isEqualTo(RaftConfig.Start.JOIN);
  }

  @Test
  void joiningMemberFindsItsIdByPeerUrls() throws Exception {
    running = Map.of("c:3", new ClusterInfo(77, members(started(C), added(-5, A), started(B))));

    RaftConfig raft = bootstrap(Start.JOIN, A, B, C);

    assertThat(asked).containsExactly("b:3", "c:3");
    assertThat(raft.start()).isEqualTo(RaftConfig.Start.JOIN);
    assertThat(raft.clusterId()).isEqualTo(77);
    assertThat(raft.memberId()).isEqualTo(-5);
    assertThat(raft.peers()).isEmpty();
  }

  /** The other members may be busy or still starting. */
  @Test
  void joiningMemberRetriesUntilPeerResponds() throws Exception {
    later.add(Map.of());
    later.add(Map.of("b:3", new ClusterInfo(77, members(started(B), added(-5, A)))));

    assertThat(bootstrap(Start.JOIN, A, B).memberId()).isEqualTo(-5);
    assertThat(asked).containsExactly("b:3", "b:3", "b:3");
  }

  @Test
  void joiningMemberQueriesNextPeerIfMemberListIsStale() throws Exception {
    running =
        Map.of(
            "b:3", new ClusterInfo(77, members(started(B), started(C))),
            "c:3", new ClusterInfo(77, members(started(B), started(C), added(-5, A))));

    assertThat(bootstrap(Start.JOIN, A, B, C).memberId()).isEqualTo(-5);
  }

  @Test
  void joinFailsWhenInitialClusterDiffersFromMemberList() {
    running = Map.of("b:3", new ClusterInfo(77, members(started(B), started(C), added(-5, A))));
    assertThatThrownBy(() -> bootstrap(Start.JOIN, A, B))
        .isInstanceOf(StartException.class)
        .hasMessage(
            "--initial-cluster: error validating peerURLs: member count is unequal; the cluster has"
                + " [b=http://b:3, c=http://c:3, (not started)=http://h:2+http://[::1]:1]");

    running = Map.of("b:3", new ClusterInfo(77, members(started(B), started(C))));
    assertThatThrownBy(() -> bootstrap(Start.JOIN, A, B))
        .isInstanceOf(StartException.class)
        .hasMessage(
            "--initial-cluster: error validating peerURLs: PeerURLs: no match found for member a;"
                + " the cluster has [b=http://b:3, c=http://c:3]");
  }

  @Test
  void memberThatLostItsDataCannotRejoin() {
    running = Map.of("b:3", new ClusterInfo(77, members(started(B), started(A))));

    assertThatThrownBy(() -> bootstrap(Start.JOIN, A, B))
        .isInstanceOf(StartException.class)
        .hasMessageStartingWith("member 3 has already been bootstrapped");
  }

  @Test
  void joinFailsWithoutReachablePeer() {
    assertThatThrownBy(() -> bootstrap(Start.JOIN, A))
        .isInstanceOf(StartException.class)
        .hasMessage(
            "--initial-cluster-state=existing: --initial-cluster lists no member other than a");
    assertThatThrownBy(() -> bootstrap(Start.JOIN, A, B))
        .isInstanceOf(StartException.class)
        .hasMessage(
            "cannot fetch cluster info from peer urls: no other member in --initial-cluster"
                + " responds");
  }

  @Test
  void forceNewClusterMakesMemberTheOnlyVoter() throws Exception {
    directoryOf(77, -88);

    RaftConfig raft = bootstrap(Start.FORCE_NEW, A, B);

    assertThat(raft.start()).isEqualTo(RaftConfig.Start.FORCE_NEW);
    assertThat(raft.clusterId()).isEqualTo(77);
    assertThat(raft.peers()).containsExactly(new Peer(-88, "[::1]:1", Peer.Role.VOTER));
  }

  @Test
  void forceNewClusterWithoutDataFails() {
    assertThatThrownBy(() -> bootstrap(Start.FORCE_NEW, A, B))
        .isInstanceOf(StartException.class)
        .hasMessage(
            "--force-new-cluster: " + directory() + " contains no member log to continue from");
  }

  /** --force-new-cluster would remove the running members, whose data may be newer. */
  @Test
  void forceNewClusterIsRefusedWhileAnotherMemberIsRunning() throws Exception {
    directoryOf(77, A.id());
    RaftConfig raft = bootstrap(Start.FORCE_NEW, A, B);
    Members stored = members(started(A), started(B));

    Bootstrap.checkSoleSurvivor(raft, stored, address -> null);
    Bootstrap.checkSoleSurvivor(raft, stored, address -> new Bootstrap.ClusterInfo(78, stored));
    assertThatThrownBy(() ->
            Bootstrap.checkSoleSurvivor(
                raft, stored, address -> new Bootstrap.ClusterInfo(77, stored)))
        .isInstanceOf(StartException.class)
        .hasMessageStartingWith(
            "--force-new-cluster: member b (%x) of the cluster is still running at "
                .formatted(B.id()));
  }

  @Test
  void forceNewClusterIsRefusedForRemovedMember() throws Exception {
    directoryOf(77, A.id());
    RaftConfig raft = bootstrap(Start.FORCE_NEW, A, B);
    Members stored = members(started(B)).toBuilder().addRemoved(A.id()).build();

    assertThatThrownBy(() -> Bootstrap.checkSoleSurvivor(raft, stored, address -> null))
        .isInstanceOf(StartException.class)
        .hasMessage(
            "--force-new-cluster: member %x was removed from the cluster, so it cannot continue as the only member"
                .formatted(A.id()));
  }

  @Test
  void dataDirectoryOfAnotherMemberIsRejected() throws Exception {
    directoryOf(77, -2);

    assertThatThrownBy(() -> bootstrap(Start.NEW, A, B))
        .isInstanceOf(StartException.class)
        .hasMessage(
            "--data-dir: "
                + directory
                + " contains the data of member b (fffffffffffffffe), not of a (--name); each"
                + " member needs a directory of its own");
  }

  @Test
  void malformedIdentityFileFailsStartupAndIsNamedInError() throws Exception {
    Files.createDirectories(directory());
    Files.writeString(directory().resolve("member"), "cluster=xyz\n");

    assertThatThrownBy(() -> bootstrap(Start.NEW, A, B))
        .isInstanceOf(StartException.class)
        .hasMessageStartingWith(directory().resolve("member") + ": ");
  }

  private static Members members(dev.rowan.proto.rowanpb.Member... members) {
    return Members.newBuilder().addAllMembers(List.of(members)).build();
  }

  private static dev.rowan.proto.rowanpb.Member started(Member member) {
    return added(member.id(), member).toBuilder()
        .setName(member.name())
        .addClientUrls("http://127.0.0.1:2379")
        .build();
  }

  /**
   * Returns the list entry of a member that was added but hasn't started yet. Its URLs are in
   * reverse order.
   */
  private static dev.rowan.proto.rowanpb.Member added(long id, Member member) {
    return dev.rowan.proto.rowanpb.Member.newBuilder()
        .setId(id)
        .addAllPeerUrls(member.peerUrls().reversed().stream().map(PeerUrl::toString).toList())
        .build();
  }

  private Path directory() {
    return directory.resolve(QuorumConfig.DIRECTORY);
  }

  private void directoryOf(long clusterId, long memberId) throws IOException {
    Files.createDirectories(directory());
    Files.writeString(
        directory().resolve("member"),
        "cluster=%016x\nmember=%016x\n".formatted(clusterId, memberId));
  }

  private RaftConfig bootstrap(Start start, Member... members)
      throws StartException, InterruptedException {
    QuorumConfig config =
        new QuorumConfig(
            "a",
            List.of(members),
            start,
            List.of(PeerUrl.parse("http://[::1]:2380")),
            directory(),
            RaftConfig.Timing.DEFAULT,
            RaftConfig.Limits.DEFAULT,
            true,
            1,
            null);
    return Bootstrap.raft(
        config,
        null,
        new Bootstrap.MemberListQuery() {
          @Override
          public @Nullable ClusterInfo ask(PeerAddress address) {
            asked.add(address.toString());
            return running.get(address.toString());
          }

          @Override
          public boolean awaitRetry() {
            boolean more = !later.isEmpty();
            running = more ? later.remove() : running;
            return more;
          }
        },
        newQuorum);
  }
}
