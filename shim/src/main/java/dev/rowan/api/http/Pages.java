package dev.rowan.api.http;

import com.google.gson.JsonObject;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * The HTTP pages of an instance, keyed by path (H-1 to H-4). The gateway's paths are not included.
 * Thread-safe.
 */
public final class Pages {
  private final Map<String, Page> commonPages = new HashMap<>();
  private final Map<String, Page> clients = new HashMap<>();

  /**
   * The versions of etcd with which Rowan is compatible.
   *
   * @param server such as 3.7.3
   * @param cluster such as 3.7.0
   * @param storage such as 3.7.0
   */
  public record Versions(String server, String cluster, String storage) {}

  /**
   * Creates the pages of an instance.
   *
   * @param threads the executor for metrics scrapes, which may query the database
   * @param versions supplies the versions for each request
   * @param raftStatus supplies the value of raft.status in /debug/vars
   */
  public Pages(
      Health health,
      PrometheusRegistry metrics,
      Executor threads,
      Supplier<Versions> versions,
      Supplier<JsonObject> raftStatus) {
    commonPages.putAll(health.pages());
    commonPages.put("/metrics", new MetricsPage(metrics, threads));
    clients.put("/version", (query, reply) -> reply.accept(version(versions.get())));
    clients.put("/debug/vars", (query, reply) -> reply.accept(vars(raftStatus.get())));
  }

  Map<String, Page> forMetrics() {
    return Map.copyOf(commonPages);
  }

  Map<String, Page> forClients() {
    Map<String, Page> all = new HashMap<>(commonPages);
    all.putAll(clients);
    return all;
  }

  private static BufferedResponse version(Versions versions) {
    var json = new JsonObject();
    json.addProperty("etcdserver", versions.server());
    json.addProperty("etcdcluster", versions.cluster());
    json.addProperty("storage", versions.storage());
    return BufferedResponse.of(HttpResponseStatus.OK, "application/json", json.toString());
  }

  /**
   * Builds the response for /debug/vars. Like etcd, it omits the command line, which may contain
   * the database password.
   */
  private static BufferedResponse vars(JsonObject raftStatus) {
    Runtime runtime = Runtime.getRuntime();
    long used = runtime.totalMemory() - runtime.freeMemory();
    var memory = new JsonObject();
    memory.addProperty("HeapAlloc", used);
    memory.addProperty("HeapSys", runtime.totalMemory());
    memory.addProperty("HeapInuse", used);
    memory.addProperty("HeapIdle", runtime.freeMemory());
    var json = new JsonObject();
    json.add("memstats", memory);
    json.add("raft.status", raftStatus);
    return BufferedResponse.of(
        HttpResponseStatus.OK, "application/json; charset=utf-8", json + "\n");
  }
}
