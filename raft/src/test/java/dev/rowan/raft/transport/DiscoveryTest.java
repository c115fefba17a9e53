package dev.rowan.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rowan.harness.Flow;
import dev.rowan.harness.PeerProxy;
import dev.rowan.harness.Ports;
import dev.rowan.harness.TcpProxy;
import dev.rowan.raft.Cluster;
import dev.rowan.raft.DiscoveredMember;
import dev.rowan.raft.PeerCalls;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.RaftMember;
import dev.rowan.raft.RaftMetrics;
import dev.rowan.raft.member.RaftMembers;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how a process that isn't a member yet queries members for their identity. */
class DiscoveryTest {
  private static final Duration LONG = Duration.ofSeconds(20);
  private static final Duration SHORT = Duration.ofMillis(300);

  @TempDir Path directory;

  @Test
  void memberReportsItsIdentityBeforeLeaderIsElected() throws Exception {
    try (Cluster cluster = new Cluster(directory)) {
      for (long id = 1; id <= 3; id++) {
        cluster.register(id, Ports.freeAddress());
      }
      RaftMember alone = cluster.open(2, RaftConfig.Start.NEW);

      DiscoveredMember found = RaftMembers.discover(cluster.address(2), null, LONG);

      assertThat(found)
          .isEqualTo(new DiscoveredMember(Cluster.ID, 2, ByteString.copyFromUtf8("member 2")));
      assertThat(alone.status().leaderId()).isZero();
    }
  }

  @Test
  void discoveryFailsDuringPartitionAndSucceedsAfterItHeals() throws Exception {
    InetSocketAddress listen = Ports.freeAddress();
    try (PeerProxy way = new PeerProxy(listen);
        Cluster cluster = new Cluster(directory)) {
      cluster.register(1, listen, way.address());
      cluster.open(1, RaftConfig.Start.NEW);
      cluster.awaitLeader();
      String address = Cluster.text(way.address());
      way.cut(0);

      assertThatThrownBy(() -> RaftMembers.discover(address, null, LONG))
          .isInstanceOf(RaftException.NotDiscovered.class)
          .hasMessageContaining(address);
      way.heal();
      assertThat(RaftMembers.discover(address, null, LONG).memberId()).isEqualTo(1);
    }
  }

  @Test
  void memberDescriptionIsRejectedOnlyAboveSizeLimit() throws Exception {
    try (Cluster cluster = Cluster.of(1, directory)) {
      ByteString greatest = ByteString.copyFrom(new byte[PeerCalls.DESCRIPTION_BYTES_MAX]);
      cluster.asked(1).description(greatest);
      assertThat(RaftMembers.discover(cluster.address(1), null, LONG).description())
          .isEqualTo(greatest);

      cluster.asked(1).description(greatest.concat(ByteString.copyFromUtf8("x")));
      assertThatThrownBy(() -> RaftMembers.discover(cluster.address(1), null, LONG))
          .isInstanceOf(RaftException.NotDiscovered.class)
          .hasMessageContaining("too long");
    }
  }

  @Test
  void discoveryReportsThatMemberIsStillStarting() throws Exception {
    Cluster cluster = new Cluster(directory);
    cluster.register(1, Ports.freeAddress());
    RaftConfig config = cluster.config(1, RaftConfig.Start.NEW);
    try (PeerThreads threads = PeerThreads.open();
        PeerServer starting =
            PeerServer.open(
                config,
                1 << 20,
                threads,
                new RaftMetrics(),
                new PeerLinks(config, 1 << 20, threads, new RaftMetrics()))) {
      assertThatThrownBy(() -> RaftMembers.discover(Cluster.text(starting.address()), null, LONG))
          .isInstanceOf(RaftException.NotDiscovered.class)
          .hasMessageContaining("the member is starting");
    }
  }

  @Test
  void errorIncludesAddressIfConnectionIsRefusedOrTimesOut() throws Exception {
    String nowhere = Cluster.text(Ports.freeAddress());
    assertThatThrownBy(() -> RaftMembers.discover(nowhere, null, LONG))
        .isInstanceOf(RaftException.NotDiscovered.class)
        .hasMessageContaining(nowhere);

    try (ServerSocket mute = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      String silent = "127.0.0.1:" + mute.getLocalPort();
      assertThatThrownBy(() -> RaftMembers.discover(silent, null, SHORT))
          .isInstanceOf(RaftException.NotDiscovered.class)
          .hasMessageContaining(silent)
          .hasMessageContaining("no response within");
    }
  }

  @Test
  void connectionThatAProxyNeverAnswersDoesNotHideTheMember() throws Exception {
    var silent = new TcpProxy.Route();
    silent.requests().set(Flow.Mode.HOLD);
    var first = new AtomicBoolean(true);
    try (Cluster cluster = Cluster.of(1, directory);
        TcpProxy proxy =
            TcpProxy.to(
                cluster.listen(1).getPort(),
                (_, _) -> Optional.of(first.getAndSet(false) ? silent : new TcpProxy.Route()))) {
      assertThat(RaftMembers.discover(proxy.host(), null, LONG).memberId()).isEqualTo(1);
    }
  }
}
