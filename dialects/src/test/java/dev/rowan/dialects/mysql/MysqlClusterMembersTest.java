package dev.rowan.dialects.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.dialects.InstanceRow;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.SharedLog;
import dev.rowan.dialects.server.ClusterMembers;
import dev.rowan.dialects.sql.Sql;
import dev.rowan.harness.Suite;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Uses two databases on one server to simulate two servers that report the same cluster ID. */
@Suite.Failover
final class MysqlClusterMembersTest {
  private final String one = Server.newDatabase();
  private final String other = Server.newDatabase();

  private final ClusterMembers<String> cluster =
      new ClusterMembers<>(Sql.mysql(), new MysqlErrors());

  @BeforeEach
  void createStores() throws LogException {
    Server.open(one).close();
    Server.open(other).close();
  }

  private static void append(String database, long position, long token) throws SQLException {
    Server.execute(
        database,
        "INSERT INTO head (position, revision, compact_revision, token) VALUES (%s, 1, -1, %s)"
            .formatted(position, token));
  }

  private Set<String> behind() throws SQLException {
    try (Connection first = Server.connect(one);
        Connection second = Server.connect(other)) {
      return cluster.behind(Map.of(one, first, other, second));
    }
  }

  @Test
  void membersWithTheSameCommitsAreBothCurrent() throws SQLException {
    append(one, 2, 7);
    append(other, 2, 7);

    assertThat(behind()).isEmpty();
  }

  @Test
  void memberMissingACommitIsBehind() throws SQLException {
    append(one, 2, 7);

    assertThat(behind()).containsExactly(other);
  }

  @Test
  void laggingMemberIsStillReportedWhenOthersAreUnreachable() throws SQLException {
    append(one, 2, 7);
    assertThat(behind()).containsExactly(other);

    try (Connection alone = Server.connect(other)) {
      assertThat(cluster.behind(Map.of(other, alone))).containsExactly(other);
      append(other, 2, 7);
      assertThat(cluster.behind(Map.of(other, alone))).isEmpty();
    }
  }

  @Test
  void divergedMembersAreBothReportedAsBehind() throws SQLException {
    append(one, 2, 7);
    append(one, 3, 8);
    append(other, 2, 9);

    assertThat(behind()).containsExactlyInAnyOrder(one, other);
  }

  private static void announce(String database) throws LogException {
    try (SharedLog log = Server.open(database)) {
      var _ = log.announce(new InstanceRow(1, 1, "a", List.of()));
    }
  }

  @Test
  void memberMissingLatestHeartbeatOfIdleStoreIsBehind() throws LogException, SQLException {
    announce(other);
    announce(one);
    Server.execute(other, "UPDATE instance SET seen = seen - INTERVAL 5 SECOND");

    assertThat(behind()).containsExactly(other);
  }

  /** The heartbeats are in UTC. In the tests' time zone, 02:30 doesn't exist on that day. */
  @Test
  void heartbeatsKeepTheirOrderWhenDaylightSavingTimeStarts() throws LogException, SQLException {
    announce(other);
    announce(one);
    Server.execute(other, "UPDATE instance SET seen = '2026-03-29 02:30:00'");
    Server.execute(one, "UPDATE instance SET seen = '2026-03-29 03:10:00'");

    assertThat(behind()).containsExactly(other);
  }
}
