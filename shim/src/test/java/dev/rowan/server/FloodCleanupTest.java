package dev.rowan.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.features.history.kubernetes.Frames;
import dev.rowan.harness.Seed;
import dev.rowan.harness.Suite;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.store.StoreInternals;
import dev.rowan.store.commit.SmallStore;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Some updates are still allowed under a key prefix that is over its quota. Tests that these
 * updates never use up the space reserved for other prefixes.
 */
@Suite.Clients
final class FloodCleanupTest {
  private static final int QUOTA_BYTES = 1 << 20;
  private static final String OWNER = "/registry/example.com/reports/team-a/";
  private static final String NO_LIMIT = "/unused/=1MiB";
  private static final String FILLED = OWNER + " has filled the store";
  private static final String NO_ROOM = FILLED + " up to its reserve, and has no room";
  private static final String DELETED = "\"deletionTimestamp\":\"2030-01-01T00:00:00Z\",";
  private static final String FINALIZER = "\"finalizers\":[\"a\"],";
  private static final String TERMINATING = DELETED + FINALIZER;

  @TempDir Path directory;

  private LocalServer server;
  private boolean compresses;
  private KVGrpc.KVBlockingStub kv;

  private void start(long quotaBytes, String limits) throws Exception {
    server =
        LocalServer.single(
            List.of(
                "--data-dir=" + directory,
                "--unsafe-no-fsync",
                "--quota-policy=fair",
                "--quota-limits=" + limits,
                "--quota-backend-bytes=" + quotaBytes),
            SmallStore.host());
    kv = KVGrpc.newBlockingStub(server.channel());
  }

  @AfterEach
  void stop() {
    server.close();
  }

  @Test
  void objectsStuckOnFinalizersCannotExhaustReservedSpace() throws Exception {
    start(QUOTA_BYTES, NO_LIMIT);
    List<String> keys = flood(object(FINALIZER, 20), FILLED);
    List<String> terminating = new ArrayList<>();

    assertThatThrownBy(() ->
            keys.forEach(key -> {
              put(key, object(TERMINATING, 20));
              terminating.add(key);
            }))
        .hasMessageContainingAll(NO_ROOM, "it holds 100% of the store");

    assertThat(StoreInternals.quotaRefusals(server.store())).isEqualTo(2);
    assertOthersCanWrite();
    put(terminating.getFirst(), object(TERMINATING, 0));
    terminating.forEach(key -> kv.deleteRange(SmallStore.deletion(key)));
    for (String key : keys.subList(terminating.size(), keys.size())) {
      put(key, object(TERMINATING, 20));
      var _ = kv.deleteRange(SmallStore.deletion(key));
    }
    assertOthersCanWrite();
  }

  @Test
  void growingEncryptedObjectsCannotExhaustReservedSpace() throws Exception {
    start(QUOTA_BYTES, NO_LIMIT);
    List<String> keys = flood(encrypted(250), FILLED);

    assertThatThrownBy(() -> keys.forEach(key -> put(key, encrypted(500))))
        .hasMessageContaining(NO_ROOM);

    assertOthersCanWrite();
  }

  @Test
  void encryptedObjectsOverPrefixLimitCannotExhaustReservedSpace() throws Exception {
    start(QUOTA_BYTES, "/registry/example.com/=" + QUOTA_BYTES * 3 / 4);
    List<String> keys = flood(encrypted(250), "would exceed the limit");

    assertThatThrownBy(() -> keys.forEach(key -> put(key, encrypted(500))))
        .hasMessageContaining(NO_ROOM);

    assertOthersCanWrite();
  }

  /** kube-apiserver sets a pod's deletion timestamp before it deletes the pod. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void objectsWithoutFinalizersCanBeDeletedWithLittleRoomLeft(boolean compressed) throws Exception {
    compresses = compressed;
    start(QUOTA_BYTES, NO_LIMIT);
    List<String> keys = flood(object("", 5_000), FILLED);
    long usedBytes = server.store().bytesInUse();
    server.close();
    start((long) (usedBytes / 0.94), NO_LIMIT);

    for (String key : keys) {
      put(key, object(DELETED + "\"deletionGracePeriodSeconds\":30,", 5_000));
      put(key, object(DELETED + "\"deletionGracePeriodSeconds\":10,", 5_000));
      assertThat(kv.deleteRange(SmallStore.deletion(key)).getDeleted()).isEqualTo(1);
    }
  }

  /**
   * Creates objects until the quota rejects further writes to their prefix, and returns the keys in
   * random order.
   */
  private List<String> flood(String value, String refusal) {
    List<String> keys = new ArrayList<>();
    try {
      while (true) {
        put(OWNER + keys.size(), value);
        keys.add(OWNER + keys.size());
      }
    } catch (StatusRuntimeException e) {
      assertThat(e).hasMessageContaining(refusal);
    }
    Collections.shuffle(keys, new Random(Seed.get()));
    return keys;
  }

  private void assertOthersCanWrite() {
    IntStream.range(0, 10).forEach(i -> put("/registry/configmaps/shop/" + i, object("", 1_000)));
  }

  private static String object(String metadata, int padding) {
    String text =
        new Random(0)
            .ints(padding, 'a', 'z')
            .mapToObj(Character::toString)
            .collect(Collectors.joining());
    return "{\"apiVersion\":\"v1\",\"kind\":\"Report\",\"metadata\":{%s\"name\":\"r\"},\"spec\":\"%s\"}"
        .formatted(metadata, text);
  }

  private static String encrypted(int bytes) {
    return "k8s:enc:aesgcm:v1:key:" + "?".repeat(bytes);
  }

  private void put(String key, String value) {
    var put = SmallStore.request(key, value);
    var _ = kv.put((compresses ? put.setValue(Frames.deflated(put.getValue())) : put).build());
  }
}
