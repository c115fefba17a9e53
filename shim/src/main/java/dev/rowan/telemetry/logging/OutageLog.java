package dev.rowan.telemetry.logging;

import dev.rowan.dialects.LogException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs a database outage once when it starts, periodically while it lasts, and once when it ends,
 * even though callers retry many times a second. Reads, writes and startup each use a separate
 * instance, because each can fail while the others keep working. Thread-safe.
 */
public final class OutageLog {
  private static final Logger log = LoggerFactory.getLogger(OutageLog.class);

  /** The interval between log lines about the same outage. */
  static final Duration INTERVAL = Duration.ofSeconds(10);

  private static final long NONE = Long.MIN_VALUE;

  private final String of;
  private final LongSupplier nanoTime;
  private final AtomicLong lastTold = new AtomicLong(NONE);

  /** The time at which a full disk was last logged. */
  private volatile long lastFull = NONE;

  /**
   * Creates an outage log.
   *
   * @param of the kind of call being monitored, as shown in the log line
   */
  public OutageLog(String of, LongSupplier nanoTime) {
    this.of = of;
    this.nanoTime = nanoTime;
  }

  /** Records a failed call. Returns whether a line was logged. */
  public boolean failed(LogException e) {
    long now = nanoTime.getAsLong();
    long told = lastTold.get();
    boolean due = told == NONE || now - told >= INTERVAL.toNanos();
    boolean full = e instanceof LogException.Full;
    // Small writes occasionally succeed on a full disk. Each of them ends the outage, so full-disk
    // errors need their own rate limit.
    boolean repeated = full && lastFull != NONE && now - lastFull < INTERVAL.toNanos();
    if (!due || repeated || !lastTold.compareAndSet(told, now)) {
      return false;
    }
    if (full) {
      lastFull = now;
    }
    log.atWarn()
        .addKeyValue("for", of)
        .addKeyValue("error", e.getMessage())
        .log("the database is not available");
    return true;
  }

  /**
   * Records a successful call, and returns whether it ended an outage. This is cheap if there was
   * no outage.
   */
  public boolean over() {
    if (lastTold.get() == NONE || lastTold.getAndSet(NONE) == NONE) {
      return false;
    }
    log.atInfo().addKeyValue("for", of).log("the database is available again");
    return true;
  }
}
