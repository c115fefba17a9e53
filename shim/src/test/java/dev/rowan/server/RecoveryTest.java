package dev.rowan.server;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.cli.CommandLine;
import dev.rowan.cli.Invocation;
import dev.rowan.cli.Main;
import dev.rowan.harness.Ports;
import dev.rowan.proto.etcdserverpb.AuthEnableRequest;
import dev.rowan.proto.etcdserverpb.AuthGrpc;
import dev.rowan.proto.etcdserverpb.AuthRoleAddRequest;
import dev.rowan.proto.etcdserverpb.AuthUserAddRequest;
import dev.rowan.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.rowan.proto.etcdserverpb.AuthenticateRequest;
import dev.rowan.proto.etcdserverpb.ClusterGrpc;
import dev.rowan.proto.etcdserverpb.DefragmentRequest;
import dev.rowan.proto.etcdserverpb.HashKVRequest;
import dev.rowan.proto.etcdserverpb.HashRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.rowan.proto.etcdserverpb.MaintenanceGrpc;
import dev.rowan.proto.etcdserverpb.MemberAddRequest;
import dev.rowan.proto.etcdserverpb.MemberListRequest;
import dev.rowan.proto.etcdserverpb.MoveLeaderRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.etcdserverpb.SnapshotRequest;
import dev.rowan.proto.etcdserverpb.StatusRequest;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests data recovery after a single server has grown into a quorum and then lost its majority. */
class RecoveryTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private static final List<Consumer<MaintenanceGrpc.MaintenanceBlockingStub>> MAINTENANCE =
      List.of(
          stub -> stub.snapshot(SnapshotRequest.getDefaultInstance()).forEachRemaining(_ -> {}),
          stub -> stub.hash(HashRequest.getDefaultInstance()),
          stub -> stub.hashKV(HashKVRequest.getDefaultInstance()),
          stub -> stub.defragment(DefragmentRequest.getDefaultInstance()));

  @TempDir Path directory;
  private final Map<String, String> peers =
      Map.of("a", "http://127.0.0.1:" + Ports.free(), "b", "http://127.0.0.1:" + Ports.free());
  private final List<Running> running = new ArrayList<>();

  private record Running(Server server, ManagedChannel channel) {}

  @AfterEach
  void stopAll() {
    List.copyOf(running).forEach(this::stop);
  }

  @Test
  void rootUserCanTakeSnapshotAfterExpandedClusterLosesQuorum() throws Exception {
    Running single = start("a");
    LeaseGrpc.newBlockingStub(single.channel)
        .leaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(3600).build());
    put(single.channel, "old");
    put(single.channel, "new");
    RangeResponse before = get(single.channel, 0);
    enableUsers(single.channel);
    MemberAddRequest add = MemberAddRequest.newBuilder().addPeerURLs(peers.get("b")).build();
    assertThatThrownBy(() -> ClusterGrpc.newBlockingStub(as("root", single)).memberAdd(add))
        .hasMessageContaining("restart it once with --initial-cluster");
    stop(single);

    String alone = "--initial-cluster=a=" + peers.get("a");
    Running a = start("a", alone);
    var cluster = ClusterGrpc.newBlockingStub(as("root", a));
    await().atMost(TIMEOUT).ignoreExceptions().until(() -> cluster.memberAdd(add).hasMember());
    Running b = start("b", alone + ",b=" + peers.get("b"), "--initial-cluster-state=existing");

    Channel atB = await().atMost(TIMEOUT).ignoreExceptions().until(() -> as("root", b), _ -> true);
    assertThat(get(atB, 0).getKvsList()).isEqualTo(before.getKvsList());
    assertThat(get(atB, 0).getHeader().getClusterId()).isEqualTo(before.getHeader().getClusterId());
    assertThat(get(atB, 2).getKvs(0).getValue().toStringUtf8()).isEqualTo("old");
    var lease = LeaseTimeToLiveRequest.newBuilder().setID(7).build();
    assertThat(LeaseGrpc.newBlockingStub(atB).leaseTimeToLive(lease).getGrantedTTL())
        .isEqualTo(3600);

    Channel root = as("root", a);
    Channel other = as("other", a);
    var status = MaintenanceGrpc.newBlockingStub(root);
    // A successful leadership transfer proves that the new member is a voter. Stopping it then
    // leaves the cluster without a majority.
    await().atMost(TIMEOUT).ignoreExceptions().until(() -> lead(root, atB));
    stop(b);
    await().atMost(TIMEOUT).until(() -> leader(status) == 0);

    for (var call : MAINTENANCE) {
      call.accept(MaintenanceGrpc.newBlockingStub(root));
      assertThatThrownBy(() -> call.accept(MaintenanceGrpc.newBlockingStub(other)))
          .hasMessageContaining("permission denied");
      assertThatThrownBy(() -> call.accept(MaintenanceGrpc.newBlockingStub(a.channel)))
          .hasMessageContaining("user name is empty");
    }
  }

  @Test
  void exportIncludesWritesThatExistOnlyInRaftLog() throws Exception {
    Running first = start("a", "--initial-cluster=a=" + peers.get("a"));
    put(first.channel, "old");
    stop(first);
    Path file = directory.resolve("a/rowan.db");
    Path old = Files.copy(file, directory.resolve("old.db"));
    Running again = start("a");
    put(again.channel, "new");
    assertThat(
            ClusterGrpc.newBlockingStub(again.channel)
                .memberList(MemberListRequest.getDefaultInstance())
                .getMembers(0)
                .getPeerURLsList())
        .containsExactly(peers.get("a"));
    stop(again);
    Files.copy(old, file, StandardCopyOption.REPLACE_EXISTING);
    String snapshot = directory.resolve("s.db").toString();

    assertThat(run("export", snapshot, data("a"))).contains("exported", "one member's copy");

    assertThat(run("restore", snapshot, "--bump-revision=0", data("restored")))
        .contains("restored");
    assertThat(run("show", "k", data("restored"))).isEqualTo("new\n");
    assertThat(run("show", "k", data("a"))).isEqualTo("old\n");
    try (Stream<Path> files = Files.walk(directory.resolve("a/raft"))) {
      for (Path segment : files.filter(each -> each.toString().contains("/log_")).toList()) {
        Files.writeString(segment, "damaged by a disk");
      }
    }
    assertThat(run("export", snapshot + "2", data("a"))).contains("damaged");
    assertThat(directory).isDirectoryNotContaining("glob:**/rowan-member-*");
  }

  private static long leader(MaintenanceGrpc.MaintenanceBlockingStub at) {
    return at.status(StatusRequest.getDefaultInstance()).getLeader();
  }

  /**
   * Tries to transfer leadership to {@code next}, and returns whether that member is the leader.
   */
  private static boolean lead(Channel leader, Channel next) {
    long id = get(next, 0).getHeader().getMemberId();
    var stub = MaintenanceGrpc.newBlockingStub(leader);
    if (leader(stub) != id) {
      stub.moveLeader(MoveLeaderRequest.newBuilder().setTargetID(id).build());
    }
    return leader(stub) == id;
  }

  private static void enableUsers(Channel channel) {
    var auth = AuthGrpc.newBlockingStub(channel);
    for (String name : List.of("root", "other")) {
      auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword("p").build());
    }
    auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("root").build());
    auth.userGrantRole(
        AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    auth.authEnable(AuthEnableRequest.getDefaultInstance());
  }

  private static Channel as(String user, Running at) {
    String token =
        AuthGrpc.newBlockingStub(at.channel)
            .authenticate(AuthenticateRequest.newBuilder().setName(user).setPassword("p").build())
            .getToken();
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    return ClientInterceptors.intercept(
        at.channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static void put(Channel channel, String value) {
    KVGrpc.newBlockingStub(channel)
        .put(
            PutRequest.newBuilder()
                .setKey(copyFromUtf8("k"))
                .setValue(copyFromUtf8(value))
                .build());
  }

  private static RangeResponse get(Channel channel, long revision) {
    return KVGrpc.newBlockingStub(channel)
        .range(RangeRequest.newBuilder().setKey(copyFromUtf8("k")).setRevision(revision).build());
  }

  private String data(String name) {
    return "--data-dir=" + directory.resolve(name);
  }

  private Running start(String name, String... flags) throws Exception {
    List<String> all =
        new ArrayList<>(
            List.of(
                "--name=" + name,
                data(name),
                "--listen-client-urls=http://127.0.0.1:0",
                "--listen-peer-urls=" + peers.get(name),
                "--heartbeat-interval=50",
                "--election-timeout=500",
                "--bcrypt-cost=4"));
    all.addAll(List.of(flags));
    Server server =
        Server.start(((Invocation.Serve) CommandLine.parse(all, Map.of(), false)).config());
    String address = server.clientUrls().getFirst().getAuthority();
    Running started =
        new Running(
            server, Grpc.newChannelBuilder(address, InsecureChannelCredentials.create()).build());
    running.add(started);
    return started;
  }

  private void stop(Running one) {
    running.remove(one);
    one.channel.shutdownNow();
    one.server.close();
  }

  /** Runs a command and returns all of its output. */
  private static String run(String... args) {
    var printed = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(printed, true, StandardCharsets.UTF_8);
    int _ = Main.run(List.of(args), Map.of(), out, out);
    return printed.toString(StandardCharsets.UTF_8);
  }
}
