package dev.rowan.features.quorum;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.base.etcd.StartException;
import dev.rowan.cli.CommandLine;
import dev.rowan.cli.Invocation;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.BulkLoad;
import dev.rowan.dialects.DatabaseLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.proto.rowanpb.Member;
import dev.rowan.proto.rowanpb.Members;
import dev.rowan.raft.Peer;
import dev.rowan.raft.RaftConfig;
import dev.rowan.server.config.UsageException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FirstStartTest {
  private static final String ONE = "--name=a --initial-cluster=a=http://a:1";
  private static final String TWO = ONE + ",b=http://b:1";

  @TempDir Path directory;

  /** The response that all other members return, or null if they don't respond. */
  private Bootstrap.@Nullable ClusterInfo answer;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--name=a",
        "--initial-cluster-state=existing",
        TWO,
        TWO + " --initial-cluster-state=existing",
        TWO + " --name=new",
        TWO + " --initial-cluster-token=t --name=b --initial-advertise-peer-urls=http://a:1",
        ONE
      })
  void restoredMemberKeepsItsIdentityAndPeersRegardlessOfFlags(String flags) throws Exception {
    SeededMember restored = restore(TWO + " --initial-cluster-token=t");

    RaftConfig raft = start(flags);

    assertThat(raft.clusterId()).isEqualTo(restored.clusterId());
    assertThat(raft.memberId()).isEqualTo(restored.memberId());
    assertThat(raft.start()).isEqualTo(RaftConfig.Start.NEW);
    assertThat(raft.peers()).extracting(Peer::id).containsExactlyElementsOf(ids(restored));
  }

  @Test
  void restoredMemberCanForceNewOneMemberCluster() throws Exception {
    SeededMember restored = restore(TWO);

    assertThat(start("--force-new-cluster").peers())
        .extracting(Peer::id)
        .containsExactly(restored.memberId());
    assertThat(start(TWO).peers()).hasSize(1);
  }

  @Test
  void copyOfRestoredDirectoryCanBeUsedByAnotherMember() throws Exception {
    SeededMember restored = restore(TWO);

    assertThat(start(TWO + " --name=b").memberId())
        .isIn(ids(restored))
        .isNotEqualTo(restored.memberId());
  }

  /** The member may already have voted, and the restore discarded the record of that vote. */
  @Test
  void restoredMemberCannotRejoinItsRunningCluster() throws Exception {
    SeededMember restored = restore(TWO);
    Member.Builder self = Member.newBuilder().setId(restored.memberId()).addClientUrls("u");
    answer =
        new Bootstrap.ClusterInfo(
            restored.clusterId(), Members.newBuilder().addMembers(self).build());

    assertThatThrownBy(() -> start("--name=a")).hasMessageContaining("already been bootstrapped");
  }

  /** Earlier versions of Rowan restored only the data file. */
  @Test
  void restoredFileWithoutRaftDirectoryNeedsMatchingClusterFlags() throws Exception {
    SeededMember restored = restore(TWO);
    Files.delete(restored.directory().resolve("member"));
    Files.delete(restored.directory());

    assertThatThrownBy(() -> start(ONE)).hasMessageContaining("was restored for a member");
    assertThat(start(TWO + " --initial-cluster-state=existing").peers()).hasSize(2);
    assertThat(start("--name=a").memberId()).isEqualTo(restored.memberId());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {ONE, ONE + " --initial-cluster-state=existing", TWO + " --force-new-cluster"})
  void singleServerIsConvertedToOneMemberCluster(String flags) throws Exception {
    Head head = single(true);

    RaftConfig raft = start(flags);

    assertThat(raft.clusterId()).isEqualTo(head.clusterId());
    assertThat(raft.start()).isEqualTo(RaftConfig.Start.NEW);
    assertThat(raft.peers()).extracting(Peer::id).containsExactly(raft.memberId());
    assertThat(start("--name=a").peers()).as("after a crash").isEqualTo(raft.peers());
  }

  @Test
  void singleServerIsRejectedWhenInitialClusterListsOtherMembers() throws Exception {
    single(true);

    assertThatThrownBy(() -> start(TWO))
        .isInstanceOf(StartException.class)
        .hasMessageContaining("list only a in --initial-cluster");
    assertThat(directory.resolve("raft")).doesNotExist();
  }

  /**
   * etcd also starts a one-member cluster in this case. Unlike etcd, Rowan refuses to start if
   * another member is already running.
   */
  @Test
  void storeRestoredWithoutMembersStartsAsOneMemberCluster() throws Exception {
    single(false);

    answer = new Bootstrap.ClusterInfo(1, Members.getDefaultInstance());
    assertThatThrownBy(() -> start(TWO)).hasMessageContaining("member b is already running");
    answer = null;
    assertThat(start(TWO).peers()).hasSize(1);
  }

  private static List<Long> ids(SeededMember restored) {
    return restored.members().stream().map(QuorumConfig.Member::id).toList();
  }

  private Head single(boolean served) throws Exception {
    try (DatabaseLog log = new Endpoint.Sqlite(file()).open(true)) {
      Head head;
      try (BulkLoad bulkLoad = log.beginBulkLoad()) {
        head = bulkLoad.finish(5, -1, 0);
      }
      if (served) {
        log.append(new Batch(1, head.position(), head.token(), 5, -1, List.of(), List.of()));
      }
      return head;
    }
  }

  private SeededMember restore(String flags) throws Exception {
    SeededMember member =
        requireNonNull(((Invocation.RestoreJob) parse("restore s.db " + flags)).member());
    try (BulkLoad bulkLoad = member.fill(1)) {
      Head _ = bulkLoad.finish(5, -1, 0);
    }
    return member;
  }

  private RaftConfig start(String flags) throws Exception {
    QuorumConfig config = requireNonNull(((Invocation.Serve) parse(flags)).config().quorum());
    new FirstStart(config, file(), _ -> answer).prepare();
    return Bootstrap.raft(config, null, _ -> answer, () -> true);
  }

  private Path file() {
    return directory.resolve("rowan.db");
  }

  private Invocation parse(String line) throws UsageException {
    return CommandLine.parse(
        List.of((line + " --data-dir=" + directory).split(" ")), Map.of(), false);
  }
}
