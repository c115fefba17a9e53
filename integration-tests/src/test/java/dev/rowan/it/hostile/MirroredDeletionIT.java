package dev.rowan.it.hostile;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.Etcd;
import dev.rowan.it.ManyKeys;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.WatchSession;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests mirrors of an etcd server that deletes more keys than their heap has room for. */
@Suite.Follow
final class MirroredDeletionIT {
  private static final int HEAP_MIB = 128;
  private static final int KEYS = 450_000;
  private static final Pattern COPIED = Pattern.compile("copied the source again");
  private static final Pattern CAUGHT_UP = Pattern.compile("the mirror has caught up");

  private final Server source = Etcd.start(ManyKeys.FLAG);
  private final Client direct = source.client();
  private final List<Server> mirrors = new ArrayList<>();

  @BeforeEach
  void fill() {
    ManyKeys.put(direct, KEYS, i -> PutRequest.newBuilder().setKey(key(i)));
  }

  @AfterEach
  void stop() {
    mirrors.forEach(Server::close);
    direct.close();
    source.close();
  }

  /** Starts a mirror, with two instances on a database server, and returns the first instance. */
  private Server follow(String backend) {
    String endpoint =
        switch (backend) {
          case "postgres" -> PostgresServer.shared().newDatabase();
          case "mariadb" -> MariaDbServer.shared().newDatabase();
          default -> Rowan.newFile();
        };
    String follow = "--follow=http://127.0.0.1:" + source.port();
    for (int i = backend.equals("sqlite") ? 1 : 2; i > 0; i--) {
      mirrors.add(Rowan.overWithHeap(endpoint, HEAP_MIB, ManyKeys.FLAG, follow));
    }
    return mirrors.getFirst();
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("/k/%09d".formatted(number));
  }

  private void deleteFirst(int keys) {
    var range = DeleteRangeRequest.newBuilder().setKey(key(0)).setRangeEnd(key(keys));
    var _ = direct.kv().deleteRange(range.build());
  }

  private void awaitKeys(int keys) {
    var all = RangeRequest.newBuilder().setKey(key(0)).setRangeEnd(key(KEYS)).setCountOnly(true);
    for (Server mirror : mirrors) {
      try (Client client = mirror.client()) {
        await()
            .failFast(() -> !mirror.process().isAlive())
            .ignoreExceptions()
            .until(() -> client.kv().range(all.build()).getCount() == keys);
      }
    }
  }

  /** Waits for both log lines, because one instance may catch up before the copying one has. */
  private void awaitRecopies(int count) {
    await()
        .atMost(Duration.ofMinutes(2))
        .failFast(() -> !mirrors.stream().allMatch(mirror -> mirror.process().isAlive()))
        .until(() -> timesLogged(COPIED) == count && timesLogged(CAUGHT_UP) == count);
  }

  private long timesLogged(Pattern message) {
    return message.matcher(logs()).results().count();
  }

  private String logs() {
    return mirrors.stream().map(mirror -> mirror.process().log()).toList().toString();
  }

  @ParameterizedTest
  @ValueSource(strings = {"sqlite", "postgres", "mariadb"})
  void deletionThatExceedsTheHeapIsCopiedFromSnapshot(String backend) {
    Server mirror = follow(backend);

    deleteFirst(KEYS - 1);

    awaitKeys(1);
    awaitRecopies(1);

    // The first watch after a restart starts at the latest revision, which is the large one.
    mirror.restart();
    var _ = direct.kv().put(PutRequest.newBuilder().setKey(key(0)).build());
    awaitKeys(2);
    assertThat(logs()).containsOnlyOnce("copied the source again");

    var _ = Embedded.output("switch", "--observe=0s", "--endpoints=127.0.0.1:" + mirror.port());
    awaitKeys(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"sqlite", "postgres", "mariadb"})
  void deletionThatFitsInTheHeapReachesWatchers(String backend) {
    int keys = 70_000;
    try (Client client = follow(backend).client();
        WatchSession watch = client.watch()) {
      watch.create(WatchCreateRequest.newBuilder().setKey(key(0)).setRangeEnd(key(KEYS)));
      assertThat(watch.response().getCreated()).isTrue();

      deleteFirst(keys);

      assertThat(watch.response().getEventsCount()).isEqualTo(keys);
      awaitKeys(KEYS - keys);
      assertThat(logs()).doesNotContain("forwarded to the source");
    }
  }

  @Test
  void secondCopyIgnoresDeletedKeysThatOnlyTheMirrorHasCompacted() {
    var _ = follow("sqlite");
    deleteFirst(KEYS / 2);
    awaitRecopies(1);

    deleteFirst(KEYS);

    awaitRecopies(2);
    awaitKeys(0);
  }

  @Test
  void deletionsThatArriveTogetherAreAppliedInParts() {
    Server mirror = follow("sqlite");
    mirror.process().kill();
    for (int keys = 10_000; keys <= KEYS; keys += 10_000) {
      deleteFirst(keys);
    }

    mirror.process().startAgain();

    awaitKeys(0);
    assertThat(logs()).doesNotContain("forwarded to the source");
  }
}
