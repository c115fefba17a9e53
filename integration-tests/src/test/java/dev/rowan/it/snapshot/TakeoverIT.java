package dev.rowan.it.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.Etcd;
import dev.rowan.it.LeaseSession;
import dev.rowan.it.Members;
import dev.rowan.it.Rowan;
import dev.rowan.it.Scrape;
import dev.rowan.it.Server;
import dev.rowan.it.StreamSession.Received;
import dev.rowan.it.WatchSession;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.mvccpb.Event;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests short takeovers from a real etcd server while clients are writing and watching. */
@Suite.Follow
final class TakeoverIT {
  static String follow(Server source) {
    return "--follow=" + Members.url(source.port());
  }

  private static String switchAt(Server rowan) {
    return Embedded.output("switch", "--observe=1s", "--endpoints=" + Members.url(rowan.port()));
  }

  private static <R> R message(Received<R> received) {
    assertThat(received).isInstanceOf(Received.Response.class);
    return ((Received.Response<R>) received).message();
  }

  /**
   * Sends puts through a mirror while it takes over from its source. Every put must succeed, and a
   * single watch must see all of them.
   */
  static void assertTakesOver(Server source, Server written, Server switched) {
    try (Client client = written.client();
        Client old = source.client();
        WatchSession watch = client.watch()) {
      long lease =
          old.lease().leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build()).getID();
      long first = old.kv().put(Requests.put("direct", "1").build()).getHeader().getRevision() + 1;
      assertThat(client.kv().range(Requests.get("direct").build()).getCount()).isOne();
      try (LeaseSession renewals = client.keepAlive()) {
        renewals.renew(lease);
        assertThat(message(renewals.next()).getTTL()).isEqualTo(600);
      }
      watch.create(Requests.watch("counter").setStartRevision(first));

      var printed = CompletableFuture.supplyAsync(() -> switchAt(switched));
      long next = first;
      for (boolean last = false; !last; next++) {
        last = printed.isDone();
        var put = Requests.put("counter", Long.toString(next)).build();
        assertThat(client.kv().put(put).getHeader().getRevision()).isEqualTo(next);
      }

      assertThat(printed.join())
          .contains("HashKV", "puts came through Rowan", "Rowan owns the store");
      for (long seen = first; seen < next; ) {
        for (Event event : message(watch.next()).getEventsList()) {
          assertThat(event.getKv().getValue().toStringUtf8()).isEqualTo(Long.toString(seen++));
        }
      }
      var _ = client.kv().put(Requests.put("leased", "1").setLease(lease).build());
      assertThatThrownBy(() -> old.kv().put(Requests.put("direct", "2").build()))
          .hasMessageContaining("corrupt cluster");
    }
  }

  @Test
  void twoInstancesOnPostgresTakeOverFromEtcd() {
    String database = PostgresServer.shared().newDatabase();
    try (Server etcd = Etcd.start()) {
      var starting = CompletableFuture.supplyAsync(() -> Embedded.over(database, follow(etcd)));
      try (Server one = Embedded.over(database, follow(etcd));
          Server other = starting.join()) {
        assertTakesOver(etcd, one, other);
      }
    }
  }

  /**
   * Two instances mirror the same source. While one of them is still verifying a large deletion,
   * the other commits that deletion and the writes that follow it.
   */
  @Test
  void mirrorInstancesKeepServingAfterLargeDeleteUnderLoad() {
    String database = PostgresServer.shared().newDatabase();
    try (Server etcd = Etcd.start("--max-txn-ops=1000");
        Client direct = etcd.client();
        var writer = Executors.newSingleThreadScheduledExecutor()) {
      for (int batch = 0; batch < 100; batch++) {
        var puts = Requests.txn();
        for (int i = 0; i < 1000; i++) {
          puts.addSuccess(Requests.op(Requests.put("old/" + batch + "/" + i, "v")));
        }
        var _ = direct.kv().txn(puts.build());
      }
      try (Server one = Rowan.over(database, follow(etcd));
          Server other = Rowan.over(database, follow(etcd))) {
        var writes =
            writer.scheduleWithFixedDelay(
                () -> direct.kv().put(Requests.put("busy", "v").build()),
                0,
                20,
                TimeUnit.MILLISECONDS);

        var _ = direct.kv().deleteRange(Requests.delete("old/", "old0").build());

        for (Server instance : List.of(one, other)) {
          try (Client client = instance.client()) {
            var put = Requests.put("after", "v").build();
            await().ignoreExceptions().until(() -> client.kv().put(put).hasHeader());
            assertThat(client.kv().range(Requests.all().build()).getCount()).isEqualTo(2);
          }
        }
        assertThat(writes.isDone()).isFalse();
      }
    }
  }

  /**
   * {@code rowan switch --freeze} turns the store back into a mirror, so an instance without
   * --follow would serve stale reads.
   */
  @Test
  void instanceWithoutSourceExitsWhenStoreBecomesMirrorAgain() {
    String database = PostgresServer.shared().newDatabase();
    try (Server etcd = Etcd.start();
        Server rowan = Embedded.over(database, follow(etcd))) {
      switchAt(rowan);
      try (Server plain = Rowan.over(database)) {
        Embedded.output("switch", "--freeze", "--endpoints=" + Members.url(rowan.port()));

        assertThat(plain.process().awaitExit()).isOne();
        assertThat(plain.process().log()).contains("Start this instance with --follow");
      }
    }
  }

  @Test
  void mariaDbMirrorTakesOverFromQuorum() {
    try (Server source = Server.follower(Embedded.quorum(3));
        Server rowan = Embedded.overMariaDb(follow(source))) {
      assertTakesOver(source, rowan, rowan);
    }
  }

  /** etcd sends up to 1,000 revisions in a single response to a watcher that is catching up. */
  @Test
  void mirrorCatchesUpWhenBacklogExceedsResponseSizeLimit() {
    String file = Rowan.newFile();
    try (Server etcd = Etcd.start();
        Client direct = etcd.client()) {
      Embedded.over(file, follow(etcd)).close();
      for (int i = 0; i < 50; i++) {
        var _ = direct.kv().put(Requests.put("large" + i, "v".repeat(1 << 20)).build());
      }

      try (Server rowan = Embedded.over(file, follow(etcd));
          Client client = rowan.client()) {
        await()
            .ignoreExceptions()
            .until(() ->
                client.kv().range(Requests.all().setCountOnly(true).build()).getCount() == 50);
        assertThat(switchAt(rowan)).contains("HashKV at revision 51");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"sqlite", "postgres", "mariadb"})
  void mirrorResyncsIfSourceWasCompactedWhileMirrorWasDown(String kind) {
    String database =
        switch (kind) {
          case "postgres" -> PostgresServer.shared().newDatabase();
          case "mariadb" -> MariaDbServer.shared().newDatabase();
          default -> Rowan.newFile();
        };
    try (Server etcd = Etcd.start();
        Client direct = etcd.client()) {
      String[] flags = {follow(etcd), "--history-retention=1h"};
      long lease =
          direct.lease().leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build()).getID();
      for (String key : List.of("changed", "deleted", "kept", "recreated")) {
        var _ = direct.kv().put(Requests.put(key, "old").setLease(lease).build());
      }
      Embedded.over(database, flags).close();
      Tools.etcdctl(etcd, "del", "deleted");
      Tools.etcdctl(etcd, "del", "recreated");
      Tools.etcdctl(etcd, "put", "changed", "new");
      Tools.etcdctl(etcd, "put", "added", "new");
      Tools.etcdctl(etcd, "compact", "--physical", "9");
      Tools.etcdctl(etcd, "put", "recreated", "new");

      try (Server one = Embedded.over(database, flags);
          Server other = kind.equals("sqlite") ? null : Embedded.over(database, flags);
          Client client = (other == null ? one : other).client()) {
        var _ = client.kv().put(Requests.put("relayed", "1").setLease(lease).build());
        await()
            .until(() -> {
              Scrape metrics = Scrape.of(one.port());
              assertThat(metrics.value("etcd_server_has_leader")).isOne();
              return metrics.value("rowan_follow_incomplete") == 0;
            });

        var stored = Requests.all().setSerializable(true).build();
        await()
            .untilAsserted(() ->
                assertThat(client.kv().range(stored).getKvsList())
                    .isEqualTo(direct.kv().range(stored).getKvsList()));
        String at = "--endpoints=" + Members.url(one.port());
        assertThat(Embedded.output("show", "deleted", "--at=5", at)).contains("old");
        assertTakesOver(etcd, other == null ? one : other, one);
      }
    }
  }

  /**
   * The takeover can't verify the mirror by comparing hashes, because etcd's hash includes the
   * keyless row that a revision bump writes.
   */
  @Test
  void takeoverComparesKeysInsteadOfHashesIfSourceRevisionWasBumped() {
    Path snapshot;
    try (Server etcd = Etcd.start()) {
      Tools.etcdctl(etcd, "put", "a", "1");
      snapshot = Tools.save(etcd);
    }

    try (Server etcd = Tools.etcdOver(snapshot, "--bump-revision=1000", "--mark-compacted");
        Server rowan = Embedded.overSqlite(follow(etcd))) {
      Tools.etcdctl(rowan, "put", "b", "2");

      assertThat(switchAt(rowan)).contains("at revision 1003", "Rowan owns the store");
    }
  }
}
