package dev.rowan.dialects.server;

import dev.rowan.dialects.SharedLog;
import dev.rowan.dialects.StoreSummary;
import dev.rowan.dialects.failover.Epoch;
import dev.rowan.dialects.failover.Primary;
import dev.rowan.dialects.failover.RewindableLog;
import dev.rowan.dialects.failover.Timeline;
import dev.rowan.dialects.sql.RenderedStatement;
import dev.rowan.dialects.sql.Sql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Calendar;
import java.util.GregorianCalendar;
import java.util.List;
import java.util.TimeZone;
import org.jspecify.annotations.Nullable;

/**
 * A server that accepts writes, and the state of the store on that server.
 *
 * @param clusterId the store's cluster ID, or 0 if the server has no store
 * @param epoch the store's epoch, or null if the server has no store or only a store from an
 *     earlier version
 * @param heartbeat the latest heartbeat of any instance, or null if there is none
 * @param numbered whether every promotion increases the timeline's {@code branch}, as it does with
 *     PostgreSQL's timeline ID
 */
public record Candidate(
    Primary primary,
    long clusterId,
    @Nullable Epoch epoch,
    @Nullable Instant heartbeat,
    boolean numbered) {
  /** How two servers relate to each other. */
  enum Order {
    NEWER,
    OLDER,
    /** Either server may be used. */
    EQUAL,
    /** The other server is a writable replica that still receives this server's changes. */
    SOURCE,
    /** The reverse of {@link #SOURCE}. */
    REPLICA,
    UNKNOWN
  }

  /** Reads the state of the store from a server, tolerating missing tables. */
  public static Candidate read(
      Connection connection, Sql sql, ServerErrors errors, Primary primary, boolean numbered)
      throws SQLException {
    try {
      Instant heartbeat = newestHeartbeat(connection, sql);
      Epoch epoch = Epoch.findIn(StoreSummary.meta(connection, sql, List.of(RewindableLog.BUCKET)));
      return new Candidate(primary, clusterId(connection, sql), epoch, heartbeat, numbered);
    } catch (SQLException e) {
      if (errors.isTableMissing(e) || errors.isNotPermitted(e)) {
        return new Candidate(primary, 0, null, null, numbered);
      }
      throw e;
    }
  }

  private static long clusterId(Connection connection, Sql sql) throws SQLException {
    try (PreparedStatement select = sql.prepare(connection, RenderedStatement.CLUSTER_ID);
        ResultSet result = select.executeQuery()) {
      return result.next() ? result.getLong(1) : 0;
    }
  }

  /** Returns whether the server has a store whose cluster ID differs from the known one. */
  boolean hasDifferentStore(long known) {
    return known != 0 && clusterId != 0 && clusterId != known;
  }

  static @Nullable Instant newestHeartbeat(Connection connection, Sql sql) throws SQLException {
    try (PreparedStatement select = sql.prepare(connection, RenderedStatement.NEWEST_HEARTBEAT);
        ResultSet result = select.executeQuery()) {
      // MySQL's column has no time zone, and the driver would assume the JVM's.
      Calendar utc = new GregorianCalendar(TimeZone.getTimeZone(ZoneOffset.UTC));
      Timestamp heartbeat = result.next() ? result.getTimestamp(1, utc) : null;
      return heartbeat == null ? null : heartbeat.toInstant();
    }
  }

  /**
   * Returns whether both candidates are the same server, or members of one cluster that share the
   * same commits.
   */
  boolean isSameAs(Candidate other) {
    return primary.equals(other.primary);
  }

  Order compareTo(Candidate other) {
    if (isSameAs(other)) {
      return Order.EQUAL;
    }
    if (hasDifferentStore(other.clusterId)) {
      // Epochs of different stores aren't comparable, because a restore resets them.
      return Order.UNKNOWN;
    }
    // A server at an earlier epoch is missing the later epoch's writes, no matter how often it has
    // been promoted.
    if (epoch != null && other.epoch != null && epoch.number() != other.epoch.number()) {
      return order(Long.compare(epoch.number(), other.epoch.number()));
    }
    Timeline own = primary.timeline();
    if (numbered && other.numbered && own.lineage().equals(other.primary.timeline().lineage())) {
      return order(own.branch().compareTo(other.primary.timeline().branch()));
    }
    if (epoch == null || other.epoch == null) {
      return epoch != null ? Order.NEWER : other.epoch != null ? Order.OLDER : Order.EQUAL;
    }
    if (isEpochOrigin() == other.isEpochOrigin()) {
      return Order.UNKNOWN;
    }
    if (isEpochOrigin()) {
      return other.replicatesFrom(this) ? Order.SOURCE : Order.UNKNOWN;
    }
    return replicatesFrom(other) ? Order.REPLICA : Order.UNKNOWN;
  }

  /**
   * Returns whether the store's current epoch, which changes with each failover or restore, started
   * on this server.
   */
  private boolean isEpochOrigin() {
    return epoch != null && epoch.timeline().isOnSameServerAs(primary.timeline());
  }

  private static Order order(int comparison) {
    return comparison > 0 ? Order.NEWER : comparison < 0 ? Order.OLDER : Order.UNKNOWN;
  }

  /**
   * Returns whether this server still replicates from {@code source}, by comparing the latest
   * instance heartbeat stored on each. A promoted replica no longer receives the heartbeats written
   * to {@code source}. Both timestamps come from that server's clock.
   */
  private boolean replicatesFrom(Candidate source) {
    return source.heartbeat == null
        || (heartbeat != null && heartbeat.plus(SharedLog.INSTANCE_TTL).isAfter(source.heartbeat));
  }
}
