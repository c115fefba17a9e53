package dev.rowan.dialects.postgres;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rowan.dialects.LogException;
import java.sql.PreparedStatement;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies other instances of appends. Notifications use separate transactions, because a notifying
 * transaction holds a server-wide lock until its commit is flushed. Notifying from within an append
 * would therefore serialize the commits of all stores on the server. Nothing blocks on a
 * notification, and a lost one is covered by the next. Thread-safe.
 */
final class PostgresNotifier {
  private static final Logger LOG = LoggerFactory.getLogger(PostgresNotifier.class);

  /** A postponed notification is sent once this instance has not appended for this long. */
  static final Duration QUIET = Duration.ofMillis(50);

  /**
   * The limit for postponing a notification. An instance that receives none for a second assumes
   * that notifications don't work, and polls the log more often.
   */
  private static final Duration POSTPONED_MAX = Duration.ofMillis(500);

  private final PostgresConnections connections;
  private final String channel;
  private final String sender;

  /** The latest log position that has not been sent in a notification yet, or 0. */
  @GuardedBy("this")
  private long unsent;

  @GuardedBy("this")
  private long quietAtNanos;

  @GuardedBy("this")
  private long deadlineNanos;

  @GuardedBy("this")
  private boolean threadRuns;

  /**
   * @param sender identifies this instance in its notifications
   */
  PostgresNotifier(PostgresConnections connections, String channel, String sender) {
    this.connections = connections;
    this.channel = channel;
    this.sender = sender;
  }

  /**
   * Notifies the other instances asynchronously. A single notification covers all appends up to the
   * time it is sent.
   *
   * @param postpone whether the other instances will probably read the batch without a notification
   */
  synchronized void appended(long position, boolean postpone) {
    long now = System.nanoTime();
    if (!postpone) {
      deadlineNanos = now;
      notifyAll();
    } else if (unsent == 0) {
      deadlineNanos = now + POSTPONED_MAX.toNanos();
    }
    quietAtNanos = now + QUIET.toNanos();
    unsent = position;
    if (!threadRuns) {
      threadRuns = true;
      Thread.ofVirtual().name("rowan-notifier").start(this::sendAll);
    }
  }

  private void sendAll() {
    for (long position = awaitDue(); position != 0; position = awaitDue()) {
      send(position);
    }
  }

  /** Waits until a notification is due and returns its position. Returns 0 if none is left. */
  private synchronized long awaitDue() {
    try {
      while (unsent != 0 && nanosUntilDue() > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, nanosUntilDue());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    long position = unsent;
    unsent = 0;
    threadRuns = position != 0;
    return position;
  }

  @GuardedBy("this")
  private long nanosUntilDue() {
    long now = System.nanoTime();
    return Math.min(quietAtNanos - now, deadlineNanos - now);
  }

  private void send(long position) {
    try {
      connections.call(
          "notifying",
          connection -> {
            try (PreparedStatement notify = connection.prepareStatement("SELECT pg_notify(?, ?)")) {
              notify.setString(1, channel);
              notify.setString(2, sender + PostgresListener.SEPARATOR + position);
              return notify.execute();
            }
          });
    } catch (LogException | IllegalStateException e) {
      // The database is unavailable or the log is closed. This is harmless because the other
      // instances also poll the log.
      LOG.atDebug()
          .addKeyValue("error", e.getMessage())
          .log("could not notify the other instances");
    }
  }
}
