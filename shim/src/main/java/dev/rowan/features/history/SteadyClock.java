package dev.rowan.features.history;

import java.time.Duration;
import java.time.Instant;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wraps the system clock, which is trusted only after it has run for a while without jumping. After
 * a boot or a resume, the clock may be years ahead until NTP corrects it. Used by one thread at a
 * time.
 */
final class SteadyClock {
  private static final Logger log = LoggerFactory.getLogger(SteadyClock.class);

  /** How long the clock must run without jumping before it is considered correct. */
  static final Duration STEADY_AFTER = Duration.ofMinutes(10);

  /**
   * A change larger than this is treated as a clock jump rather than one of NTP's small
   * corrections.
   */
  private static final Duration JUMP_THRESHOLD = Duration.ofMinutes(1);

  private final LongSupplier millis;
  private final LongSupplier nanoTime;
  private long lastMillis;
  private long lastNanos;
  private long steadySinceNanos;

  /**
   * @param millis supplies the milliseconds since 1970
   * @param nanoTime a monotonic clock
   */
  SteadyClock(LongSupplier millis, LongSupplier nanoTime) {
    this.millis = millis;
    this.nanoTime = nanoTime;
    this.lastMillis = millis.getAsLong();
    this.lastNanos = nanoTime.getAsLong();
    this.steadySinceNanos = lastNanos;
  }

  /**
   * Returns the current time, or null if it may be wrong. Call this frequently, so that every clock
   * jump is detected.
   */
  @Nullable Instant now() {
    long nowMillis = millis.getAsLong();
    long nowNanos = nanoTime.getAsLong();
    Duration step = Duration.ofMillis(nowMillis - lastMillis).minusNanos(nowNanos - lastNanos);
    lastMillis = nowMillis;
    lastNanos = nowNanos;
    if (step.abs().compareTo(JUMP_THRESHOLD) > 0) {
      steadySinceNanos = nowNanos;
      log.atWarn()
          .addKeyValue("seconds", step.toSeconds())
          .log("the system clock jumped; suspending history expiry by age for ten minutes");
    }
    boolean steady = nowNanos - steadySinceNanos >= STEADY_AFTER.toNanos();
    return steady ? Instant.ofEpochMilli(nowMillis) : null;
  }
}
