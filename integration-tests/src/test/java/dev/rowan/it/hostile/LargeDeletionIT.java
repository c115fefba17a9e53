package dev.rowan.it.hostile;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.ObjectArrays;
import com.google.protobuf.ByteString;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.ManyKeys;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.WatchSession;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.DeleteRangeResponse;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseRevokeRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests deletions at and beyond the limit of the heap, with the default profile and policy. */
@Suite.Limits
final class LargeDeletionIT {
  private static final int HEAP_MIB = 128;
  private static final int KEYS = 450_000;
  private static final String[] FLAGS = {ManyKeys.FLAG, "--election-timeout=5000"};
  private static final String TOO_LARGE = "INVALID_ARGUMENT: etcdserver: request is too large";
  private static final Pattern ROOM = Pattern.compile("room to delete (\\d+) keys");

  private final List<Server> servers = new ArrayList<>();
  private final List<Client> clients = new ArrayList<>();
  private String keySuffix = "";

  @AfterEach
  void stop() {
    clients.forEach(Client::close);
    servers.forEach(Server::close);
  }

  /** Starts the servers, and returns a client of the first. */
  private Client start(String mode, String... moreFlags) {
    String[] flags = ObjectArrays.concat(FLAGS, moreFlags, String.class);
    switch (mode) {
      case "sqlite" -> servers.add(Rowan.withHeap(HEAP_MIB, flags));
      case "postgres" -> startInstances(PostgresServer.shared().newDatabase(), flags);
      case "mariadb" -> startInstances(MariaDbServer.shared().newDatabase(), flags);
      default -> servers.addAll(Rowan.quorumWithHeap(3, HEAP_MIB, flags));
    }
    servers.forEach(server -> clients.add(server.client()));
    return clients.getFirst();
  }

  private void startInstances(String endpoint, String... flags) {
    servers.add(Rowan.overWithHeap(endpoint, HEAP_MIB, flags));
    servers.add(Rowan.overWithHeap(endpoint, HEAP_MIB, flags));
  }

  private ByteString key(int number) {
    return ByteString.copyFromUtf8("/k/%09d".formatted(number) + keySuffix);
  }

  private void fill(Client client, int keys, long leaseId) {
    ManyKeys.put(client, keys, i -> PutRequest.newBuilder().setKey(key(i)).setLease(leaseId));
  }

  private DeleteRangeRequest firstKeys(int keys) {
    return DeleteRangeRequest.newBuilder().setKey(key(0)).setRangeEnd(key(keys)).build();
  }

  private long count(Client client) {
    var all = RangeRequest.newBuilder().setKey(key(0)).setRangeEnd(key(KEYS)).setCountOnly(true);
    return client.kv().range(all.build()).getCount();
  }

  private int loggedLimit() {
    Matcher room =
        ROOM.matcher(servers.stream().map(each -> each.process().log()).toList().toString());
    assertThat(room.find()).isTrue();
    // Other clients' calls and the replay buffer change the limit slightly.
    return Integer.parseInt(room.group(1)) * 99 / 100;
  }

  private WatchSession watch(int number) {
    WatchSession watch = clients.get(number % clients.size()).watch();
    watch.create(WatchCreateRequest.newBuilder().setKey(key(0)).setRangeEnd(key(KEYS)));
    assertThat(watch.response().getCreated()).isTrue();
    return watch;
  }

  /** Fills the store, checks that its keys can't all be deleted at once, and returns the limit. */
  private int fillBeyondLimit(Client client) {
    fill(client, KEYS, 0);
    assertThatThrownBy(() -> client.kv().deleteRange(firstKeys(KEYS))).hasMessage(TOO_LARGE);
    assertThat(count(client)).isEqualTo(KEYS);
    return loggedLimit();
  }

  /** Deletes keys while three watchers receive the events, and returns the deletion's revision. */
  private long deleteWatched(Client client, int keys) {
    List<WatchSession> watches = List.of(watch(0), watch(1), watch(2));
    DeleteRangeResponse deletion = client.kv().deleteRange(firstKeys(keys));
    assertThat(deletion.getDeleted()).isEqualTo(keys);
    for (WatchSession watch : watches) {
      assertThat(watch.response().getEventsCount()).isEqualTo(keys);
    }
    return deletion.getHeader().getRevision();
  }

  /** Tests both sides of the limit. */
  @ParameterizedTest
  @ValueSource(strings = {"sqlite", "postgres", "mariadb", "quorum"})
  void deletionIsRefusedOnlyIfItExceedsTheHeap(String mode) {
    Client client = start(mode);
    int limit = fillBeyondLimit(client);
    assertThat(limit).isGreaterThan(70_000);

    var _ = deleteWatched(client, limit);

    assertThat(clients).allSatisfy(each -> assertThat(count(each)).isEqualTo(KEYS - limit));
  }

  @ParameterizedTest
  @ValueSource(strings = {"sqlite", "postgres", "mariadb", "quorum"})
  void deletionAtTheLimitIsArchivedWhileWatchersReadIt(String mode, @TempDir Path archive) {
    String url = "file://" + archive;
    Client client = start(mode, "--backup-url=" + url, "--backup-interval=200ms");
    int limit = fillBeyondLimit(client);

    long revision = deleteWatched(client, limit);

    await().until(() -> Embedded.output("backup", "list", url).contains("-" + revision + " "));
    assertThat(clients).allSatisfy(each -> assertThat(count(each)).isEqualTo(KEYS - limit));
    String restored = Rowan.newFile();
    var _ = Embedded.output("restore", url, "--bump-revision=0", "--endpoint=" + restored);
    try (Server server = Rowan.over(restored);
        Client reader = server.client()) {
      assertThat(count(reader)).isEqualTo(KEYS - limit);
    }
  }

  /** Deletes keys in small steps, so that the first accepted revocation is close to the limit. */
  @ParameterizedTest
  @ValueSource(strings = {"postgres", "mariadb", "quorum"})
  void largestAcceptedRevocationOfLongKeysSucceeds(String mode) {
    int keys = 28_000;
    keySuffix = "x".repeat(600);
    Client client = start(mode);
    var _ = client.lease().leaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(3600).build());
    fill(client, keys, 7);
    var revocation = LeaseRevokeRequest.newBuilder().setID(7).build();

    int deleted = 0;
    Throwable refusal;
    while ((refusal = catchThrowable(() -> client.lease().leaseRevoke(revocation))) != null) {
      assertThat(refusal).hasMessage(TOO_LARGE);
      deleted += keys / 100;
      var _ = client.kv().deleteRange(firstKeys(deleted));
    }

    assertThat(deleted).isBetween(1, keys / 2);
    assertThat(clients).allSatisfy(each -> assertThat(count(each)).isZero());
  }

  @ParameterizedTest
  @ValueSource(strings = {"sqlite", "postgres", "mariadb", "quorum"})
  void leaseThatFitsInTheHeapExpiresInOneRevision(String mode) {
    int keys = 110_000;
    Client client = start(mode);
    var _ = client.lease().leaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(10).build());
    fill(client, keys, 7);

    WatchSession watch = watch(1);

    await().atMost(Duration.ofMinutes(1)).until(() -> count(client) < keys);
    assertThat(count(client)).isZero();
    assertThat(watch.response().getEventsCount()).isEqualTo(keys);
  }

  @Test
  void leaseThatExceedsTheHeapCanBeRevokedAfterSomeOfItsKeysAreDeleted() {
    Client client = start("sqlite");
    var _ = client.lease().leaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(3600).build());
    fill(client, KEYS, 7);
    var revocation = LeaseRevokeRequest.newBuilder().setID(7).build();

    assertThatThrownBy(() -> client.lease().leaseRevoke(revocation)).hasMessage(TOO_LARGE);
    assertThat(count(client)).isEqualTo(KEYS);

    for (int keys = 25_000; keys <= 400_000; keys += 25_000) {
      var _ = client.kv().deleteRange(firstKeys(keys));
    }
    var _ = client.lease().leaseRevoke(revocation);
    assertThat(count(client)).isZero();
  }
}
