package dev.rowan.it.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.harness.Ports;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.harness.TcpProxy;
import dev.rowan.harness.TcpProxy.Route;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.Etcd;
import dev.rowan.it.ManyKeys;
import dev.rowan.it.Members;
import dev.rowan.it.Rowan;
import dev.rowan.it.Scrape;
import dev.rowan.it.Server;
import dev.rowan.it.WatchSession;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests mirrors whose link to etcd needs much longer than a request's timeout to carry the events
 * of a deletion.
 */
@Suite.Follow
final class DistantDeletionIT {
  private static final int KEYS = 40_000;

  /** The deletion's events have about 5 MB, which takes 100 s at this rate. */
  private static final int BYTES_PER_SECOND = 50_000;

  private final int sourcePort = Ports.free();
  private final Route route = Route.withRoundTrip(Duration.ofMillis(40));
  private final TcpProxy link = TcpProxy.to(sourcePort, route);
  private final Server source = startSource();
  private final Client direct = source.client();
  private final List<Server> mirrors = new ArrayList<>();

  /** The source advertises the link, because a mirror may move to any URL that it learns. */
  private Server startSource() {
    int peerPort = Ports.free();
    String peer = Members.url(peerPort);
    String advertised = "--advertise-client-urls=" + Members.url(link.port());
    return Etcd.member("a", sourcePort, peerPort, "a=" + peer, peer, ManyKeys.FLAG, advertised)
        .awaitReady();
  }

  @AfterEach
  void stop() throws IOException {
    mirrors.forEach(Server::close);
    link.close();
    direct.close();
    source.close();
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("/k/%0100d".formatted(number));
  }

  /**
   * Fills the source, and starts a mirror, with two instances if it is on PostgreSQL. Returns the
   * mirror's endpoint.
   */
  private String follow(String backend) {
    ManyKeys.put(direct, KEYS, i -> PutRequest.newBuilder().setKey(key(i)));
    boolean shared = backend.equals("postgres");
    String endpoint = shared ? PostgresServer.shared().newDatabase() : Rowan.newFile();
    for (int i = shared ? 2 : 1; i > 0; i--) {
      mirrors.add(Rowan.over(endpoint, ManyKeys.FLAG, "--follow=http://127.0.0.1:" + link.port()));
    }
    return endpoint;
  }

  private void deleteAllOverSlowLink(int parts) {
    route.responses().limit(BYTES_PER_SECOND);
    for (int part = 1; part <= parts; part++) {
      var range =
          DeleteRangeRequest.newBuilder().setKey(key(0)).setRangeEnd(key(KEYS / parts * part));
      var _ = direct.kv().deleteRange(range.build());
    }
  }

  @ParameterizedTest
  @CsvSource({"sqlite, 1", "sqlite, 100", "postgres, 1"})
  void requestsSucceedDuringTheTransferAndWatchesMissNoEvent(String backend, int parts) {
    follow(backend);
    try (Client writer = mirrors.getFirst().client();
        Client reader = mirrors.getLast().client();
        WatchSession watch = reader.watch()) {
      watch.create(WatchCreateRequest.newBuilder().setKey(key(0)).setRangeEnd(key(KEYS)));
      assertThat(watch.response().getCreated()).isTrue();
      var all = RangeRequest.newBuilder().setKey(key(0)).setRangeEnd(key(KEYS)).build();

      deleteAllOverSlowLink(parts);

      assertThat(reader.kv().rangeStream(all).next().getRangeResponse().getCount()).isZero();
      var _ = writer.kv().put(PutRequest.newBuilder().setKey(key(0)).build());
      assertThat(reader.kv().range(all).getCount()).isOne();

      route.responses().limit(Long.MAX_VALUE);
      int events = 0;
      while (events <= KEYS) {
        var response = watch.response();
        assertThat(response.getCanceled()).isFalse();
        events += response.getEventsCount();
      }
      assertThat(events).isEqualTo(KEYS + 1);
      int port = mirrors.getFirst().port();
      await().until(() -> Scrape.of(port).value("rowan_follow_incomplete") == 0);
      assertThat(mirrors).allMatch(each -> !each.process().log().contains("the source again"));
      var _ = Embedded.output("switch", "--observe=0s", "--endpoints=127.0.0.1:" + port);
      assertThat(reader.kv().range(all).getCount()).isOne();
    }
  }

  @Test
  void forcedSwitchDuringTheTransferRequiresExplicitFlagAndSkipsRevisions() throws IOException {
    follow("sqlite");
    String endpoints = "--endpoints=127.0.0.1:" + mirrors.getFirst().port();
    var put = PutRequest.newBuilder().setKey(key(0)).build();
    try (Client client = mirrors.getFirst().client()) {
      deleteAllOverSlowLink(1);
      long acknowledged = client.kv().put(put).getHeader().getRevision();

      link.close();
      source.process().kill();
      mirrors.getFirst().process().kill();
      mirrors.getFirst().process().startAgain();

      assertThat(Embedded.failure("switch", "--force", "--assume-stopped", endpoints))
          .contains("--accept-incomplete");
      var _ =
          Embedded.output(
              "switch", "--force", "--assume-stopped", "--accept-incomplete", endpoints);
      assertThat(client.kv().withWaitForReady().put(put).getHeader().getRevision())
          .isGreaterThan(acknowledged);
    }
  }
}
