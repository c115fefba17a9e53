package dev.rowan.telemetry.logging;

import dev.rowan.dialects.LogException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs a database outage: once when it starts, at intervals while it lasts, and once when it ends.
 * Meanwhile the callers try again many times a second. Reads, writes and the start each have their
 * own, because each can fail while the others go on. Safe for any thread.
 */
public final class OutageLog {
  private static final Logger log = LoggerFactory.getLogger(OutageLog.class);

  /** Time between two lines of one outage. */
  static final Duration INTERVAL = Duration.ofSeconds(10);

  private static final long NONE = Long.MIN_VALUE;

  private final String of;
  private final LongSupplier nanoTime;
  private final AtomicLong lastTold = new AtomicLong(NONE);

  /** The time of the last line about a lack of space. */
  private volatile long lastFull = NONE;

  /**
   * Makes a log of outages.
   *
   * @param of the kind of call that fails, for the log line
   */
  public OutageLog(String of, LongSupplier nanoTime) {
    this.of = of;
    this.nanoTime = nanoTime;
  }

  /** A call failed. Returns whether a line was logged. */
  public boolean failed(LogException e) {
    long now = nanoTime.getAsLong();
    long told = lastTold.get();
    boolean due = told == NONE || now - told >= INTERVAL.toNanos();
    boolean full = e instanceof LogException.Full;
    // Small writes succeed in between on a full disk, and each would end the outage.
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

  /** A call succeeded. Returns whether an outage ended. Cheap if there was none. */
  public boolean over() {
    if (lastTold.get() == NONE || lastTold.getAndSet(NONE) == NONE) {
      return false;
    }
    log.atInfo().addKeyValue("for", of).log("the database is available again");
    return true;
  }
}
