package dev.rowan.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.cli.CommandLine;
import dev.rowan.cli.Invocation;
import dev.rowan.features.quorum.PeerUrl;
import dev.rowan.features.quorum.QuorumConfig;
import dev.rowan.features.quorum.QuorumConfig.Member;
import dev.rowan.features.quorum.QuorumConfig.Start;
import dev.rowan.features.quorum.members.MemberIds;
import dev.rowan.raft.RaftConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the flags that configure a quorum member (CFG-1, CFG-2). */
class QuorumOptionsTest {
  private static final String THREE =
      "--name=a"
          + " --initial-cluster=a=http://10.0.0.1:2380,b=http://10.0.0.2:2380,c=http://10.0.0.3:2380"
          + " ";
  private static final String ONE = "--name=a --initial-cluster=a=http://127.0.0.1:2380 ";

  @TempDir Path directory;

  @Test
  void withoutAnInitialClusterThereIsNoQuorum() throws UsageException {
    assertThat(serve("").config().quorum()).isNull();
    assertThat(serve("--initial-cluster=").config().quorum()).isNull();
  }

  @Test
  void defaultsMatchEtcd() throws UsageException {
    QuorumConfig quorum = quorum(THREE);

    assertThat(quorum.name()).isEqualTo("a");
    assertThat(quorum.start()).isEqualTo(Start.NEW);
    assertThat(quorum.listen()).hasToString("[http://127.0.0.1:2380]");
    assertThat(quorum.directory()).isEqualTo(Path.of("a.rowan", "raft").toAbsolutePath());
    assertThat(quorum.strictReconfig()).isTrue();
    assertThat(quorum.learnersMax()).isEqualTo(1);
    assertThat(quorum.tls()).isNull();
    assertThat(quorum.timing()).isEqualTo(RaftConfig.Timing.DEFAULT);
    assertThat(quorum.limits().snapshotEntries()).isEqualTo(10_000);
    assertThat(quorum.limits().catchUpEntries()).isEqualTo(5_000);
  }

  /** Verifies contract rule C-6. */
  @Test
  void memberIdsAreComputedAsInEtcd() throws UsageException {
    QuorumConfig quorum = quorum(THREE + "--initial-cluster-token=token-1");

    assertThat(quorum.members())
        .containsExactlyInAnyOrder(
            member("a", "http://10.0.0.1:2380"),
            member("b", "http://10.0.0.2:2380"),
            member("c", "http://10.0.0.3:2380"));
    assertThat(quorum.members().stream().map(Member::id).toList())
        .isSortedAccordingTo(Long::compareUnsigned);
    assertThat(quorum.self()).isEqualTo(member("a", "http://10.0.0.1:2380"));
    assertThat(quorum.newClusterId())
        .isEqualTo(MemberIds.cluster(quorum.members().stream().map(Member::id).toList()));
  }

  @Test
  void memberMayHaveSeveralUrls() throws UsageException {
    Invocation.Serve serve =
        serve(
            "--name=a --initial-cluster=a=http://h:2,b=https://h:3,a=http://h:1 --listen-peer-urls=http://h:1,unix://h:2");

    QuorumConfig quorum = Objects.requireNonNull(serve.config().quorum());

    assertThat(quorum.self().peerUrls()).hasToString("[http://h:1, http://h:2]");
    assertThat(quorum.self().address()).isEqualTo("h:1");
    assertThat(quorum.listen()).hasToString("[http://h:1, unix://h:2]");
    assertThat(serve.notes()).isEmpty();
  }

  @Test
  void allQuorumFlagsReachTheConfiguration() throws UsageException {
    QuorumConfig quorum =
        quorum(
            THREE
                + "--data-dir=/d --initial-cluster-state=existing"
                + " --listen-peer-urls=http://0.0.0.0:1 --heartbeat-interval=50"
                + " --election-timeout=2000 --snapshot-count=7 --snapshot-catchup-entries=0"
                + " --strict-reconfig-check=false --max-learners=0");

    assertThat(quorum.start()).isEqualTo(Start.JOIN);
    assertThat(quorum.listen()).containsExactly(PeerUrl.parse("http://0.0.0.0:1"));
    assertThat(quorum.directory()).isEqualTo(Path.of("/d/raft"));
    assertThat(quorum.timing())
        .isEqualTo(
            new RaftConfig.Timing(
                Duration.ofMillis(50), Duration.ofMillis(2000), Duration.ofSeconds(9)));
    assertThat(quorum.limits().snapshotEntries()).isEqualTo(7);
    assertThat(quorum.limits().catchUpEntries()).isZero();
    assertThat(quorum.strictReconfig()).isFalse();
    assertThat(quorum.learnersMax()).isZero();
  }

  @Test
  void raftDirectoryIsNextToTheSqliteFile() throws UsageException {
    assertThat(quorum(ONE + "--endpoint=sqlite:///a/b.db").directory())
        .isEqualTo(Path.of("/a/raft"));
  }

  /** As in etcd, 0 selects the default. Rowan caps numbers that exceed its maximum. */
  @ParameterizedTest
  @CsvSource({"0, 10000", "1, 1", "18446744073709, 2147483647"})
  void zeroSnapshotCountSelectsDefaultAndLargeValuesAreCapped(String given, int entries)
      throws UsageException {
    assertThat(quorum(ONE + "--snapshot-count=" + given).limits().snapshotEntries())
        .isEqualTo(entries);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 1_572_864, 64 << 20})
  void largestRequestFitsInHalfOfTheRaftEntryLimit(int requestBytes) throws UsageException {
    RaftConfig.Limits limits = quorum(ONE + "--max-request-bytes=" + requestBytes).limits();

    assertThat(limits.entryBytesMax() / 2L).isEqualTo((1L << 20) + requestBytes);
    assertThat(limits.pendingBytesMax()).isGreaterThanOrEqualTo(2L * limits.entryBytesMax());
  }

  @ParameterizedTest
  @CsvSource({
    "--force-new-cluster, FORCE_NEW",
    "--force-new-cluster --initial-cluster-state=existing, FORCE_NEW",
    "--initial-cluster-state=new, NEW",
    "--initial-cluster-state existing, JOIN"
  })
  void clusterStateFlagsSelectTheStartMode(String line, Start start) throws UsageException {
    assertThat(quorum(ONE + line).start()).isEqualTo(start);
  }

  /**
   * A joining member keeps the URLs with which it was added. As in etcd, they aren't compared with
   * its advertised URLs.
   */
  @Test
  void joiningMemberMayAdvertiseUrlsNotListedInInitialCluster() throws UsageException {
    String line = "--initial-cluster-state=existing --initial-advertise-peer-urls=http://h:1";

    assertThat(quorum(THREE + line).self()).isEqualTo(quorum(THREE).self());
  }

  @Test
  void advertisedUrlsMayComeInAnyOrder() throws UsageException {
    String line =
        "--name=a --initial-cluster=a=http://h:1,a=http://h:2"
            + " --initial-advertise-peer-urls=http://h:2,http://h:1";

    assertThat(quorum(line).self().peerUrls()).hasSize(2);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      value = {
        "--initial-cluster=a=http://h:1 | --name: couldn't find local name \"default\" in the"
            + " initial cluster configuration (--initial-cluster)",
        "--name=a --initial-cluster=http://h:1 | --initial-cluster: \"http://h:1\" is not a list"
            + " like a=http://10.0.0.1:2380,b=http://10.0.0.2:2380, each with a host and a port",
        "--name=a --initial-cluster=a=ftps:///s | --initial-cluster: \"ftps:///s\" must be http://"
            + " or https:// followed by only a host and a port, or unix:// or unixs:// followed by a path",
        "--name=a --initial-cluster=a=http://h:0 | --initial-cluster: \"a=http://h:0\" is not a"
            + " list like a=http://10.0.0.1:2380,b=http://10.0.0.2:2380, each with a host and a"
            + " port",
        "--name=a --initial-cluster=b=http://h:1,a=http://h:1 | --initial-cluster: initial cluster"
            + " a=http://h:1,b=http://h:1 has duplicate url",
        "--name=a --initial-cluster=a=http://h:1,a=http://h:1 | --initial-cluster: initial cluster"
            + " a=http://h:1,a=http://h:1 has duplicate url",
        "--name=a --initial-cluster=a=http://h:1 --initial-advertise-peer-urls=http://i:1 |"
            + " --initial-cluster has a=http://h:1 but missing from"
            + " --initial-advertise-peer-urls=http://i:1",
        "--name=a --initial-cluster=a=http://h:1"
            + " --initial-advertise-peer-urls=http://h:1,http://i:1 | --initial-advertise-peer-urls"
            + " has http://i:1 but missing from --initial-cluster=a=http://h:1",
        "--name=a --initial-cluster=a=http://h:1 --initial-advertise-peer-urls=h:1 |"
            + " --initial-advertise-peer-urls: \"h:1\" must be http:// or https:// followed by only"
            + " a host and a port, or unix:// or unixs:// followed by a path",
        "--name=a --initial-cluster=a=http://h:1 --initial-cluster-state=old |"
            + " --initial-cluster-state: \"old\" is not new, existing or auto",
        "--name=a --initial-cluster=a=http://h:1 --listen-peer-urls=http://h:1,i:1 |"
            + " --listen-peer-urls: \"http://h:1,i:1\" is not a list of URLs like"
            + " http://0.0.0.0:2380, separated by commas",
        "--name=a --initial-cluster=a=http://h:1 --listen-peer-urls=http://127.0.0.1:2379 |"
            + " --listen-peer-urls and --listen-client-urls must differ: both have 127.0.0.1:2379",
        "--name=a --initial-cluster=a=https://h:1,b=http://i:1 | --initial-cluster has"
            + " a=https://h:1 but --listen-peer-urls has http://127.0.0.1:2380: use TLS for both"
            + " or for neither",
        "--name=a --initial-cluster=a=http://h:1 --endpoint=postgres://h/d | --initial-cluster and"
            + " --endpoint cannot be used together: members of a quorum keep their data in files",
        "--name=a --initial-cluster=a=http://h:1 --unsafe-no-fsync | --unsafe-no-fsync and"
            + " --initial-cluster cannot be used together: members of a quorum always sync writes"
            + " to disk",
        "--name=a --initial-cluster=a=http://h:1 --max-request-bytes=67108865 | --max-request-bytes"
            + " must be at most 67108864 with --initial-cluster",
        "--name=a --initial-cluster=a=http://h:1 --max-learners=-1 | --max-learners: \"-1\" is not"
            + " 0 or a number above 0",
        "--name=a --initial-cluster=a=http://h:1 --snapshot-count=many | --snapshot-count: \"many\""
            + " is not 0 or a number above 0",
        "--name=a --initial-cluster=a=http://h:1 --election-timeout=499 | --election-timeout must"
            + " be at least 5 times --heartbeat-interval"
      })
  void usageErrorNamesTheFlagsAndTheExpectedValue(String line, String message) {
    assertThatThrownBy(() -> serve(line)).isInstanceOf(UsageException.class).hasMessage(message);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--initial-cluster-token=t",
        "--listen-peer-urls=http://10.0.0.1:2380",
        "--force-new-cluster",
        "--strict-reconfig-check=false",
        "--max-learners=2",
        "--snapshot-count=5",
        "--snapshot-catchup-entries=5",
        "--peer-cert-file=c",
        "--peer-skip-client-san-verification=false",
        "--peer-auto-tls"
      })
  void memberFlagsHaveNoEffectWithoutInitialCluster(String line) throws UsageException {
    var note =
        new Flags.Note("these flags have no effect in Rowan", "flags", line.split("=", 2)[0]);

    assertThat(serve(line).notes()).containsExactly(note);
    assertThat(serve(line + " --endpoint=postgres://h/d").notes()).containsExactly(note);
  }

  /** A single server reports its peer URLs in the member list, unless it uses a shared database. */
  @Test
  void singleServerUsesPeerUrlsUnlessDatabaseIsShared() throws UsageException {
    String line = "--initial-advertise-peer-urls=http://10.0.0.1:2380";

    assertThat(serve(line).notes()).isEmpty();
    assertThat(serve(line + " --endpoint=postgres://h/d").notes()).hasSize(1);
  }

  @Test
  void joiningWithoutInitialClusterIsRefused() {
    String line = "--initial-cluster-state=existing";

    assertThatThrownBy(() -> serve(line))
        .isInstanceOf(UsageException.class)
        .hasMessage(
            "--initial-cluster-state needs --initial-cluster: it is for members of a quorum");
    assertThatThrownBy(() -> serve(line + " --endpoint=postgres://h/d"))
        .hasMessage(
            "--initial-cluster-state and --endpoint cannot be used together: members of a quorum"
                + " keep their data in files");
  }

  /** These flags are in etcd's sample configuration file. */
  @Test
  void memberFlagsWithDefaultValuesAreAcceptedWithoutInitialCluster() throws UsageException {
    Invocation.Serve serve =
        serve(
            "--initial-cluster= --initial-cluster-state=new --initial-cluster-token=etcd-cluster"
                + " --listen-peer-urls=http://localhost:2380"
                + " --initial-advertise-peer-urls=http://localhost:2380 --force-new-cluster=false"
                + " --strict-reconfig-check=T --snapshot-count=10000 --peer-client-cert-auth=false"
                + " --peer-cert-file= --max-learners=1 --pre-vote");

    assertThat(serve.config().quorum()).isNull();
    assertThat(serve.notes()).isEmpty();
  }

  @Test
  void singleServerRefusesDataDirectoryThatContainsRaftDirectory() throws Exception {
    Path dir = Files.createDirectory(directory.resolve("raft"));

    assertThatThrownBy(() -> serve("--data-dir=" + directory))
        .isInstanceOf(UsageException.class)
        .hasMessageStartingWith(dir + " is the log directory of a quorum member");
    assertThat(quorum(ONE + "--data-dir=" + directory).directory()).isEqualTo(dir);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--name=a | false",
        "--initial-cluster-state=existing | false",
        "--force-new-cluster | false",
        "--name=a --initial-cluster=a=http://h:1 | false",
        "--name=new --initial-cluster=a=http://h:1 | true",
        "--name=a --initial-cluster=a=http://h:1 --initial-advertise-peer-urls=http://h:2 | true",
        "--name=a --initial-cluster=a=http://h:1,b=http://h:1 | true",
        "--name=a --initial-cluster=nonsense | true"
      })
  void aMemberWithDataNeedsNoInitialFlags(String line, boolean warned) throws Exception {
    Files.createFile(Files.createDirectory(directory.resolve("raft")).resolve("member"));

    Invocation.Serve serve = serve(line + " --data-dir=" + directory);

    assertThat(serve.config().quorum()).isNotNull();
    assertThat(serve.notes())
        .hasSize(warned ? 1 : 0)
        .allMatch(note -> note.message().startsWith("this flag is ignored"));
  }

  @Test
  void singleServerWithDataIgnoresInitialClusterState() throws Exception {
    Files.createFile(directory.resolve("rowan.db"));

    Invocation.Serve serve = serve("--initial-cluster-state=existing --data-dir=" + directory);

    assertThat(serve.config().quorum()).isNull();
    assertThat(serve.notes())
        .extracting(Flags.Note::value)
        .containsExactly("--initial-cluster-state");
  }

  @Test
  void environmentVariablesAndConfigFileYieldTheSameQuorumConfig() throws Exception {
    Map<String, String> env =
        Map.of(
            "ETCD_NAME", "a",
            "ETCD_INITIAL_CLUSTER", "a=http://10.0.0.1:2380",
            "ETCD_INITIAL_CLUSTER_STATE", "existing");
    Path file =
        Files.writeString(
            directory.resolve("config.yml"),
            """
            name: a
            initial-cluster: a=http://10.0.0.1:2380
            initial-cluster-state: existing
            """);

    QuorumConfig byEnvironment = ((Invocation.Serve) parse("", env)).config().quorum();

    assertThat(byEnvironment).isNotNull().isEqualTo(quorum("--config-file=" + file));
  }

  private static Member member(String name, String url) {
    return new Member(
        MemberIds.initialMemberId(List.of(url), "token-1"), name, List.of(PeerUrl.parse(url)));
  }

  private static QuorumConfig quorum(String line) throws UsageException {
    return Objects.requireNonNull(serve(line).config().quorum());
  }

  private static Invocation.Serve serve(String line) throws UsageException {
    return (Invocation.Serve) parse(line, Map.of());
  }

  private static Invocation parse(String line, Map<String, String> env) throws UsageException {
    List<String> args = Arrays.stream(line.split(" ")).filter(arg -> !arg.isEmpty()).toList();
    return CommandLine.parse(args, env, false);
  }
}
