package dev.rowan.it.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Futures;
import dev.rowan.base.etcd.Replies;
import dev.rowan.harness.Ports;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.Etcd;
import dev.rowan.it.GoBinaries;
import dev.rowan.it.GoProgram;
import dev.rowan.it.LeaseSession;
import dev.rowan.it.Members;
import dev.rowan.it.Rowan;
import dev.rowan.it.Scrape;
import dev.rowan.it.Server;
import dev.rowan.it.StreamSession.Received;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveRequest;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests a mirror whose source is rebuilt, restored from a backup, or reached through etcd's gRPC
 * proxy.
 */
@Suite.Follow
final class SourceChangesIT {
  private final int port = Ports.free();
  private final int peerPort = Ports.free();
  private final String cluster = "source=" + Members.url(peerPort);

  /**
   * Starts an etcd server. Every server started here has the same address and the same cluster ID.
   */
  private Server etcd(String... flags) {
    Server etcd = Etcd.member("source", port, peerPort, cluster, Members.url(peerPort), flags);
    etcd.process().awaitReady();
    return etcd;
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 5})
  void newClusterReusingOldSourceAddressIsNotFenced(int writes) {
    String[] flags = {"--follow=" + Members.url(port)};
    String file = Rowan.newFile();
    try (Server etcd = etcd();
        Server rowan = Rowan.over(file, flags)) {
      Tools.etcdctl(rowan, "put", "old", "1");
      Embedded.output("switch", "--observe=0s", "--endpoints=" + Members.url(rowan.port()));
      Tools.etcdctl(etcd, "alarm", "disarm");
      await().until(() -> rowan.process().log().contains("raised it again"));
    }

    try (Server rebuilt = etcd()) {
      IntStream.range(0, writes).forEach(_ -> Tools.etcdctl(rebuilt, "put", "new", "1"));
      try (Server rowan = Rowan.over(file, flags);
          Client client = rebuilt.client()) {
        await().until(() -> rowan.process().log().contains("another cluster is at the former"));

        assertThat(client.kv().put(Requests.put("new", "2").build()).getHeader().getRevision())
            .isEqualTo(writes + 2);
        assertThat(Scrape.of(rowan.port()).value("rowan_follow_source_changed")).isZero();
      }
    }
  }

  @Test
  void leaseRenewedAtFormerSourceSurvivesSourceRestart() {
    try (Server etcd = etcd();
        Server rowan = Rowan.overSqlite(TakeoverIT.follow(etcd));
        Client client = rowan.client();
        Client forgotten = etcd.client();
        var renewer = Executors.newSingleThreadScheduledExecutor()) {
      var grant = LeaseGrantRequest.newBuilder().setTTL(8);
      long held = forgotten.lease().leaseGrant(grant.build()).getID();
      var _ = renewer.scheduleWithFixedDelay(() -> renew(forgotten, held), 0, 1, TimeUnit.SECONDS);
      Embedded.output("switch", "--observe=0s", "--endpoints=" + Members.url(rowan.port()));
      etcd.process().kill();
      awaitExpiry(client, 2);

      etcd.process().startAgain();
      awaitExpiry(client, 10);

      assertThat(exists(client, held)).isTrue();
    }
  }

  @Test
  void forwardedLeaseRenewalsReuseExistingStreams() {
    try (Server etcd = etcd();
        Server rowan = Embedded.overSqlite(TakeoverIT.follow(etcd));
        Client client = rowan.client();
        LeaseSession renewals = client.keepAlive()) {
      long lease =
          client.lease().leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build()).getID();

      // Rowan forwards each renewal on a new stream until it has established that the source is an
      // etcd member rather than a proxy.
      await()
          .until(() -> {
            double before = streams(etcd);
            for (int i = 0; i < 20; i++) {
              renewals.renew(lease);
              assertThat(renewals.next()).isInstanceOf(Received.Response.class);
            }
            return streams(etcd) == before;
          });
    }
  }

  private static double streams(Server etcd) {
    return Scrape.of(etcd.port()).series().entrySet().stream()
        .filter(each -> each.getKey().matches("grpc_server_started_total.*LeaseKeepAlive.*"))
        .findAny()
        .orElseThrow()
        .getValue();
  }

  private static void renew(Client client, long lease) {
    var stream =
        LeaseGrpc.newStub(client.lease().getChannel()).leaseKeepAlive(Replies.of(_ -> {}, _ -> {}));
    stream.onNext(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
    stream.onCompleted();
  }

  /** Grants a lease that is never renewed, and waits until it expires. */
  private static void awaitExpiry(Client client, long seconds) {
    long lease =
        client.lease().leaseGrant(LeaseGrantRequest.newBuilder().setTTL(seconds).build()).getID();
    await().until(() -> !exists(client, lease));
  }

  private static boolean exists(Client client, long lease) {
    return client
            .lease()
            .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(lease).build())
            .getGrantedTTL()
        > 0;
  }

  @Test
  void sourceRestoredWithBumpedRevisionDoesNotOverwriteMirror() {
    Path directory = Server.newDirectory("restored");
    String snapshot = directory.resolve("snapshot").toString();
    Path data = directory.resolve("data");
    try (Server etcd = etcd();
        Server rowan = Rowan.overSqlite(TakeoverIT.follow(etcd));
        Client client = rowan.client()) {
      Tools.etcdctl(etcd, "put", "saved", "1");
      Tools.etcdctl(etcd, "snapshot", "save", snapshot);
      Tools.etcdctl(rowan, "put", "acknowledged", "1");
      etcd.process().kill();
      Tools.etcdutlRestore(
          Path.of(snapshot),
          data,
          List.of(
              "--name=source",
              "--initial-cluster=" + cluster,
              "--initial-advertise-peer-urls=" + Members.url(peerPort),
              "--bump-revision=1000000000",
              "--mark-compacted"));

      try (Server _ = etcd("--data-dir=" + data)) {
        assertThat(rowan.process().awaitExit()).isOne();
        assertThat(rowan.process().log()).contains("restored from a backup");
      }

      rowan.process().startAgain();
      Embedded.output(
          "switch", "--force", "--accept-incomplete", "--endpoints=" + Members.url(rowan.port()));
      assertThat(
              client.kv().withWaitForReady().range(Requests.get("acknowledged").build()).getCount())
          .isOne();
    }
  }

  /** The proxy serves serializable reads from its cache, and coalesces watches. */
  @Test
  void mirrorHandlesCompactionAndTakeoverThroughGrpcProxy() {
    int proxyPort = Ports.free();
    try (Server etcd = etcd();
        Client direct = etcd.client();
        ServerProcess _ = proxy(etcd, proxyPort);
        Server rowan = Embedded.overSqlite("--follow=" + Members.url(proxyPort));
        Client client = rowan.client()) {
      for (int round = 0; round < 5; round++) {
        long head = client.kv().put(Requests.put("a", "1").build()).getHeader().getRevision();
        var _ = direct.kv().compact(CompactionRequest.newBuilder().setRevision(head).build());
        double before = ranges(etcd);

        assertThat(client.kv().range(Requests.get("a").build()).getHeader().getRevision())
            .isEqualTo(head);

        assertThat(ranges(etcd) - before).isLessThan(100);
      }
      assertThat(
              Embedded.output("switch", "--observe=1s", "--endpoints=" + Members.url(rowan.port())))
          .contains("Rowan owns the store");
    }
  }

  private static double ranges(Server etcd) {
    return Scrape.of(etcd.port()).value("etcd_mvcc_range_total");
  }

  /**
   * The source is a Rowan server, whose log has one entry per batch of writes. It can therefore
   * have fewer log entries than revisions.
   */
  @Test
  void mirrorBehindGrpcProxyResyncsAfterRowanSourceIsCompacted() {
    int proxyPort = Ports.free();
    String follow = "--follow=" + Members.url(proxyPort);
    String file = Rowan.newFile();
    try (Server source = Embedded.overSqlite();
        Client direct = source.client();
        ServerProcess _ = proxy(source, proxyPort)) {
      Embedded.over(file, follow).close();
      var kv = KVGrpc.newFutureStub(direct.kv().getChannel());
      IntStream.range(0, 1000)
          .mapToObj(i -> kv.put(Requests.put("key" + i, "1").build()))
          .toList()
          .forEach(Futures::getUnchecked);
      var _ = direct.kv().compact(CompactionRequest.newBuilder().setRevision(1001).build());

      try (Server rowan = Embedded.over(file, follow)) {
        await().until(() -> Scrape.of(rowan.port()).value("rowan_follow_recopies_total") == 1);
      }
    }
  }

  private static ServerProcess proxy(Server target, int port) {
    Path directory = Server.newDirectory("proxy");
    List<String> command =
        List.of(
            GoBinaries.path(GoProgram.ETCD).toString(),
            "grpc-proxy",
            "start",
            "--endpoints=127.0.0.1:" + target.port(),
            "--listen-addr=127.0.0.1:" + port,
            "--data-dir=" + directory);
    return ServerProcess.start(command, directory.resolve("proxy.log"), "started gRPC proxy")
        .awaitReady();
  }
}
