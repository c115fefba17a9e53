package dev.rowan.it.hostile;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.ManyKeys;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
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

  /** Returns a put of a unique key. The keys of consecutive numbers are far apart. */
  private static PutRequest.Builder put(int number) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8("/k/%08x".formatted(Integer.reverse(number))));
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

      assertThat(client.kv().range(COUNT).getCount()).isEqualTo(200);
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

    try (Server server = Rowan.overWithHeap(file, 128);
        Client client = server.client()) {
      assertThat(client.kv().range(COUNT).getCount()).isEqualTo(keys);
    }
  }
}
