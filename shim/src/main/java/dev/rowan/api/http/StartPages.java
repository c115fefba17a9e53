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
 * The pages of a process that is still starting. It is alive but not ready, and the pages say what
 * it waits for. Safe for any thread.
 */
public final class StartPages {
  private final HealthMetrics health;
  private final Page metrics;
  private volatile Stage stage = Stage.LOADING;

  /** What the start waits for. */
  public enum Stage {
    DATABASE("waiting for the database"),
    MEMBERS("waiting for the other members"),
    RESTORING("restoring the store from its archive"),
    COPYING("copying the store that it follows"),
    LOADING("loading the store");

    private final String text;

    Stage(String text) {
      this.text = text;
    }
  }

  /**
   * Creates the pages of one start.
   *
   * @param threads scrape the metrics
   */
  public StartPages(HealthMetrics health, PrometheusRegistry registry, Executor threads) {
    this.health = health;
    this.metrics = new MetricsPage(registry, threads);
  }

  /** The start has reached its next stage. */
  public void reached(Stage next) {
    stage = next;
  }

  /** The pages by path: the health checks and the metrics. */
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

  /** Answers every other request with an error after which clients retry. */
  void notYet(Map<String, List<String>> query, Consumer<Answer> reply) {
    reply.accept(Gateway.error(Status.UNAVAILABLE.withDescription(stage.text)));
  }

  /** With {@code serializable=true}, only this process must be healthy, as in etcd. */
  private void health(Map<String, List<String>> query, Consumer<Answer> reply) {
    boolean alone = query.getOrDefault("serializable", List.of("")).getFirst().equals("true");
    health.answered(alone);
    reply.accept(Health.answer(alone ? "" : stage.text));
  }

  /** Lists no checks, because none runs. */
  private static void alive(Map<String, List<String>> query, Consumer<Answer> reply) {
    reply.accept(Answer.plain(HttpResponseStatus.OK, "ok\n"));
  }

  /**
   * Reports all checks as failed, even those that the request excludes. None runs, so none is
   * counted. Otherwise the metrics would show a CORRUPT alarm that nobody raised.
   */
  private void notReady(List<String> checks, Consumer<Answer> reply) {
    String reason = stage.text;
    reply.accept(
        Answer.error(
            HttpResponseStatus.SERVICE_UNAVAILABLE,
            checks.stream()
                .map(name -> "[-]" + name + " failed: " + reason + "\n")
                .collect(Collectors.joining())));
  }
}
