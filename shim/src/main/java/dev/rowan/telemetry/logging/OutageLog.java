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

  private final String callKind;
  private final LongSupplier nanoTime;
  private final AtomicLong lastLoggedNanos = new AtomicLong(NONE);

  /** The time at which a full disk was last logged. */
  private volatile long lastDiskFullNanos = NONE;

  /**
   * Creates an outage log.
   *
   * @param callKind the kind of call being monitored, as shown in the log line
   */
  public OutageLog(String callKind, LongSupplier nanoTime) {
    this.callKind = callKind;
    this.nanoTime = nanoTime;
  }

  /** Records a failed call. Returns whether a line was logged. */
  public boolean failed(LogException e) {
    long now = nanoTime.getAsLong();
    long lastLogged = lastLoggedNanos.get();
    boolean due = lastLogged == NONE || now - lastLogged >= INTERVAL.toNanos();
    boolean full = e instanceof LogException.Full;
    // Full-disk errors need their own rate limit. Small writes occasionally succeed on a full disk,
    // so the next error would be logged as a new outage.
    boolean repeated =
        full && lastDiskFullNanos != NONE && now - lastDiskFullNanos < INTERVAL.toNanos();
    if (!due || repeated || !lastLoggedNanos.compareAndSet(lastLogged, now)) {
      return false;
    }
    if (full) {
      lastDiskFullNanos = now;
    }
    log.atWarn()
        .addKeyValue("for", callKind)
        .addKeyValue("error", e.getMessage())
        .log("the database is not available");
    return true;
  }

  /**
   * Records a successful call, and returns whether it ended an outage. This is cheap if there was
   * no outage.
   */
  public boolean succeeded() {
    if (lastLoggedNanos.get() == NONE || lastLoggedNanos.getAndSet(NONE) == NONE) {
      return false;
    }
    log.atInfo().addKeyValue("for", callKind).log("the database is available again");
    return true;
  }
}
