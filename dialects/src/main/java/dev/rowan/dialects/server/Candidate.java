package dev.rowan.dialects.server;

import dev.rowan.dialects.SharedLog;
import dev.rowan.dialects.StoreSummary;
import dev.rowan.dialects.failover.Epoch;
import dev.rowan.dialects.failover.Primary;
import dev.rowan.dialects.failover.RewindableLog;
import dev.rowan.dialects.failover.Timeline;
import dev.rowan.dialects.sql.Rendered;
import dev.rowan.dialects.sql.Sql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.LocalDateTime;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A server that accepts writes, and what it holds of the store.
 *
 * @param clusterId 0 if the server has no store
 * @param epoch null if the server has no store, or only one of an earlier version
 * @param heartbeat the newest one of any instance; null if there is none
 * @param numbered whether each promotion raises the number of the timeline's branch
 */
public record Candidate(
    Primary primary,
    long clusterId,
    @Nullable Epoch epoch,
    @Nullable LocalDateTime heartbeat,
    boolean numbered) {
  /** How two servers relate to each other. */
  enum Order {
    NEWER,
    OLDER,
    /** Either one will do. */
    EQUAL,
    /** The other one is a writable replica that still receives this one's changes. */
    SOURCE,
    /** The reverse of {@link #SOURCE}. */
    REPLICA,
    UNKNOWN
  }

  /** Reads the store of a server. Its tables may be missing. */
  public static Candidate read(
      Connection connection, Sql sql, ServerErrors errors, Primary primary, boolean numbered)
      throws SQLException {
    try {
      LocalDateTime heartbeat = newestHeartbeat(connection, sql);
      Epoch epoch = Epoch.in(StoreSummary.meta(connection, sql, List.of(RewindableLog.BUCKET)));
      return new Candidate(primary, clusterId(connection, sql), epoch, heartbeat, numbered);
    } catch (SQLException e) {
      if (errors.isTableMissing(e) || errors.isNotPermitted(e)) {
        return new Candidate(primary, 0, null, null, numbered);
      }
      throw e;
    }
  }

  private static long clusterId(Connection connection, Sql sql) throws SQLException {
    try (PreparedStatement select = sql.prepare(connection, Rendered.CLUSTER_ID);
        ResultSet result = select.executeQuery()) {
      return result.next() ? result.getLong(1) : 0;
    }
  }

  /** Whether the server has a store with another cluster ID than a known one. */
  boolean holdsOtherStore(long known) {
    return known != 0 && clusterId != 0 && clusterId != known;
  }

  static @Nullable LocalDateTime newestHeartbeat(Connection connection, Sql sql)
      throws SQLException {
    try (PreparedStatement select = sql.prepare(connection, Rendered.NEWEST_HEARTBEAT);
        ResultSet result = select.executeQuery()) {
      Timestamp heartbeat = result.next() ? result.getTimestamp(1) : null;
      return heartbeat == null ? null : heartbeat.toLocalDateTime();
    }
  }

  /** Whether both are the same server, or members of one cluster that has the same commits. */
  boolean isSameAs(Candidate other) {
    return primary.equals(other.primary);
  }

  Order compareTo(Candidate other) {
    if (isSameAs(other)) {
      return Order.EQUAL;
    }
    if (holdsOtherStore(other.clusterId)) {
      return Order.UNKNOWN; // a restore begins another store, whose epochs start again
    }
    // A server with an earlier epoch lacks the later one's writes, however often it is promoted.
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
    if (serves() == other.serves()) {
      return Order.UNKNOWN;
    }
    if (serves()) {
      return other.follows(this) ? Order.SOURCE : Order.UNKNOWN;
    }
    return follows(other) ? Order.REPLICA : Order.UNKNOWN;
  }

  /** Whether the store's epoch began on this server. */
  private boolean serves() {
    return epoch != null && epoch.timeline().hasServerOf(primary.timeline());
  }

  private static Order order(int comparison) {
    return comparison > 0 ? Order.NEWER : comparison < 0 ? Order.OLDER : Order.UNKNOWN;
  }

  /** A promoted replica no longer receives the heartbeats. Both times are by the source's clock. */
  private boolean follows(Candidate source) {
    return source.heartbeat == null
        || (heartbeat != null
            && heartbeat.plus(SharedLog.INSTANCE_LIVES).isAfter(source.heartbeat));
  }
}
