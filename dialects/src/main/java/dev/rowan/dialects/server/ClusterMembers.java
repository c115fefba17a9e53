package dev.rowan.dialects.server;

import static java.util.Objects.requireNonNull;

import dev.rowan.dialects.sql.RenderedStatement;
import dev.rowan.dialects.sql.Sql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Finds servers that have the ID of a Galera or Group Replication cluster but are missing some of
 * its commits. A member keeps the cluster's ID when it is restarted outside the cluster, or when it
 * bootstraps a second cluster.
 *
 * <p>This class reads the latest head of every server, and then checks that each server has the
 * heads of all the others. It remembers the missing commits, so that a stale server isn't used even
 * if the others become unreachable. Only one thread at a time may call it.
 *
 * @param <S> the type that identifies a server
 */
public final class ClusterMembers<S> {
  /**
   * The maximum number of attempts to compare the servers. One attempt isn't enough, because Group
   * Replication members apply each other's commits with a short delay.
   */
  private static final int ATTEMPTS_MAX = 3;

  private static final Duration RETRY_DELAY = Duration.ofMillis(100);

  private final Sql sql;
  private final ServerErrors errors;

  /** Maps each lagging server to the commits that it must catch up with. */
  private final Map<S, LatestCommits> missingCommits = new HashMap<>();

  /**
   * The latest commits of a server. The heartbeat is included because an idle store commits nothing
   * else.
   */
  private record LatestCommits(long position, long token, @Nullable Instant heartbeat) {}

  public ClusterMembers(Sql sql, ServerErrors errors) {
    this.sql = sql;
    this.errors = errors;
  }

  /**
   * Returns the servers that are missing commits. If the servers have diverged, returns all of
   * them.
   */
  public Set<S> behind(Map<S, Connection> servers) throws SQLException {
    if (servers.size() == 1 && Collections.disjoint(servers.keySet(), missingCommits.keySet())) {
      return Set.of();
    }
    Map<S, LatestCommits> seen = new HashMap<>();
    for (var server : servers.entrySet()) {
      seen.put(server.getKey(), newest(server.getValue()));
    }
    Set<S> behind = new HashSet<>(servers.keySet());
    for (int attempt = 1; attempt <= ATTEMPTS_MAX && !behind.isEmpty(); attempt++) {
      LockSupport.parkNanos(attempt == 1 ? 0 : RETRY_DELAY.toNanos());
      for (S server : List.copyOf(behind)) {
        List<LatestCommits> required = new ArrayList<>(seen.values());
        Optional.ofNullable(missingCommits.get(server)).ifPresent(required::add);
        if (hasAll(requireNonNull(servers.get(server)), required)) {
          behind.remove(server);
          missingCommits.remove(server);
        }
      }
    }
    seen.forEach((server, newest) -> {
      if (!behind.contains(server)) {
        behind.forEach(other -> missingCommits.put(other, newest));
      }
    });
    return behind;
  }

  private boolean hasAll(Connection server, Collection<LatestCommits> others) throws SQLException {
    LatestCommits own = newest(server);
    for (LatestCommits other : others) {
      boolean sameHead = own.position == other.position && own.token == other.token;
      if (sameHead ? isOlder(own.heartbeat, other.heartbeat) : !hasEarlier(server, own, other)) {
        return false;
      }
    }
    return true;
  }

  private static boolean isOlder(@Nullable Instant own, @Nullable Instant other) {
    return own != null && other != null && own.isBefore(other);
  }

  /**
   * Returns whether the other server's head is an ancestor of this server's head. Assumes that it
   * is if this server no longer retains that position.
   */
  private boolean hasEarlier(Connection server, LatestCommits own, LatestCommits other)
      throws SQLException {
    if (own.position <= other.position) {
      return false;
    }
    try (PreparedStatement select =
        sql.prepare(server, RenderedStatement.HEADS_AFTER, other.position - 1)) {
      select.setMaxRows(1);
      try (ResultSet next = select.executeQuery()) {
        return next.next() && (next.getLong(1) > other.position || next.getLong(4) == other.token);
      }
    }
  }

  private LatestCommits newest(Connection server) throws SQLException {
    if (server.getCatalog() == null || server.getCatalog().isEmpty()) {
      return new LatestCommits(0, 0, null);
    }
    try (PreparedStatement select = sql.prepare(server, RenderedStatement.NEWEST_HEAD);
        ResultSet head = select.executeQuery()) {
      return head.next()
          ? new LatestCommits(
              head.getLong(1), head.getLong(4), Candidate.newestHeartbeat(server, sql))
          : new LatestCommits(0, 0, null);
    } catch (SQLException e) {
      if (errors.isTableMissing(e) || errors.isNotPermitted(e)) {
        return new LatestCommits(0, 0, null);
      }
      throw e;
    }
  }
}
