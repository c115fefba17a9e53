package dev.rowan.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.cli.CommandLine;
import dev.rowan.cli.Invocation;
import dev.rowan.features.quorum.QuorumConfig;
import dev.rowan.features.quorum.QuorumLog;
import dev.rowan.harness.Ports;
import dev.rowan.harness.Suite;
import dev.rowan.net.grpc.LocalChannel;
import dev.rowan.proto.etcdserverpb.ClusterGrpc;
import dev.rowan.proto.etcdserverpb.HashKVRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.MaintenanceGrpc;
import dev.rowan.proto.etcdserverpb.MemberUpdateRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.raft.RaftConfig;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.store.Store;
import dev.rowan.store.StoreInternals;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a quorum of three members, each of which keeps the store in its own file. */
@Suite.Ci
class QuorumStoreTest {

  /**
   * These limits keep the Raft log short, so that it is soon truncated past the entries that a
   * stopped member needs.
   */
  private static final RaftConfig.Limits LIMITS =
      new RaftConfig.Limits(1 << 20, 1000, 8 << 20, 20, 5, 16 << 10);

  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @TempDir Path directory;
  private final List<Integer> ports = new ArrayList<>();
  private final Map<Integer, String> moved = new ConcurrentHashMap<>();
  private final List<Member> members = new ArrayList<>();

  private record Member(QuorumLog log, Store instance, LocalChannel local) {
    KVGrpc.KVBlockingStub kv() {
      return KVGrpc.newBlockingStub(local.channel());
    }

    long put(String key, String value) {
      return kv().put(
              PutRequest.newBuilder()
                  .setKey(ByteString.copyFromUtf8(key))
                  .setValue(ByteString.copyFromUtf8(value))
                  .build())
          .getHeader()
          .getRevision();
    }

    List<String> get(String key) {
      return kv()
          .range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build())
          .getKvsList()
          .stream()
          .map(kv -> kv.getValue().toStringUtf8())
          .toList();
    }

    long version(String key) {
      return kv().range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build())
          .getKvs(0)
          .getVersion();
    }

    int hash() {
      return MaintenanceGrpc.newBlockingStub(local.channel())
          .hashKV(HashKVRequest.getDefaultInstance())
          .getHash();
    }

    void close() {
      local.close();
      instance.close();
    }
  }

  /** Starts the members concurrently, because a member can't serve until another one is running. */
  private List<Member> open(Integer... ids) {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      return Stream.of(ids).map(id -> threads.submit(() -> open(id))).toList().stream()
          .map(QuorumStoreTest::opened)
          .toList();
    }
  }

  private static Member opened(Future<Member> member) {
    try {
      return member.get(60, TimeUnit.SECONDS);
    } catch (InterruptedException | ExecutionException | TimeoutException e) {
      throw new AssertionError(e);
    }
  }

  private Member open(int id) throws Exception {
    String cluster =
        IntStream.rangeClosed(1, 3)
            .mapToObj(i -> "m" + i + "=" + url(i))
            .collect(Collectors.joining(","));
    List<String> flags =
        List.of(
            "--name=m" + id,
            "--data-dir=" + directory.resolve("member" + id),
            "--listen-peer-urls=" + moved.getOrDefault(id, url(id)),
            "--initial-advertise-peer-urls=" + url(id),
            "--initial-cluster=" + cluster,
            "--election-timeout=10000",
            "--bcrypt-cost=4");
    ServerConfig config = ((Invocation.Serve) CommandLine.parse(flags, Map.of(), false)).config();
    QuorumConfig member = withShortLog(Objects.requireNonNull(config.quorum()));
    LocalStore opened = LocalStore.open(new QuorumMode(config, member, List::of, () -> {}), config);
    return new Member(
        (QuorumLog) StoreInternals.log(opened.store()), opened.store(), opened.local());
  }

  private String url(int id) {
    return "http://127.0.0.1:" + ports.get(id - 1);
  }

  private static QuorumConfig withShortLog(QuorumConfig given) {
    return LocalServer.withTimingAndLimits(given, given.timing(), LIMITS);
  }

  @BeforeEach
  void start() {
    for (int i = 0; i < 3; i++) {
      ports.add(Ports.free());
    }
    members.addAll(open(1, 2, 3));
  }

  @AfterEach
  void stop() {
    members.forEach(Member::close);
  }

  @Test
  void writeAcknowledgedByOneMemberIsReadableOnOthers() {
    for (int i = 0; i < 30; i++) {
      members.get(i % 3).put("k" + i, "v" + i);
      assertThat(members.get((i + 1) % 3).get("k" + i)).containsExactly("v" + i);
    }

    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertThat(members.stream().map(Member::hash).distinct()).hasSize(1));
  }

  private void awaitEqualHashes() {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertThat(members.stream().map(Member::hash).distinct()).hasSize(1));
  }

  /** Transfers leadership to the given member. */
  private void lead(Member next) {
    await()
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .until(() -> {
          for (Member member : members) {
            if (!member.equals(next) && member.log().member().status().leader()) {
              member.log().member().transferLeadership(next.log().memberId()).get();
            }
          }
          return next.log().member().status().leader();
        });
  }

  /**
   * Clients write continuously to every member, including the member that has just lost leadership.
   */
  @Test
  void everyWriteIsAppliedExactlyOnceAcrossLeadershipTransfers() throws Exception {
    int writes = 300;
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<Long>> written = new ArrayList<>();
      for (Member member : members) {
        for (int writer = 0; writer < 4; writer++) {
          written.add(
              threads.submit(() ->
                  IntStream.range(0, writes)
                      .mapToLong(i -> member.put("k", "v" + i))
                      .max()
                      .orElse(0)));
        }
      }
      for (int i = 0; written.stream().anyMatch(one -> !one.isDone()); i++) {
        lead(members.get(i % members.size()));
      }
      for (Future<Long> one : written) {
        assertThat(one.get()).isPositive();
      }
    }

    assertThat(members.getFirst().version("k")).isEqualTo(writes * 4L * members.size());
    awaitEqualHashes();
  }

  @Test
  void movedMemberCanUpdateItsOwnPeerUrlsAndServeWrites() throws Exception {
    String socket = "unix://" + directory.resolve("peer.sock");
    members.get(2).close();
    moved.put(3, socket);
    members.set(2, open(3));
    long id = members.get(2).log().memberId();

    var _ =
        ClusterGrpc.newBlockingStub(members.get(2).local().channel())
            .memberUpdate(
                MemberUpdateRequest.newBuilder()
                    .setID(id)
                    .addPeerURLs("http://127.0.0.1:" + Ports.free())
                    .addPeerURLs(socket)
                    .build());
    members.get(2).put("k", "moved");

    assertThat(members.get(0).get("k")).containsExactly("moved");
  }

  @Test
  void restartedMemberCatchesUpOnMissedWrites() throws Exception {
    members.get(0).put("k", "before");
    members.get(2).close();
    members.get(0).put("k", "meanwhile");

    members.set(2, open(3));

    assertThat(members.get(2).get("k")).containsExactly("meanwhile");
    awaitEqualHashes();
  }

  @Test
  void memberThatFallsTooFarBehindInstallsSnapshot() throws Exception {
    members.get(2).close();
    String value = "v".repeat(1000);
    for (int i = 0; i < 200; i++) {
      members.get(i % 2).put("k" + i, value + i);
    }

    members.set(2, open(3));

    assertThat(members.get(2).log().installs()).isPositive();
    assertThat(members.get(2).get("k199")).containsExactly(value + 199);
    assertThat(members.get(2).put("k0", "again")).isEqualTo(202);
    awaitEqualHashes();
  }

  @Test
  void acknowledgedWritesSurviveRestartOfAllMembers() throws Exception {
    for (int i = 0; i < 50; i++) {
      members.get(i % 3).put("k", "v" + i);
    }
    members.forEach(Member::close);

    members.clear();
    members.addAll(open(1, 2, 3));

    assertThat(members.get(1).get("k")).containsExactly("v49");
    awaitEqualHashes();
  }
}
