package dev.rowan.store.history;

import java.time.Duration;
import java.time.Instant;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The system clock, trusted only after it has run for some time without a step. After a boot or a
 * resume, the clock may be years ahead until NTP corrects it. Used by one thread at a time.
 */
final class SteadyClock {
  private static final Logger log = LoggerFactory.getLogger(SteadyClock.class);

  /** Time without a step after which the clock counts as right. */
  static final Duration STEADY_AFTER = Duration.ofMinutes(10);

  /** A larger change is a step, not one of NTP's small corrections. */
  private static final Duration STEP = Duration.ofMinutes(1);

  private final LongSupplier millis;
  private final LongSupplier nanoTime;
  private long lastMillis;
  private long lastNanos;
  private long steadySinceNanos;

  /**
   * @param millis since 1970
   * @param nanoTime never goes back
   */
  SteadyClock(LongSupplier millis, LongSupplier nanoTime) {
    this.millis = millis;
    this.nanoTime = nanoTime;
    this.lastMillis = millis.getAsLong();
    this.lastNanos = nanoTime.getAsLong();
    this.steadySinceNanos = lastNanos;
  }

  /** Returns the time; null if it may be wrong. Call it often, so that it notices each step. */
  @Nullable Instant now() {
    long nowMillis = millis.getAsLong();
    long nowNanos = nanoTime.getAsLong();
    Duration step = Duration.ofMillis(nowMillis - lastMillis).minusNanos(nowNanos - lastNanos);
    lastMillis = nowMillis;
    lastNanos = nowNanos;
    if (step.abs().compareTo(STEP) > 0) {
      steadySinceNanos = nowNanos;
      log.atWarn()
          .addKeyValue("seconds", step.toSeconds())
          .log("the system's clock was set; for ten minutes the history keeps what would expire");
    }
    boolean steady = nowNanos - steadySinceNanos >= STEADY_AFTER.toNanos();
    return steady ? Instant.ofEpochMilli(nowMillis) : null;
  }
}
