package dev.rowan.it.hostile;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.harness.Ports;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.ManyKeys;
import dev.rowan.it.Rowan;
import dev.rowan.it.Scrape;
import dev.rowan.it.Server;
import dev.rowan.it.StreamSession.Received;
import dev.rowan.it.WatchSession;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import io.grpc.StatusRuntimeException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests servers that reach one of the JVM's memory limits. */
@Suite.Limits
final class JvmMemoryIT {
  private static final RangeRequest COUNT =
      RangeRequest.newBuilder()
          .setKey(ByteString.copyFromUtf8("/k/"))
          .setRangeEnd(ByteString.copyFromUtf8("/k0"))
          .setCountOnly(true)
          .build();

  private static final List<String> LITTLE_DIRECT_MEMORY =
      List.of("-Xmx512m", "-XX:MaxDirectMemorySize=10m");
  private static final int LARGE_VALUES = 200;

  private static String newDatabase(String backend) {
    return backend.equals("sqlite") ? Rowan.newFile() : PostgresServer.shared().newDatabase();
  }

  /** Returns a unique key. The keys of consecutive numbers are far apart. */
  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("/k/%08x".formatted(Integer.reverse(number)));
  }

  private static PutRequest.Builder put(int number) {
    return PutRequest.newBuilder().setKey(key(number));
  }

  /** Writes four times as much as fits in {@link #LITTLE_DIRECT_MEMORY}. */
  private static void putLargeValues(Client client) {
    ByteString value = ByteString.copyFrom(new byte[200_000]);
    for (int i = 0; i < LARGE_VALUES; i++) {
      var _ = client.kv().put(put(i).setValue(value).build());
    }
  }

  private static long count(Server server) {
    try (Client client = server.client()) {
      return client.kv().range(COUNT).getCount();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"sqlite", "postgres"})
  void burstOfWritesThatExceedsTheDirectMemoryLimitSucceeds(String backend) {
    try (Server server = Rowan.withJvmOptions(LITTLE_DIRECT_MEMORY, newDatabase(backend));
        Client client = server.client()) {
      putLargeValues(client);

      assertThat(count(server)).isEqualTo(LARGE_VALUES);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"sqlite", "postgres"})
  void responseThatExceedsTheDirectMemoryLimitFailsOnlyItsCall(String backend) {
    try (Server server = Rowan.withJvmOptions(LITTLE_DIRECT_MEMORY, newDatabase(backend));
        Client client = server.client()) {
      putLargeValues(client);
      RangeRequest list = COUNT.toBuilder().setCountOnly(false).build();
      TxnRequest putAndList =
          TxnRequest.newBuilder()
              .addSuccess(RequestOp.newBuilder().setRequestPut(put(LARGE_VALUES)))
              .addSuccess(RequestOp.newBuilder().setRequestRange(list))
              .build();

      assertThatThrownBy(() -> client.kv().range(list)).isInstanceOf(StatusRuntimeException.class);
      assertThatThrownBy(() -> client.kv().txn(putAndList))
          .isInstanceOf(StatusRuntimeException.class);

      var _ = client.kv().put(put(LARGE_VALUES + 1).build());
      assertThat(count(server)).isEqualTo(LARGE_VALUES + 2);
      assertThat(server.process().log())
          .contains("the direct memory limit is low", "not enough memory to send a response");
    }
  }

  @Test
  void revisionThatExceedsTheDirectMemoryLimitEndsOnlyItsWatch() {
    int metricsPort = Ports.free();
    String metrics = "--listen-metrics-urls=http://127.0.0.1:" + metricsPort;
    var all =
        WatchCreateRequest.newBuilder().setKey(COUNT.getKey()).setRangeEnd(COUNT.getRangeEnd());
    try (Server server = Rowan.withJvmOptions(LITTLE_DIRECT_MEMORY, Rowan.newFile(), metrics);
        Client client = server.client();
        Client other = server.client();
        WatchSession withValues = other.watch();
        WatchSession withoutValues = client.watch()) {
      putLargeValues(client);
      withoutValues.create(all);
      withValues.create(all.setPrevKv(true));
      assertThat(List.of(withValues, withoutValues)).allMatch(it -> it.response().getCreated());

      var delete =
          DeleteRangeRequest.newBuilder().setKey(COUNT.getKey()).setRangeEnd(COUNT.getRangeEnd());
      var _ = client.kv().deleteRange(delete.build());

      assertThat(withValues.next()).isNotInstanceOf(Received.Response.class);
      assertThat(withoutValues.response().getEventsCount()).isEqualTo(LARGE_VALUES);
      await().until(() -> Scrape.of(metricsPort).value("rowan_watchers") == 1);
      var _ = client.kv().put(put(0).build());
      assertThat(withoutValues.response().getEventsCount()).isEqualTo(1);
    }
  }

  /** The second instance reads the keys from the log, and the third loads them at startup. */
  @Test
  void leasedKeysThatFitInTheHeapOnlyOnceAreStored() {
    int keys = 85_000;
    ByteString suffix = ByteString.copyFrom(new byte[600]);
    String database = PostgresServer.shared().newDatabase();
    try (Server first = Rowan.overWithHeap(database, 128, ManyKeys.FLAG);
        Server second = Rowan.overWithHeap(database, 128);
        Client client = first.client()) {
      var lease = LeaseGrantRequest.newBuilder().setID(7).setTTL(3600).build();
      var _ = client.lease().leaseGrant(lease);

      ManyKeys.put(
          client, keys, i -> PutRequest.newBuilder().setKey(key(i).concat(suffix)).setLease(7));

      try (Server third = Rowan.overWithHeap(database, 128)) {
        assertThat(List.of(first, second, third)).allMatch(server -> count(server) == keys);
      }
    }
  }

  /** Loading the index must not need much more heap than the finished index does. */
  @Test
  void storeWhoseKeysNearlyFillTheHeapCanBeLoaded() {
    int keys = 1_300_000;
    String file = Rowan.newFile();
    try (Server server = Rowan.overWithHeap(file, 512, ManyKeys.FLAG);
        Client client = server.client()) {
      ManyKeys.put(client, keys, JvmMemoryIT::put);
    }

    try (Server server = Rowan.overWithHeap(file, 128)) {
      assertThat(count(server)).isEqualTo(keys);
    }
  }
}
