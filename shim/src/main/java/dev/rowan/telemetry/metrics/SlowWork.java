package dev.rowan.telemetry.metrics;

import dev.rowan.support.Throttle;
import io.grpc.Status;
import java.math.BigDecimal;
import java.net.SocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Logs slow calls and commits, using the same messages as etcd. Each kind of message is logged at
 * most once per second, with the number of lines suppressed since the previous one. Thread-safe.
 */
final class SlowWork {
  private static final Logger log = LoggerFactory.getLogger(SlowWork.class);

  /** The minimum interval between two log lines of the same kind. */
  static final Duration MIN_LOG_INTERVAL = Duration.ofSeconds(1);

  private static final long NANOS_PER_SECOND = 1_000_000_000;

  /** The number of decimal places needed to write nanoseconds as seconds. */
  private static final int SECONDS_SCALE = 9;

  private static final int MILLIS_SCALE = 6;

  private final long callNanos;
  private final long applyNanos;
  private final RateLimitedLog calls;
  private final RateLimitedLog applies;

  /**
   * Creates a logger for work that exceeds the given thresholds.
   *
   * @param call the value of --warning-unary-request-duration
   * @param apply the value of --warning-apply-duration
   */
  SlowWork(Duration call, Duration apply, LongSupplier nanoTime) {
    callNanos = call.toNanos();
    applyNanos = apply.toNanos();
    calls = new RateLimitedLog(nanoTime);
    applies = new RateLimitedLog(nanoTime);
  }

  /** Rate-limits the log lines of one kind. */
  private static final class RateLimitedLog {
    private final Throttle throttle;
    private final AtomicLong suppressed = new AtomicLong();

    RateLimitedLog(LongSupplier nanoTime) {
      throttle = new Throttle(MIN_LOG_INTERVAL, nanoTime);
    }

    /** Starts a log line, or returns null if the previous line was logged too recently. */
    @Nullable LoggingEventBuilder next() {
      if (!throttle.tryAcquire()) {
        suppressed.incrementAndGet();
        return null;
      }
      return log.atWarn().addKeyValue("suppressed", suppressed.getAndSet(0));
    }
  }

  boolean isSlowCall(long nanos) {
    return nanos > callNanos;
  }

  boolean isSlowCommit(long nanos) {
    return nanos > applyNanos;
  }

  /**
   * Logs a slow call, without its keys and values.
   *
   * @param method the method's path, such as /etcdserverpb.KV/Put
   * @param remote the client's address, if known
   * @param requestBytes the size of the request, or -1 if unknown
   */
  void logSlowCall(
      String method,
      Status.Code code,
      long nanos,
      @Nullable SocketAddress remote,
      long requestBytes,
      long responseBytes) {
    LoggingEventBuilder line = calls.next();
    if (line != null) {
      line.addKeyValue("start time", Instant.now().minusNanos(nanos))
          .addKeyValue("time spent", formatDuration(nanos))
          .addKeyValue("remote", remote == null ? "" : remote.toString().replaceFirst("^/", ""))
          .addKeyValue("response type", method)
          .addKeyValue("code", MethodCalls.name(code))
          .addKeyValue("request size", requestBytes)
          .addKeyValue("response size", responseBytes)
          .log("request stats");
    }
  }

  /** Logs the commit of a batch if it was slow. */
  void committed(long nanos, int requests, int rows) {
    if (isSlowCommit(nanos)) {
      LoggingEventBuilder line = applies.next();
      if (line != null) {
        logSlowApply(
            line.addKeyValue("requests", requests).addKeyValue("rows", rows), nanos, "batch ");
      }
    }
  }

  /** Logs a slow commit to a quorum member's database file. */
  void written(long nanos) {
    if (isSlowCommit(nanos)) {
      LoggingEventBuilder line = applies.next();
      if (line != null) {
        logSlowApply(line, nanos, "member's file ");
      }
    }
  }

  private void logSlowApply(LoggingEventBuilder line, long nanos, String prefix) {
    line.addKeyValue("took", formatDuration(nanos))
        .addKeyValue("expected-duration", formatDuration(applyNanos))
        .addKeyValue("prefix", prefix)
        .log("apply request took too long");
  }

  /** Formats a duration the way Go does. The duration must be less than a minute. */
  private static String formatDuration(long nanos) {
    boolean seconds = nanos >= NANOS_PER_SECOND;
    return BigDecimal.valueOf(nanos, seconds ? SECONDS_SCALE : MILLIS_SCALE)
            .stripTrailingZeros()
            .toPlainString()
        + (seconds ? "s" : "ms");
  }
}
