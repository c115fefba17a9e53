package dev.rowan.it.hostile;

import static dev.rowan.it.conformance.Requests.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.it.Client;
import dev.rowan.it.Server;
import dev.rowan.it.WatchSession;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.AlarmMember;
import dev.rowan.proto.etcdserverpb.AlarmRequest;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseRevokeRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * One random history: a flood fills the index while other clients list, catch up and write large
 * values. The full server is then killed, loaded again, and cleaned up.
 */
final class MixedLoad {
  private static final String FLOOD = "/registry/events/flood/";
  private static final String LARGE = "/registry/configmaps/a/";
  private static final int TXN_PUTS = 125;
  private static final int LARGE_KEYS = 8;

  /** The smallest memory that a key takes, excluding its bytes. */
  private static final int KEY_BYTES_MIN = 80;

  private final Server server;
  private final Random random;
  private final long heapBytes;
  private final ByteString value;
  private final String suffix;
  private final boolean leased;

  /** The number of times that the flood writes each key. */
  private final int revisions;

  private final AtomicInteger transactions = new AtomicInteger();
  private final Queue<Long> leases = new ConcurrentLinkedQueue<>();
  private long largeRevision;

  MixedLoad(Server server, Random random, int heapMib, int valueBytesMax) {
    this.server = server;
    this.random = random;
    this.heapBytes = (long) heapMib << 20;
    this.value = ByteString.copyFrom(new byte[random.nextInt(valueBytesMax / 3, valueBytesMax)]);
    // Longer keys for larger heaps keep the duration of the flood about the same.
    this.suffix = "x".repeat(random.nextInt(4 * heapMib, 12 * heapMib) - 128);
    this.leased = random.nextBoolean();
    this.revisions = random.nextInt(1, 3);
  }

  void run() {
    try (Client client = server.client()) {
      for (int i = 0; i < LARGE_KEYS; i++) {
        largeRevision = client.kv().put(large(i)).getHeader().getRevision();
      }
    }
    together(List.of(this::flood, this::flood));
    long keys = count();
    together(List.of());

    server.killAndStartAgain();

    assertThat(count()).isEqualTo(keys);
    together(List.of(this::delete));
    assertThat(count()).isZero();
    try (Client client = server.client()) {
      resumeWrites(client);
    }
  }

  /** Runs clients next to a random number of readers and writers. */
  private void together(List<Consumer<Client>> clients) {
    List<Consumer<Client>> all = new ArrayList<>(clients);
    for (Consumer<Client> kind :
        List.<Consumer<Client>>of(this::list, this::catchUp, this::writeLarge)) {
      for (int i = random.nextInt(1, 5); i > 0; i--) {
        all.add(kind);
      }
    }
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      all.stream()
          .map(load ->
              CompletableFuture.runAsync(
                  () -> {
                    try (Client client = server.client()) {
                      load.accept(client);
                    }
                  },
                  threads))
          .toList()
          .forEach(CompletableFuture::join);
    }
  }

  private PutRequest large(int number) {
    return PutRequest.newBuilder().setKey(bytes(LARGE + number)).setValue(value).build();
  }

  private String key(int number) {
    return FLOOD + "%09d".formatted(number);
  }

  /** Returns whether a write succeeded. The only acceptable failures are refusals. */
  private static boolean write(Runnable write) {
    while (true) {
      try {
        write.run();
        return true;
      } catch (StatusRuntimeException e) {
        if (!String.valueOf(e.getMessage()).contains("too many requests")) {
          assertThat(e).hasMessageContaining("database space exceeded");
          return false;
        }
      }
    }
  }

  private void flood(Client client) {
    long keysMax = heapBytes / (KEY_BYTES_MIN + suffix.length());
    while (write(() -> floodOnce(client))) {
      assertThat((long) transactions.get() * TXN_PUTS).as("keys accepted").isLessThan(2 * keysMax);
    }
  }

  private void floodOnce(Client client) {
    int first = transactions.getAndIncrement() * TXN_PUTS;
    long lease = 0;
    if (leased) {
      lease =
          client.lease().leaseGrant(LeaseGrantRequest.newBuilder().setTTL(3600).build()).getID();
      leases.add(lease);
    }
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = first; i < first + TXN_PUTS; i++) {
      txn.addSuccess(Requests.op(Requests.put(key(i) + suffix, "v").setLease(lease)));
    }
    for (int i = 0; i < revisions; i++) {
      var _ = client.kv().txn(txn.build());
    }
  }

  private void writeLarge(Client client) {
    for (int i = 0; i < LARGE_KEYS; i++) {
      PutRequest put = large(i);
      var _ = write(() -> client.kv().put(put));
    }
  }

  private static RangeRequest.Builder range(String prefix) {
    return Requests.range(prefix, prefix.substring(0, prefix.length() - 1) + "0");
  }

  /** Lists as kube-apiserver does, but only the first page of the flood. No read may fail. */
  private void list(Client client) {
    var _ = client.kv().range(range(FLOOD).setLimit(10_000).build());
    RangeRequest.Builder request = range(LARGE).setLimit(10_000);
    int keys = 0;
    RangeResponse page;
    do {
      page = client.kv().range(request.build());
      keys += page.getKvsCount();
      request.setKey(page.getKvsList().getLast().getKey().concat(bytes("\0")));
    } while (page.getKvsCount() < page.getCount());
    assertThat(keys).isEqualTo(LARGE_KEYS);
  }

  /** The fair policy may have compacted the revisions, which cancels the watcher. */
  private void catchUp(Client client) {
    try (WatchSession watch = client.watch()) {
      watch.create(Requests.watch(LARGE, LARGE + "~").setStartRevision(2));
      for (long next = 2; next <= largeRevision; ) {
        WatchResponse response = watch.response();
        if (response.getCanceled()) {
          assertThat(response.getCancelReason()).isEmpty();
          return;
        }
        for (var event : response.getEventsList()) {
          assertThat(event.getKv().getModRevision()).isEqualTo(next++);
        }
      }
    }
  }

  private long count() {
    try (Client client = server.client()) {
      return client.kv().range(range(FLOOD).setCountOnly(true).build()).getCount();
    }
  }

  /** Deletes the flood in the largest parts that the server accepts. */
  private void delete(Client client) {
    for (long lease : leases.stream().limit(50).toList()) {
      assertThat(
              write(() ->
                  client.lease().leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build())))
          .isTrue();
    }
    int keys = transactions.get() * TXN_PUTS;
    int part = keys;
    for (int from = 0; from < keys; ) {
      try {
        var _ = client.kv().deleteRange(Requests.delete(key(from), key(from + part)).build());
        from += part;
      } catch (StatusRuntimeException e) {
        assertThat(e).hasMessageFindingMatch("request is too large|too many requests");
        assertThat(part).isGreaterThan(TXN_PUTS);
        part = part * 3 / 4;
      }
    }
  }

  private void resumeWrites(Client client) {
    long revision =
        client.kv().deleteRange(Requests.delete(LARGE + 0).build()).getHeader().getRevision();
    try {
      var _ =
          client
              .kv()
              .withDeadlineAfter(Duration.ofMinutes(3))
              .compact(
                  CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
    } catch (StatusRuntimeException e) {
      assertThat(e).hasMessageContaining("has been compacted");
    }
    for (AlarmMember alarm :
        client.maintenance().alarm(AlarmRequest.getDefaultInstance()).getAlarmsList()) {
      var _ =
          client
              .maintenance()
              .alarm(
                  AlarmRequest.newBuilder()
                      .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                      .setMemberID(alarm.getMemberID())
                      .setAlarm(alarm.getAlarm())
                      .build());
    }
    await().until(() -> write(() -> client.kv().put(Requests.put(key(0), "v").build())));
  }
}
