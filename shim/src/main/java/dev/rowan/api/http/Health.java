package dev.rowan.api.http;

import com.google.protobuf.ByteString;
import dev.rowan.proto.etcdserverpb.AlarmMember;
import dev.rowan.proto.etcdserverpb.AlarmType;
import dev.rowan.store.model.Leadership;
import dev.rowan.store.model.StoreView;
import dev.rowan.store.request.LinearizableRead;
import dev.rowan.telemetry.metrics.HealthMetrics;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The health checks (H-2, H-3). They read from the store as a client would, but without
 * authentication, and respond once the read has succeeded or failed. Thread-safe.
 */
public final class Health {
  private static final Logger log = LoggerFactory.getLogger(Health.class);

  private static final String OK = "";

  /** The checks that /livez runs. */
  static final List<String> LIVE_CHECKS = List.of("serializable_read");

  /** The checks that /readyz runs, in the same order as in etcd. */
  static final List<String> READY_CHECKS =
      List.of("data_corruption", "serializable_read", "linearizable_read", "non_learner");

  private final Consumer<LinearizableRead> gate;
  private final Supplier<StoreView> keys;
  private final Supplier<List<AlarmMember>> alarms;
  private final Leadership leadership;
  private final HealthMetrics metrics;

  /**
   * Creates the health checks for a store.
   *
   * @param gate runs a linearizable read once the store has caught up
   * @param alarms supplies the active alarms without blocking
   */
  public Health(
      Consumer<LinearizableRead> gate,
      Supplier<StoreView> keys,
      Supplier<List<AlarmMember>> alarms,
      Leadership leadership,
      HealthMetrics metrics) {
    this.gate = gate;
    this.keys = keys;
    this.alarms = alarms;
    this.leadership = leadership;
    this.metrics = metrics;
  }

  /**
   * A single health check. Its result is an empty string on success, and otherwise the reason for
   * the failure.
   */
  private interface Check {
    CompletableFuture<String> run();
  }

  /** Returns the health pages, keyed by path. */
  Map<String, Page> pages() {
    Map<String, Page> pages = new HashMap<>();
    pages.put("/health", this::health);
    addChecks(pages, "livez", LIVE_CHECKS);
    addChecks(pages, "readyz", READY_CHECKS);
    return pages;
  }

  private Check check(String name) {
    return switch (name) {
      case "data_corruption" -> this::corruption;
      case "serializable_read" -> this::serializableRead;
      case "linearizable_read" -> this::linearizableRead;
      case "non_learner" -> this::nonLearner;
      default -> throw new IllegalArgumentException(name);
    };
  }

  private void addChecks(Map<String, Page> pages, String type, List<String> names) {
    Map<String, Check> checks = new LinkedHashMap<>();
    names.forEach(name -> checks.put(name, check(name)));
    pages.put("/" + type, (query, reply) -> run(type, checks, query, reply));
    checks.forEach((name, check) ->
        pages.put(
            "/" + type + "/" + name,
            (query, reply) -> run(type, Map.of(name, check), withoutExclusions(query), reply)));
  }

  private static Map<String, List<String>> withoutExclusions(Map<String, List<String>> query) {
    return query.containsKey("verbose") ? Map.of("verbose", List.of()) : Map.of();
  }

  private void health(Map<String, List<String>> query, Consumer<BufferedResponse> reply) {
    List<String> excluded = query.getOrDefault("exclude", List.of());
    for (AlarmMember alarm : alarms.get()) {
      AlarmType type = alarm.getAlarm();
      if (!excluded.contains(type.name())) {
        // A client can raise an alarm with any type number, including an unknown one.
        String name = type == AlarmType.UNRECOGNIZED ? "UNKNOWN" : type.name();
        reply.accept(health("ALARM " + name));
        return;
      }
    }
    boolean serializable =
        query.getOrDefault("serializable", List.of("")).getFirst().equals("true");
    if (!serializable && !leadership.progress().leaderKnown()) {
      reply.accept(health("RAFT NO LEADER"));
      return;
    }
    CompletableFuture<String> read = serializable ? serializableRead() : linearizableRead();
    var _ =
        read.thenAccept(
            failure -> reply.accept(health(failure.isEmpty() ? OK : "RANGE ERROR:" + failure)));
  }

  private BufferedResponse health(String reason) {
    metrics.responded(reason.isEmpty());
    if (!reason.isEmpty()) {
      log.atWarn().addKeyValue("reason", reason).log("not healthy");
    }
    return answer(reason);
  }

  /**
   * Builds the response for /health.
   *
   * @param reason why the member is unhealthy; empty if it is healthy
   */
  static BufferedResponse answer(String reason) {
    boolean healthy = reason.isEmpty();
    String body = "{\"health\":\"" + healthy + "\",\"reason\":\"" + reason + "\"}";
    if (healthy) {
      return BufferedResponse.of(HttpResponseStatus.OK, "text/plain; charset=utf-8", body);
    }
    return BufferedResponse.error(HttpResponseStatus.SERVICE_UNAVAILABLE, body);
  }

  private void run(
      String type,
      Map<String, Check> checks,
      Map<String, List<String>> query,
      Consumer<BufferedResponse> reply) {
    List<String> excluded = query.getOrDefault("exclude", List.of());
    Map<String, CompletableFuture<String>> running = new LinkedHashMap<>();
    checks.forEach((name, check) -> {
      if (!excluded.contains(name)) {
        running.put(name, check.run());
      }
    });
    var _ =
        CompletableFuture.allOf(running.values().toArray(CompletableFuture[]::new))
            .thenRun(() -> reply.accept(summarize(type, running, query.containsKey("verbose"))));
  }

  private BufferedResponse summarize(
      String type, Map<String, CompletableFuture<String>> checks, boolean verbose) {
    StringBuilder all = new StringBuilder();
    boolean healthy = true;
    for (Map.Entry<String, CompletableFuture<String>> check : checks.entrySet()) {
      String name = check.getKey();
      String failure = check.getValue().resultNow();
      metrics.checked(type, name, failure.isEmpty());
      healthy &= failure.isEmpty();
      all.append(
          failure.isEmpty() ? "[+]" + name + " ok\n" : "[-]" + name + " failed: " + failure + "\n");
    }
    if (healthy) {
      return BufferedResponse.plain(
          HttpResponseStatus.OK, (verbose ? all.toString() : "") + "ok\n");
    }
    log.atWarn().addKeyValue("checks", all).log("not healthy");
    return BufferedResponse.error(HttpResponseStatus.SERVICE_UNAVAILABLE, all.toString());
  }

  private CompletableFuture<String> corruption() {
    boolean corrupt =
        alarms.get().stream().anyMatch(alarm -> alarm.getAlarm() == AlarmType.CORRUPT);
    return CompletableFuture.completedFuture(corrupt ? "alarm activated: CORRUPT" : OK);
  }

  private CompletableFuture<String> nonLearner() {
    boolean learner = leadership.progress().learner();
    return CompletableFuture.completedFuture(learner ? "not supported for learner" : OK);
  }

  private CompletableFuture<String> serializableRead() {
    return CompletableFuture.completedFuture(readKey());
  }

  private CompletableFuture<String> linearizableRead() {
    CompletableFuture<String> result = new CompletableFuture<>();
    gate.accept(
        LinearizableRead.of(
            () -> result.complete(readKey()),
            rejection -> result.complete(rejection.error().text())));
    return result;
  }

  /** Looks up one key, as etcd's check does. */
  private String readKey() {
    StoreView view = keys.get();
    long _ = view.rowAt(ByteString.EMPTY, view.revision());
    return OK;
  }
}
