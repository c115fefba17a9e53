package dev.rowan.it.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rowan.harness.ReplicatedDatabase;
import dev.rowan.harness.Seed;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.GoProgram;
import dev.rowan.it.Members;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests a kube-apiserver that writes through two Rowan instances while the database fails over to a
 * lagging standby. In every third failover, one instance is also killed. The test prints the number
 * of lost writes and the longest pause.
 *
 * <p>{@code -Drowan.failovers} sets the number of failovers on PostgreSQL.
 */
@Suite.Clients
@Timeout(value = 40, unit = TimeUnit.MINUTES)
final class KubernetesFailoverIT {
  private static final int FAILOVERS = Integer.getInteger("rowan.failovers", 3);
  private static final int WRITERS = 40;
  private static final int WRITES_PER_SECOND = 200;
  private static final String PATH = ConfigMapLoad.PATH;
  private static final String PREFIX = "/registry/configmaps/default/";
  private static final Pattern WATCH_CACHE_INITIALIZATIONS =
      Pattern.compile(
          "apiserver_watch_cache_initializations_total\\{[^}]*resource=\"configmaps\"[^}]*} (\\d+)");

  private final Random random = new Random(Seed.get());
  private final AtomicLong acknowledged = new AtomicLong();
  private final AtomicLong lost = new AtomicLong();
  private final AtomicLong lastWriteNanos = new AtomicLong(System.nanoTime());
  private final LongAccumulator longestPauseNanos = new LongAccumulator(Math::max, 0);

  /** Used to pause the writers, which hold the read lock for the duration of each request. */
  private final ReadWriteLock writing = new ReentrantReadWriteLock(true);

  private final CountDownLatch stop = new CountDownLatch(1);

  /** The writers that have completed a write since this set was last cleared. */
  private final Set<Integer> succeeded = ConcurrentHashMap.newKeySet();

  @Test
  void clusterStaysConsistentAcrossPostgresFailovers() throws Exception {
    try (ReplicatedDatabase database = ReplicatedDatabase.postgres()) {
      run(database, IntStream.range(0, FAILOVERS).mapToObj(i -> i % 3 == 2).toList());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void clusterStaysConsistentAcrossMariaDbFailover(boolean kills) throws Exception {
    try (ReplicatedDatabase database = ReplicatedDatabase.mariaDb()) {
      run(database, List.of(kills));
    }
  }

  /**
   * Runs a series of failovers under load.
   *
   * @param kills for each failover, whether an instance is also killed
   */
  private void run(ReplicatedDatabase database, List<Boolean> kills) throws Exception {
    try (Server a = Rowan.over(database.endpoint());
        Server b = Rowan.over(database.endpoint());
        KubeApiserver apiserver =
            KubeApiserver.start(
                GoProgram.KUBE_APISERVER,
                a,
                "--etcd-servers=" + Members.url(b.port()),
                "--etcd-compaction-interval=10s");
        KubernetesApi api = KubernetesApi.connect(apiserver);
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      try {
        IntStream.range(0, WRITERS).forEach(writer -> threads.execute(() -> write(api, writer)));
        for (int i = 0; i < kills.size(); i++) {
          if (i > 0) {
            database.rejoinFailedPrimary();
          }
          failOver(database, api, kills.get(i) ? random.nextBoolean() ? a : b : null);
          assertListsEqualStore(api, List.of(a, b));
        }
      } finally {
        stop.countDown();
      }
    }
  }

  private void failOver(ReplicatedDatabase database, KubernetesApi api, @Nullable Server victim)
      throws Exception {
    long lists = lists(api);
    long began = System.nanoTime();
    long writes = acknowledged.get();
    awaitWrites(10 * WRITES_PER_SECOND);
    long rate = (acknowledged.get() - writes) * 1_000_000_000L / (System.nanoTime() - began);
    database.stopReplication();
    int lag = random.nextInt(20, 3 * WRITES_PER_SECOND);
    awaitWrites(lag);
    longestPauseNanos.reset();

    long failed = System.nanoTime();
    database.primary().kill();
    if (victim != null) {
      victim.process().kill();
    }
    database.standby().startAgain();
    database.promote();
    long outageMillis = (System.nanoTime() - failed) / 1_000_000;
    succeeded.clear();
    if (victim != null) {
      victim.process().startAgain();
    }
    await().until(() -> succeeded.size() == WRITERS);
    assertListsEqualStore(api, List.of());

    long lostWrites = lost.getAndSet(0);
    long relists = lists(api) - lists;
    System.out.printf(
        "failover: killed=%s writesPerSecond=%d standbyLacked=%d lost=%d relists=%d databaseDownMillis=%d longestPauseMillis=%d%n",
        victim != null,
        rate,
        lag,
        lostWrites,
        relists,
        outageMillis,
        longestPauseNanos.get() / 1_000_000);
    if (victim == null) {
      assertThat(lostWrites).isZero();
      assertThat(relists).isZero();
    } else {
      awaitRemovalOfKilledInstance(database);
    }
  }

  /**
   * Waits until the killed instance is unregistered. Otherwise the next failover would have to
   * assume that writes from that instance were lost.
   */
  private static void awaitRemovalOfKilledInstance(ReplicatedDatabase database) {
    await().until(() -> database.registeredInstances(database.standby()) == 2);
  }

  private void awaitWrites(long count) {
    long target = acknowledged.get() + count;
    await().until(() -> acknowledged.get() >= target);
  }

  /** Returns how often kube-apiserver has listed the ConfigMaps to fill its watch cache. */
  static long lists(KubernetesApi api) throws Exception {
    Matcher count = WATCH_CACHE_INITIALIZATIONS.matcher(api.get("/metrics").body());
    assertThat(count.find()).isTrue();
    return Long.parseLong(count.group(1));
  }

  /**
   * Pauses the writers, and compares the watch cache with a consistent list and with the contents
   * of each instance.
   */
  private void assertListsEqualStore(KubernetesApi api, List<Server> instances) {
    writing.writeLock().lock();
    try {
      await()
          .untilAsserted(() -> {
            Map<String, Long> cached = list(api, "?resourceVersion=0");
            assertThat(cached).hasSize(WRITERS).isEqualTo(list(api, ""));
            instances.forEach(instance -> assertThat(stored(instance)).isEqualTo(cached));
          });
    } finally {
      lastWriteNanos.set(System.nanoTime());
      writing.writeLock().unlock();
    }
  }

  private static Map<String, Long> list(KubernetesApi api, String query) throws Exception {
    HttpResponse<String> answer = api.get(PATH + query);
    assertThat(answer.statusCode()).isEqualTo(200);
    Map<String, Long> versions = new HashMap<>();
    for (JsonElement item : parse(answer).getAsJsonArray("items")) {
      String name = item.getAsJsonObject().getAsJsonObject("metadata").get("name").getAsString();
      versions.put(name, Long.parseLong(ConfigMapLoad.version(item.getAsJsonObject())));
    }
    return versions;
  }

  private static Map<String, Long> stored(Server instance) {
    try (Client client = instance.client()) {
      var request = Requests.get(PREFIX).setRangeEnd(Requests.bytes(PREFIX + "~")).build();
      return client.kv().range(request).getKvsList().stream()
          .collect(
              Collectors.toMap(
                  row -> row.getKey().toStringUtf8().substring(PREFIX.length()),
                  KeyValue::getModRevision));
    }
  }

  private static JsonObject parse(HttpResponse<String> answer) {
    return JsonParser.parseString(answer.body()).getAsJsonObject();
  }

  /**
   * Repeatedly increments a counter in a ConfigMap, using the resource version of the previous
   * write. After a failure, it reads the ConfigMap again. If the counter is below its last
   * acknowledged value, writes were lost.
   */
  private void write(KubernetesApi api, int writer) {
    long periodNanos = Duration.ofSeconds(WRITERS).toNanos() / WRITES_PER_SECOND;
    long due = System.nanoTime() + periodNanos * writer / WRITERS;
    var counter = new Counter(api, writer);
    try {
      while (!stop.await(due - System.nanoTime(), TimeUnit.NANOSECONDS)) {
        due = Math.max(due + periodNanos, System.nanoTime());
        writing.readLock().lock();
        try {
          counter.step();
        } finally {
          writing.readLock().unlock();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private final class Counter {
    private final KubernetesApi api;
    private final int writer;
    private long count;

    /**
     * The latest resource version. It is empty before the first write, and null after a failure.
     */
    private @Nullable String version = "";

    Counter(KubernetesApi api, int writer) {
      this.api = api;
      this.writer = writer;
    }

    void step() throws InterruptedException {
      try {
        if (version == null) {
          read();
        } else {
          increment();
        }
      } catch (IOException e) {
        version = null;
      }
    }

    private void read() throws IOException, InterruptedException {
      HttpResponse<String> answer = api.get(PATH + "/load-" + writer);
      if (answer.statusCode() == 200) {
        long stored = parse(answer).getAsJsonObject("data").get("count").getAsLong();
        lost.addAndGet(Math.max(0, count - stored));
        count = stored;
        version = ConfigMapLoad.version(parse(answer));
      } else if (answer.statusCode() == 404 && count == 0) {
        version = "";
      }
    }

    private void increment() throws IOException, InterruptedException {
      String body =
          "{\"metadata\": {\"name\": \"load-%d\", \"resourceVersion\": \"%s\"}, \"data\": {\"count\": \"%d\"}}"
              .formatted(writer, version, count + 1);
      HttpResponse<String> answer =
          count == 0
              ? api.send("POST", PATH, "application/json", body)
              : api.send("PUT", PATH + "/load-" + writer, "application/json", body);
      version = answer.statusCode() / 100 == 2 ? ConfigMapLoad.version(parse(answer)) : null;
      if (version != null) {
        count++;
        acknowledged.incrementAndGet();
        succeeded.add(writer);
        long now = System.nanoTime();
        longestPauseNanos.accumulate(now - lastWriteNanos.getAndSet(now));
      }
    }
  }
}
