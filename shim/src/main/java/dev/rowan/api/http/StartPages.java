package dev.rowan.api.http;

import dev.rowan.telemetry.metrics.HealthMetrics;
import io.grpc.Status;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * The pages served during startup. They report that the process is alive but not ready, and show
 * what startup is waiting for. Thread-safe.
 */
public final class StartPages {
  private final HealthMetrics health;
  private final Page metrics;
  private volatile Stage stage = Stage.LOADING;

  /** The stages of startup. */
  public enum Stage {
    DATABASE("waiting for the database"),
    MEMBERS("waiting for the other members"),
    ARCHIVE("waiting for the archive, which may contain the store"),
    RESTORING("restoring the store from its archive"),
    COPYING("copying the store from its source"),
    LOADING("loading the store");

    private final String text;

    Stage(String text) {
      this.text = text;
    }
  }

  /**
   * Creates the pages to serve during startup.
   *
   * @param threads the executor for metrics scrapes
   */
  public StartPages(HealthMetrics health, PrometheusRegistry registry, Executor threads) {
    this.health = health;
    this.metrics = new MetricsPage(registry, threads);
  }

  /** Records that startup has reached a new stage. */
  public void reached(Stage next) {
    stage = next;
  }

  /** Returns the health check and metrics pages, keyed by path. */
  Map<String, Page> all() {
    Map<String, Page> pages = new HashMap<>();
    pages.put("/metrics", metrics);
    pages.put("/health", this::health);
    pages.put("/livez", StartPages::alive);
    Health.LIVE_CHECKS.forEach(name -> pages.put("/livez/" + name, StartPages::alive));
    pages.put("/readyz", (query, reply) -> notReady(Health.READY_CHECKS, reply));
    Health.READY_CHECKS.forEach(
        name -> pages.put("/readyz/" + name, (query, reply) -> notReady(List.of(name), reply)));
    return pages;
  }

  /**
   * Responds with a retryable error. Used for all paths other than the health checks and metrics.
   */
  void unavailable(Map<String, List<String>> query, Consumer<BufferedResponse> reply) {
    reply.accept(Gateway.error(Status.UNAVAILABLE.withDescription(stage.text)));
  }

  /**
   * Serves /health. As in etcd, {@code serializable=true} only requires this process itself to be
   * healthy.
   */
  private void health(Map<String, List<String>> query, Consumer<BufferedResponse> reply) {
    boolean serializable =
        query.getOrDefault("serializable", List.of("")).getFirst().equals("true");
    health.responded(serializable);
    reply.accept(Health.answer(serializable ? "" : stage.text));
  }

  /** Reports that the process is alive. No checks are listed, because none are run. */
  private static void alive(Map<String, List<String>> query, Consumer<BufferedResponse> reply) {
    reply.accept(BufferedResponse.plain(HttpResponseStatus.OK, "ok\n"));
  }

  /**
   * Reports all readiness checks as failed, even those that the request excludes. The failures
   * aren't recorded in the metrics, because a failed corruption check would falsely suggest a
   * CORRUPT alarm.
   */
  private void notReady(List<String> checks, Consumer<BufferedResponse> reply) {
    String reason = stage.text;
    reply.accept(
        BufferedResponse.error(
            HttpResponseStatus.SERVICE_UNAVAILABLE,
            checks.stream()
                .map(name -> "[-]" + name + " failed: " + reason + "\n")
                .collect(Collectors.joining())));
  }
}
