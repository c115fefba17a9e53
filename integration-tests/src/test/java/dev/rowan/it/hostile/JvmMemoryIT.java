package dev.rowan.it.hostile;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.ManyKeys;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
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

  private static long count(Server server) {
    try (Client client = server.client()) {
      return client.kv().range(COUNT).getCount();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"sqlite", "postgres"})
  void burstOfWritesThatExceedsTheDirectMemoryLimitSucceeds(String backend) {
    List<String> jvm = List.of("-Xmx512m", "-XX:MaxDirectMemorySize=10m");
    ByteString value = ByteString.copyFrom(new byte[200_000]);
    try (Server server = Rowan.withJvmOptions(jvm, newDatabase(backend));
        Client client = server.client()) {
      for (int i = 0; i < 200; i++) {
        var _ = client.kv().put(put(i).setValue(value).build());
      }

      assertThat(count(server)).isEqualTo(200);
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
