package dev.rowan.dialects.postgres;

import dev.rowan.dialects.SharedLog;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Listens on a dedicated connection for notifications of other instances' appends. While it has no
 * connection, it just sleeps and periodically tries to connect. That is the case if the server
 * doesn't support LISTEN, if connections go through a pooler, or if the connection was lost.
 *
 * <p>Only one thread at a time may call {@link #await}. The other methods may be called from any
 * thread.
 */
final class PostgresListener implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PostgresListener.class);

  /** Separates the sender from the position in a notification. */
  static final char SEPARATOR = ':';

  /** The delay between connection attempts. */
  private static final Duration RETRY_AFTER = Duration.ofSeconds(5);

  /**
   * The idle time after which the connection is tested, because the server may have become
   * unreachable without closing it.
   */
  private static final Duration CHECK_AFTER = Duration.ofSeconds(30);

  private static final int CHECK_SECONDS = 1;

  private final DataSource source;
  private final String channel;
  private final boolean polls;
  private final long sender = new SecureRandom().nextLong(1, Long.MAX_VALUE);
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition closing = lock.newCondition();
  private @Nullable Connection connection;
  private long lastAttemptNanos = System.nanoTime() - RETRY_AFTER.toNanos();
  private long lastActivityNanos;
  private volatile boolean closed;
  private volatile boolean hasListened;

  /**
   * @param polls whether to poll instead of using LISTEN. Polling is needed if there is no spare
   *     connection, or if a pooler could hand the listening connection to another client
   */
  PostgresListener(DataSource source, String channel, boolean polls) {
    this.source = source;
    this.channel = channel;
    this.polls = polls;
  }

  /**
   * Returns whether to notify other instances of appends. They are assumed to be listening if
   * LISTEN has ever succeeded on this instance, or if this instance is set to poll.
   */
  boolean notifies() {
    return polls || hasListened;
  }

  /** Returns the sender ID, which lets this instance recognize and ignore its own notifications. */
  long sender() {
    return sender;
  }

  /** Waits as {@link SharedLog#awaitAppend} does. */
  long await(Duration atMost) throws InterruptedException {
    Connection listening = connected();
    if (listening != null) {
      try {
        return heard(listening, atMost);
      } catch (SQLException e) {
        LOG.atDebug().addKeyValue("error", e.getMessage()).log("lost the listening connection");
        drop(listening);
      }
    }
    pause(atMost);
    return SharedLog.NO_NOTIFICATION;
  }

  private long heard(Connection listening, Duration atMost) throws SQLException {
    PGConnection postgres = listening.unwrap(PGConnection.class);
    long began = System.nanoTime();
    long left = atMost.toNanos();
    while (left > 0 && !closed) {
      // A timeout of 0 would wait indefinitely.
      int millis = (int) Math.max(1, TimeUnit.NANOSECONDS.toMillis(left));
      PGNotification[] notifications = postgres.getNotifications(millis);
      check(listening, notifications.length > 0);
      long position = newest(notifications);
      if (position != SharedLog.NO_NOTIFICATION) {
        return position;
      }
      left = atMost.toNanos() - (System.nanoTime() - began);
    }
    return SharedLog.NO_NOTIFICATION;
  }

  private long newest(PGNotification[] notifications) {
    String own = Long.toString(sender) + SEPARATOR;
    long newest = SharedLog.NO_NOTIFICATION;
    for (PGNotification notification : notifications) {
      String text = notification.getParameter();
      if (!text.startsWith(own)) {
        newest = Math.max(newest, position(text));
      }
    }
    return newest;
  }

  /**
   * Parses the position in a notification. Returns NO_NOTIFICATION if the payload isn't in Rowan's
   * format, since any client can send a notification.
   */
  private static long position(String text) {
    try {
      return Long.parseLong(text.substring(text.indexOf(SEPARATOR) + 1));
    } catch (NumberFormatException e) {
      LOG.debug("ignoring a notification that was not sent by Rowan", e);
      return SharedLog.NO_NOTIFICATION;
    }
  }

  private void check(Connection listening, boolean heard) throws SQLException {
    long now = System.nanoTime();
    if (!heard && now - lastActivityNanos <= CHECK_AFTER.toNanos()) {
      return;
    }
    if (!heard && !listening.isValid(CHECK_SECONDS)) {
      throw new SQLException("no response");
    }
    lastActivityNanos = now;
  }

  private @Nullable Connection connected() {
    lock.lock();
    try {
      long now = System.nanoTime();
      if (polls || closed || connection != null || now - lastAttemptNanos < RETRY_AFTER.toNanos()) {
        return connection;
      }
      lastAttemptNanos = now;
    } finally {
      lock.unlock();
    }
    Connection opened = listen();
    lock.lock();
    try {
      if (!closed) {
        connection = opened;
        return opened;
      }
    } finally {
      lock.unlock();
    }
    close(opened);
    return null;
  }

  private @Nullable Connection listen() {
    Connection opened = null;
    try {
      opened = source.getConnection();
      try (Statement statement = opened.createStatement()) {
        statement.execute("LISTEN " + channel);
      }
      lastActivityNanos = System.nanoTime();
      hasListened = true;
      return opened;
    } catch (SQLException e) {
      LOG.atDebug()
          .addKeyValue("error", e.getMessage())
          .log("cannot listen for notifications; polling the log instead");
      close(opened);
      return null;
    }
  }

  /**
   * Closes the connection because a different server may have become the primary. The next call to
   * {@link #await} reconnects.
   */
  void reconnect() {
    lock.lock();
    try {
      close(connection);
    } finally {
      lock.unlock();
    }
  }

  private void drop(Connection lost) {
    lock.lock();
    try {
      connection = null;
    } finally {
      lock.unlock();
    }
    close(lost);
  }

  private void pause(Duration atMost) throws InterruptedException {
    lock.lockInterruptibly();
    try {
      long left = atMost.toNanos();
      while (!closed && left > 0) {
        left = closing.awaitNanos(left);
      }
    } finally {
      lock.unlock();
    }
  }

  private static void close(@Nullable Connection connection) {
    if (connection != null) {
      PostgresDatabase.abortConnection(connection);
    }
  }

  @Override
  public void close() {
    Connection open;
    lock.lock();
    try {
      closed = true;
      open = connection;
      connection = null;
      closing.signalAll();
    } finally {
      lock.unlock();
    }
    close(open);
  }
}
