package dev.rowan.dialects.failover;

import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Identifies one linear sequence of commits in a database. A restart keeps the timeline. A
 * promotion or a restore starts a new timeline, which may be missing the latest commits of its
 * predecessor.
 *
 * @param lineage the part that a promotion preserves: PostgreSQL's system identifier and the OID of
 *     a table
 * @param branch the part that a promotion changes: PostgreSQL's timeline ID, MySQL's server ID, or
 *     the ID of a Galera or Group Replication cluster
 * @param tables the time at which a MySQL server created the tables. Restoring a dump changes it
 */
public record Timeline(String lineage, String branch, String tables) {
  /** A SQLite file has only one timeline. */
  public static final Timeline OF_FILE = new Timeline("", "", "");

  /**
   * Returns whether this timeline may have been started by promoting a standby of the given
   * timeline.
   */
  public boolean mayBePromotedFrom(Timeline before) {
    return lineage.equals(before.lineage) && !branch.equals(before.branch);
  }

  /**
   * Returns whether both timelines are on the same server or cluster, even if the tables were
   * rebuilt.
   */
  public boolean isOnSameServerAs(Timeline other) {
    return lineage.equals(other.lineage) && branch.equals(other.branch);
  }

  @Override
  public String toString() {
    return Stream.of(lineage, branch, tables)
        .filter(part -> !part.isEmpty())
        .collect(Collectors.joining("/"));
  }
}
