package dev.rowan.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.rowanpb.Resource;
import dev.rowan.store.commit.SmallStore;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/**
 * One seeded scenario for a complete server with a small quota. A cluster writes normally, a flood
 * of writes fills the store, and the server restarts. The flood's objects are then deleted the way
 * Kubernetes deletes objects with finalizers. The invariants are:
 *
 * <ol>
 *   <li>The store never exceeds its quota.
 *   <li>None of the cluster's normal writes is refused, not even those to the largest key prefix.
 *   <li>The flood is refused only when the store is near its quota, and the error mentions the
 *       flooded prefix, even after a restart.
 *   <li>Every step of the cleanup succeeds, after which the flooded prefix accepts writes again.
 *   <li>The reported sizes match the actual keys and values.
 * </ol>
 */
final class SimulatedFloods implements AutoCloseable {
  private static final int QUOTA_BYTES = 6 << 20;
  private static final String REPORTS = "/registry/example.com/reports/";
  private static final String SECRETS = "/registry/secrets/production/";

  /**
   * The kinds of runaway client. Each kind specifies the key or prefix that the quota errors must
   * mention.
   */
  enum Flood {
    NEW_OBJECTS(REPORTS + "team-a/ "),
    ONE_OBJECT(REPORTS + "team-a/r0 "),
    SOME_OBJECTS(REPORTS + "team-a/ "),
    MANY_NAMESPACES(REPORTS + " "),
    ONE_LEASE("/registry/leases/kube-system/runaway "),
    NEW_LEASES("/registry/leases/kube-system/ "),
    ENCRYPTED("/registry/secrets/team-a/ "),
    MANY_RESOURCES("keys outside of the larger resources ");

    final String expectedOwner;

    Flood(String expectedOwner) {
      this.expectedOwner = expectedOwner;
    }

    String key(int number) {
      return switch (this) {
        case NEW_OBJECTS -> REPORTS + "team-a/r" + number;
        case ONE_OBJECT -> REPORTS + "team-a/r0";
        case SOME_OBJECTS -> REPORTS + "team-a/r" + number % 12;
        case MANY_NAMESPACES -> REPORTS + "team-" + number + "/r";
        case ONE_LEASE -> "/registry/leases/kube-system/runaway";
        case NEW_LEASES -> "/registry/leases/kube-system/runaway-" + number;
        case ENCRYPTED -> "/registry/secrets/team-a/r" + number;
        case MANY_RESOURCES -> "/" + number + "/r";
      };
    }
  }

  private final Random random;
  private final Flood flood;
  private final List<String> flags;
  private final Map<String, String> live = new HashMap<>();
  private final Set<String> flooded = new LinkedHashSet<>();
  private final int floodBytes;

  /** How far the server's clock is ahead of real time. */
  private final AtomicLong nanos = new AtomicLong();

  private LocalServer server;
  private int floodWrites;

  SimulatedFloods(long seed, Path directory, String policy) throws Exception {
    random = new Random(seed);
    flood = Flood.values()[Math.floorMod(seed, Flood.values().length)];
    floodBytes = 6_000 + random.nextInt(12_000);
    flags =
        List.of(
            "--data-dir=" + directory,
            "--unsafe-no-fsync",
            "--quota-backend-bytes=" + QUOTA_BYTES,
            "--quota-policy=" + policy);
    server = start();
  }

  private LocalServer start() throws Exception {
    return LocalServer.single(
        flags, SmallStore.host().withClock(() -> System.nanoTime() + nanos.get()));
  }

  void run() throws Exception {
    double settled = random.nextDouble(0.65);
    for (int i = 0; server.store().bytesInUse() < settled * QUOTA_BYTES; i++) {
      put(SECRETS + i, object(20_000, false));
    }
    writeAsCluster();
    floodUntilRefused();
    for (int round = 0; round < 3; round++) {
      if (random.nextBoolean()) {
        server.close();
        server = start();
      }
      if (random.nextInt(3) == 0) {
        compact();
      }
      floodUntilRefused();
      writeAsCluster();
    }
    checkSizes();
    cleanUp();
    awaitRecovery();
    checkSizes();
  }

  private void floodUntilRefused() {
    while (true) {
      String key = flood.key(floodWrites++);
      try {
        put(key, object(floodBytes, false));
        flooded.add(key);
      } catch (StatusRuntimeException e) {
        assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        assertThat(e.getStatus().getDescription())
            .startsWith("etcdserver: mvcc: database space exceeded: " + flood.expectedOwner);
        assertThat(server.store().alarms()).isEmpty();
        assertThat((double) server.store().bytesInUse() / QUOTA_BYTES).isBetween(0.78, 0.9);
        return;
      }
      if (random.nextInt(20) == 0) {
        writeAsCluster();
      }
    }
  }

  private void writeAsCluster() {
    put("/registry/leases/kube-node-lease/node-" + random.nextInt(20), object(300, false));
    put("/registry/leases/kube-system/kube-scheduler", object(300, false));
    put("/registry/pods/default/web-" + random.nextInt(50), object(random.nextInt(1_000), false));
    put(SECRETS + "certificate", object(500 + random.nextInt(500), false));
    if (flood != Flood.MANY_NAMESPACES) {
      put(REPORTS + "team-b/report", object(300, false));
    }
  }

  /** Sets each object's deletion timestamp, removes one of its finalizers, and deletes it. */
  private void cleanUp() {
    for (String key : flooded) {
      put(key, object(floodBytes, true));
      if (random.nextInt(20) == 0) {
        writeAsCluster();
      }
    }
    for (String key : flooded) {
      put(key, object(floodBytes - 20, true));
      var _ = kv().deleteRange(SmallStore.deletion(key));
      live.remove(key);
    }
  }

  /**
   * Waits until the flooded prefix accepts writes again. No client compacts, so a store that is
   * still near its quota must compact itself after five minutes.
   */
  private void awaitRecovery() {
    await()
        .atMost(Duration.ofMinutes(1))
        .ignoreException(StatusRuntimeException.class)
        .until(() -> {
          nanos.addAndGet(Duration.ofMinutes(1).toNanos());
          put(flood.key(floodWrites), object(floodBytes, false));
          return true;
        });
  }

  private void checkSizes() {
    List<Resource> resources =
        server.store().resources(ByteString.EMPTY, _ -> true).getResourcesList();
    assertThat(resources.stream().mapToLong(Resource::getKeys).sum()).isEqualTo(live.size());
    for (Resource resource : resources) {
      String prefix = resource.getPrefix().toStringUtf8();
      assertThat(resource.getBytes())
          .as(prefix)
          .isEqualTo(
              live.entrySet().stream()
                  .filter(each -> each.getKey().startsWith(prefix))
                  .mapToLong(each -> each.getKey().length() + (long) each.getValue().length())
                  .sum());
    }
  }

  private String object(int padding, boolean terminating) {
    String json =
        "{\"apiVersion\":\"example.com/v1\",\"kind\":\"Report\",\"metadata\":{%s\"name\":\"r\"},\"spec\":\"%s\"}"
            .formatted(
                terminating ? "\"deletionTimestamp\":\"2030-01-01T00:00:00Z\"," : "",
                "x".repeat(padding));
    return flood == Flood.ENCRYPTED ? "k8s:enc:aesgcm:v1:key:" + "?".repeat(json.length()) : json;
  }

  private void put(String key, String value) {
    var _ =
        kv().txn(
                TxnRequest.newBuilder()
                    .addSuccess(SmallStore.op(SmallStore.request(key, value)))
                    .build());
    live.put(key, value);
    assertThat(server.store().bytesInUse()).isLessThanOrEqualTo(QUOTA_BYTES);
  }

  private void compact() {
    put("/registry/pods/default/web-0", object(100, false));
    long revision = server.store().view().revision();
    var _ =
        kv().compact(
                CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
  }

  private KVGrpc.KVBlockingStub kv() {
    return KVGrpc.newBlockingStub(server.channel());
  }

  @Override
  public String toString() {
    return "%s of %s bytes, after %s writes".formatted(flood, floodBytes, floodWrites);
  }

  @Override
  public void close() {
    server.close();
  }
}
