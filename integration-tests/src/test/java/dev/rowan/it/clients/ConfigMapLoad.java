package dev.rowan.it.clients;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * A set of writers that each increment a counter in their own ConfigMap, through a simulated load
 * balancer. Each write specifies the resource version of the previous write, so a lost or repeated
 * write causes the next one to fail. Thread-safe.
 */
final class ConfigMapLoad implements AutoCloseable {
  static final String PATH = "/api/v1/namespaces/default/configmaps";
  private static final int WRITERS = 40;

  final Queue<String> failures = new ConcurrentLinkedQueue<>();

  /** The resource versions of the acknowledged writes. */
  final NavigableSet<Long> versions = new ConcurrentSkipListSet<>();

  /**
   * The kube-apiservers that currently accept requests. Writers hold the read lock for the duration
   * of each request.
   */
  private final Map<Integer, KubernetesApi> ready = new ConcurrentHashMap<>();

  private final ReadWriteLock requests = new ReentrantReadWriteLock(true);
  private final LongAccumulator longestNanos = new LongAccumulator(Math::max, 0);
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final CountDownLatch stop = new CountDownLatch(1);
  private long sinceNanos;
  private int sinceWrites;

  /** Adds a kube-apiserver to the load balancer. */
  void add(int number, KubernetesApi apiserver) {
    ready.put(number, apiserver);
  }

  /**
   * Removes a kube-apiserver from the load balancer, after waiting for in-flight requests to
   * finish.
   */
  KubernetesApi drain(int number) {
    requests.writeLock().lock();
    try {
      return ready.remove(number);
    } finally {
      requests.writeLock().unlock();
    }
  }

  synchronized void start(int writesPerSecond) {
    sinceNanos = System.nanoTime();
    Duration period = Duration.ofSeconds(WRITERS).dividedBy(writesPerSecond);
    for (int i = 0; i < WRITERS; i++) {
      int writer = i;
      var _ = threads.submit(() -> write(writer, period));
    }
  }

  private boolean write(int writer, Duration period) throws InterruptedException {
    long due = System.nanoTime() + period.toNanos() * writer / WRITERS;
    String version = "";
    for (int count = 0; !stop.await(due - System.nanoTime(), TimeUnit.NANOSECONDS); count++) {
      long began = System.nanoTime();
      due = Math.max(due + period.toNanos(), began);
      requests.readLock().lock();
      try {
        version = write("load-" + writer, version, count);
        versions.add(Long.parseLong(version));
      } catch (IOException | RuntimeException e) {
        failures.add(Instant.now() + " " + e);
        return false;
      } finally {
        requests.readLock().unlock();
      }
      longestNanos.accumulate(System.nanoTime() - began);
    }
    return true;
  }

  private String write(String name, String version, int count)
      throws IOException, InterruptedException {
    List<KubernetesApi> all = List.copyOf(ready.values());
    String body =
        """
        {"metadata": {"name": "%s", "resourceVersion": "%s", "labels": {"load": "yes"}},
         "data": {"count": "%d"}}\
        """
            .formatted(name, version, count);
    HttpResponse<String> answer =
        all.get(count % all.size())
            .send(
                count == 0 ? "POST" : "PUT",
                count == 0 ? PATH : PATH + "/" + name,
                "application/json",
                body);
    if (answer.statusCode() / 100 != 2) {
      throw new IOException(answer.statusCode() + " " + answer.body());
    }
    return version(JsonParser.parseString(answer.body()).getAsJsonObject());
  }

  static String version(JsonObject object) {
    return object.getAsJsonObject("metadata").get("resourceVersion").getAsString();
  }

  /** Returns a summary of the writes since the last call. */
  synchronized String report() {
    long now = System.nanoTime();
    int writes = versions.size();
    String line =
        "%d writes, %d a second, longest %d ms, %d failed"
            .formatted(
                writes - sinceWrites,
                (writes - sinceWrites) * 1_000_000_000L / (now - sinceNanos),
                longestNanos.getThenReset() / 1_000_000,
                failures.size());
    sinceNanos = now;
    sinceWrites = writes;
    return line;
  }

  @Override
  public void close() {
    stop.countDown();
    threads.close();
  }
}
