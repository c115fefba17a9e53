package dev.rowan.store.resources;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.apply.Change;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ResourceWritesTest {
  private static final String PODS = "/registry/pods/";

  private final ResourceWrites writes = new ResourceWrites();

  private void write(String key) {
    KeyValue kv = KeyValue.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    writes.committed(List.of(new Change(0, kv, 0)));
  }

  @Test
  void newNamespaceGetsItsOwnRateAfterManyShortLivedNamespaces() {
    IntStream.range(0, 20_000).forEach(i -> write(PODS + "build-" + i + "/p"));
    IntStream.range(0, 6).forEach(_ -> writes.sample());

    IntStream.range(0, 120).forEach(_ -> write(PODS + "runaway/p"));

    Map<String, List<Number>> counts = new HashMap<>();
    writes.forEach(
        (part, count) -> counts.put(part.toStringUtf8(), List.of(count.writes(), count.rate())));
    assertThat(counts)
        .isEqualTo(Map.of(PODS, List.of(20_000L, 0.0), PODS + "runaway/", List.of(120L, 2.0)));
  }
}
