package dev.rowan.dialects.postgres;

import dev.rowan.dialects.LogException;
import java.sql.PreparedStatement;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies other instances of appends, in transactions of its own. A transaction with a
 * notification holds a lock of the whole server until its commit is flushed. If appends did this,
 * all stores on a server would commit one after the other. Nobody waits for a notification, and the
 * next one makes up for a lost one. Any thread.
 */
final class PostgresNotifier {
  private static final Logger LOG = LoggerFactory.getLogger(PostgresNotifier.class);

  private final PostgresConnections connections;
  private final String channel;
  private final String sender;

  /** The newest position to send; 0 while no thread sends. */
  private final AtomicLong newest = new AtomicLong();

  /**
   * @param sender identifies this instance in its notifications
   */
  PostgresNotifier(PostgresConnections connections, String channel, String sender) {
    this.connections = connections;
    this.channel = channel;
    this.sender = sender;
  }

  /** Notifies the other instances soon. One notification covers all appends until then. */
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
      // The database is unavailable or the log is closed. The others poll the log too.
      LOG.atDebug().addKeyValue("error", e.getMessage()).log("others were not notified");
    }
  }
}
