package dev.rowan.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rowan.harness.Suite;
import dev.rowan.raft.Cluster;
import dev.rowan.raft.PeerTls;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.RaftMetrics;
import dev.rowan.raft.member.RaftMembers;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Suite.Ci
class PeerTlsTest {
  @TempDir Path directory;

  static X509Bundle authority() throws Exception {
    return new CertificateBuilder()
        .ecp256()
        .subject("CN=root")
        .setIsCertificateAuthority(true)
        .setKeyUsage(
            true, CertificateBuilder.KeyUsage.keyCertSign, CertificateBuilder.KeyUsage.cRLSign)
        .buildSelfSigned();
  }

  static PeerTls tls(String name, X509Bundle issuer, X509Bundle trusted, String address)
      throws Exception {
    X509Bundle issued =
        new CertificateBuilder()
            .ecp256()
            .subject("CN=" + name)
            .addSanIpAddress(address)
            .addExtendedKeyUsageServerAuth()
            .addExtendedKeyUsageClientAuth()
            .buildIssuedBy(issuer);
    SslContext server =
        SslContextBuilder.forServer(issued.toKeyManagerFactory())
            .trustManager(trusted.getCertificate())
            .clientAuth(ClientAuth.REQUIRE)
            .build();
    SslContext client =
        SslContextBuilder.forClient()
            .keyManager(issued.toKeyManagerFactory())
            .trustManager(trusted.getCertificate())
            .endpointIdentificationAlgorithm("HTTPS")
            .build();
    return new Fixed(server, client);
  }

  @Test
  void membersConnectOverTlsAndUntrustedCallersAreRejected() throws Exception {
    X509Bundle ours = authority();
    X509Bundle theirs = authority();
    PeerTls good = tls("member", ours, ours, "127.0.0.1");
    try (Cluster cluster = new Cluster(directory, RaftConfig.Limits.DEFAULT, good).begin(3);
        PeerThreads threads = PeerThreads.open()) {
      cluster.write("over TLS");
      cluster.awaitReplicated("over TLS");
      String address = Cluster.text(cluster.member(1).address());

      assertThat(pinged(threads, cluster, address, good)).isTrue();
      assertThat(pinged(threads, cluster, address, tls("stranger", theirs, ours, "127.0.0.1")))
          .isFalse();
      assertThat(pinged(threads, cluster, address, tls("distrusting", ours, theirs, "127.0.0.1")))
          .isFalse();
      assertThat(pinged(threads, cluster, address, null)).isFalse();
    }
  }

  @Test
  void callsAndDiscoveryWorkOverTls() throws Exception {
    X509Bundle ours = authority();
    X509Bundle theirs = authority();
    PeerTls good = tls("member", ours, ours, "127.0.0.1");
    PeerTls stranger = tls("stranger", theirs, ours, "127.0.0.1");
    // A connection that stays silent for three elections is replaced, even during a large call.
    try (Cluster cluster =
        new Cluster(directory, RaftConfig.Limits.DEFAULT, good).longElections().begin(2)) {
      ByteString request = ByteString.copyFrom(new byte[4 << 20]);
      assertThat(Cluster.get(cluster.member(1).call(2, request, Cluster.PATIENCE)).equals(request))
          .isTrue();

      String address = Cluster.text(cluster.member(1).address());
      assertThat(RaftMembers.discover(address, good, Cluster.PATIENCE).memberId()).isEqualTo(1);
      for (PeerTls wrong : new @Nullable PeerTls[] {stranger, null}) {
        assertThatThrownBy(() -> RaftMembers.discover(address, wrong, Duration.ofSeconds(2)))
            .isInstanceOf(RaftException.NotDiscovered.class);
      }
    }
  }

  @Test
  void connectionFailsIfPeerCertificateIsForAnotherHost() throws Exception {
    X509Bundle ours = authority();
    PeerTls elsewhere = tls("elsewhere", ours, ours, "127.0.0.9");
    try (Cluster cluster = new Cluster(directory, RaftConfig.Limits.DEFAULT, elsewhere).begin(1);
        PeerThreads threads = PeerThreads.open()) {
      String address = Cluster.text(cluster.member(1).address());

      assertThat(pinged(threads, cluster, address, elsewhere)).isFalse();
    }
  }

  private static boolean pinged(
      PeerThreads threads, Cluster cluster, String address, @Nullable PeerTls tls) {
    RaftConfig member = cluster.config(1, RaftConfig.Start.NEW);
    RaftConfig caller =
        new RaftConfig(
            Cluster.ID,
            1,
            member.dir(),
            cluster.listen(1),
            member.peers(),
            member.start(),
            member.timing(),
            member.limits(),
            tls);
    try (PeerLinks links = new PeerLinks(caller, 1 << 20, threads, new RaftMetrics());
        PeerLink link = links.transferLink(1, address, Cluster.PATIENCE)) {
      return Cluster.get(
          link.call(Frame.PING, Payload.EMPTY, Cluster.PATIENCE, body -> true)
              .exceptionally(thrown -> false));
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  private record Fixed(SslContext server, SslContext client) implements PeerTls {}
}
