package dev.rowan.dialects.postgres;

import dev.rowan.dialects.LogException;
import java.sql.PreparedStatement;
import java.util.concurrent.atomic.AtomicLong;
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

  private final PostgresConnections connections;
  private final String channel;
  private final String sender;

  /** The latest log position to send in a notification, or 0 if no sender thread is running. */
  private final AtomicLong newest = new AtomicLong();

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
   */
  void appended(long position) {
    if (newest.getAndSet(position) == 0) {
      Thread.ofVirtual().name("rowan-notifier").start(this::send);
    }
  }

  private void send() {
    long position;
    do {
      position = newest.get();
      send(position);
    } while (!newest.compareAndSet(position, 0));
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
