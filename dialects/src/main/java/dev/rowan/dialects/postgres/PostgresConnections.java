package dev.rowan.dialects.postgres;

import com.zaxxer.hikari.HikariDataSource;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.server.ServerConnections;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Connections to PostgreSQL. After a failover the pool may be full of connections to the old
 * primary, which work but take no writes. So one rejection renews all of them. Any thread.
 */
final class PostgresConnections extends ServerConnections {
  /** Pause between two renewals: a database may take no writes for hours. */
  private static final Duration RENEWAL_PAUSE = Duration.ofSeconds(2);

  /**
   * How long a stop cancels statements on the server. The last cancellation may take as long again.
   */
  private static final Duration CANCELLING_MAX = Duration.ofSeconds(1);

  private final HikariDataSource pool;
  private final Runnable renewal;
  private final AtomicLong renewedNanos =
      new AtomicLong(System.nanoTime() - RENEWAL_PAUSE.toNanos());

  /**
   * @param renewal renews what else is connected to the server
   */
  PostgresConnections(PostgresDatabase database, HikariDataSource pool, Runnable renewal) {
    super(database, pool);
    this.pool = pool;
    this.renewal = renewal;
  }

  /** Renews the connections if the failure means that another server may be the primary. */
  @Override
  protected void failed(LogException failure) {
    long last = renewedNanos.get();
    long now = System.nanoTime();
    if (failure.getCause() instanceof SQLException cause
        && PostgresErrors.primaryMoved(cause)
        && now - last >= RENEWAL_PAUSE.toNanos()
        && renewedNanos.compareAndSet(last, now)) {
      pool.getHikariPoolMXBean().softEvictConnections();
      renewal.run();
    }
  }

  @Override
  protected void abort(Set<Connection> calls) {
    long end = System.nanoTime() + CANCELLING_MAX.toNanos();
    for (Connection connection : calls) {
      PostgresDatabase.cut(connection, System.nanoTime() - end < 0);
    }
  }
}
