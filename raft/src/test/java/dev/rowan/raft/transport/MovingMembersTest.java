package dev.rowan.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.harness.Ports;
import dev.rowan.harness.Suite;
import dev.rowan.raft.Cluster;
import dev.rowan.raft.PeerAddress;
import dev.rowan.raft.PeerTls;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftConfig.Listener;
import dev.rowan.raft.RaftConfig.Start;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.RaftMetrics;
import io.netty.handler.ssl.SslContext;
import io.netty.pkitesting.X509Bundle;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests members whose address changes, or that have several addresses. */
@Suite.Quorum
class MovingMembersTest {
  private static final RaftConfig.Limits SHORT_LOG =
      new RaftConfig.Limits(1 << 20, 1_000, 1 << 22, 20, 5, 4 << 10);

  @TempDir Path directory;

  private final Map<Long, List<PeerAddress>> listed = new HashMap<>();

  private static PeerTls tls() throws Exception {
    X509Bundle authority = PeerTlsTest.authority();
    return PeerTlsTest.tls("member", authority, authority, "127.0.0.1");
  }

  private static PeerAddress at(InetSocketAddress address, boolean secure) {
    return new PeerAddress(Cluster.text(address), secure);
  }

  private void list(Cluster cluster, long id, PeerAddress... addresses) {
    listed.put(id, List.of(addresses));
    cluster.directory().setMembers(listed);
  }

  private static void restart(Cluster cluster, long id, Listener... listeners) throws Exception {
    cluster.close(id);
    cluster.listen(id, listeners);
    cluster.open(id, Start.NEW);
  }

  private static void allServe(Cluster cluster, String text) throws Exception {
    cluster.write(text);
    cluster.awaitReplicated(text);
    for (long id : cluster.open()) {
      assertThat(Cluster.get(cluster.member(id).readIndex())).isPositive();
    }
  }

  @Test
  void memberAtUnlistedAddressWorksAsFollowerAndAsLeader() throws Exception {
    try (Cluster cluster = new Cluster(directory, SHORT_LOG, tls()).begin(3)) {
      restart(cluster, 3, new Listener(Ports.freeAddress(), true));
      allServe(cluster, "follows");

      long leader = cluster.awaitLeader();
      if (leader != 3) {
        Cluster.get(cluster.member(leader).transferLeadership(3));
      }
      cluster.close(1);
      for (int i = 0; i < 100; i++) {
        cluster.write(i + "x".repeat(500));
      }
      cluster.open(1, Start.NEW);

      allServe(cluster, "moved");
      assertThat(cluster.member(1).measures().of(3).snapshotsReceived()).isPositive();
    }
  }

  @Test
  void clusterStaysAvailableDuringRollingChangeToTlsAndBack() throws Exception {
    try (Cluster cluster = new Cluster(directory, RaftConfig.Limits.DEFAULT, tls())) {
      for (long id = 1; id <= 3; id++) {
        cluster.register(id, cluster.listen(id));
        cluster.listen(id, new Listener(cluster.listen(id), false));
        list(cluster, id, at(cluster.listen(id), false));
      }
      for (long id = 1; id <= 3; id++) {
        cluster.open(id, Start.NEW);
      }
      for (long id = 1; id <= 3; id++) {
        list(cluster, id, at(cluster.listen(id), true));
        allServe(cluster, id + " is listed with TLS");
        restart(cluster, id, new Listener(cluster.listen(id), true));
        allServe(cluster, id + " listens with TLS");
      }
      restart(cluster, 1, new Listener(cluster.listen(1), false));
      allServe(cluster, "1 listens without TLS");
      list(cluster, 1, at(cluster.listen(1), false));
      allServe(cluster, "1 is listed without TLS");
    }
  }

  @Test
  void plaintextListenerRejectsPeersOnceAllMembersRequireTls() throws Exception {
    InetSocketAddress plain = Ports.freeAddress();
    try (Cluster cluster = new Cluster(directory, RaftConfig.Limits.DEFAULT, tls());
        Cluster other = new Cluster(directory);
        PeerThreads threads = PeerThreads.open();
        PeerLinks links =
            new PeerLinks(other.config(2, Start.JOIN), 1 << 20, threads, new RaftMetrics())) {
      cluster.register(1, cluster.listen(1));
      cluster.listen(1, new Listener(plain, false), new Listener(cluster.listen(1), true));
      list(cluster, 1, at(plain, false));
      cluster.open(1, Start.NEW);
      PeerLink before = links.transferLink(1, Cluster.text(plain), Cluster.PATIENCE);
      assertThat(Cluster.get(ping(before))).isTrue();

      list(cluster, 1, at(cluster.listen(1), true));

      assertThatThrownBy(() -> Cluster.get(ping(before))).hasCauseInstanceOf(PeerError.class);
      PeerLink after = links.transferLink(1, Cluster.text(plain), Cluster.PATIENCE);
      assertThatThrownBy(() -> Cluster.get(ping(after))).hasCauseInstanceOf(PeerError.class);
    }
  }

  private static CompletableFuture<Boolean> ping(PeerLink link) {
    return link.call(Frame.PING, Payload.EMPTY, Cluster.PATIENCE, body -> true);
  }

  @Test
  void memberWithoutCertificateDoesNotFallBackToPlaintext() throws Exception {
    try (Cluster cluster = Cluster.of(1, directory);
        PeerThreads threads = PeerThreads.open();
        PeerLinks links =
            new PeerLinks(cluster.config(2, Start.JOIN), 1 << 20, threads, new RaftMetrics())) {
      list(cluster, 1, at(cluster.listen(1), true));

      PeerLink link = links.transferLink(1, cluster.address(1), Cluster.PATIENCE);

      assertThatThrownBy(() -> Cluster.get(ping(link))).hasCauseInstanceOf(PeerError.class);
      await().atMost(Cluster.PATIENCE).until(() -> link.failure().contains("it requires TLS"));
    }
  }

  @Test
  void callBackConnectionIsRefusedIfCertificateIsNotVerified() throws Exception {
    record Unchecked(SslContext server, SslContext client) implements PeerTls {
      @Override
      public boolean checksCallers() {
        return false;
      }
    }
    PeerTls tls = tls();
    try (Cluster cluster =
        new Cluster(directory, RaftConfig.Limits.DEFAULT, new Unchecked(tls.server(), tls.client()))
            .begin(3)) {
      long moved = cluster.aFollower();
      restart(cluster, moved, new Listener(Ports.freeAddress(), true));
      long other = moved % 3 + 1;
      await()
          .atMost(Cluster.PATIENCE)
          .until(() -> cluster.member(moved).measures().of(other).bytesReceived() > 0);

      for (int attempt = 0; attempt < 5; attempt++) {
        long before = cluster.member(moved).measures().of(other).bytesReceived();
        assertThatThrownBy(() ->
                Cluster.get(cluster.member(other).call(moved, ByteString.EMPTY, Cluster.PATIENCE)))
            .hasCauseInstanceOf(RaftException.NotSent.class);
        await()
            .atMost(Cluster.PATIENCE)
            .until(() -> cluster.member(moved).measures().of(other).bytesReceived() > before);
      }
    }
  }

  @Test
  void membersFailOverBetweenAddressesAndUnixSockets() throws Exception {
    try (Cluster cluster = new Cluster(directory, RaftConfig.Limits.DEFAULT, tls())) {
      for (long id = 1; id <= 3; id++) {
        Path socket = directory.resolve("127.0.0.1:" + id);
        boolean secure = id != 1;
        cluster.register(id, PeerAddress.UNIX + socket);
        cluster.listen(id, new Listener(UnixDomainSocketAddress.of(socket), secure));
        list(
            cluster,
            id,
            at(Ports.freeAddress(), secure),
            new PeerAddress(PeerAddress.UNIX + directory.resolve("missing"), secure),
            new PeerAddress(PeerAddress.UNIX + socket, secure));
      }
      for (long id = 1; id <= 3; id++) {
        cluster.open(id, Start.NEW);
      }
      allServe(cluster, "over sockets");

      long leader = cluster.awaitLeader();
      cluster.close(leader);

      allServe(cluster, "without the leader");
      assertThat(directory.resolve("127.0.0.1:" + leader)).doesNotExist();
    }
  }

  @Test
  void failedSendsToStoppedPeerAreCountedByEveryMember() throws Exception {
    try (Cluster cluster = Cluster.of(3, directory)) {
      long down = cluster.aFollower();
      Map<Long, Long> before = new HashMap<>();
      cluster
          .open()
          .forEach(id -> before.put(id, cluster.member(id).measures().of(down).sendFailures()));
      cluster.close(down);
      before.remove(down);

      before.forEach((id, count) ->
          await()
              .atMost(Cluster.PATIENCE)
              .until(() -> cluster.member(id).measures().of(down).sendFailures() > count));
    }
  }
}
