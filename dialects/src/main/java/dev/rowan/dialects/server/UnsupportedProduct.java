package dev.rowan.dialects.server;

import java.sql.SQLException;
import java.util.regex.Pattern;

/**
 * A database that speaks the protocol of PostgreSQL or MySQL, but lacks features on which Rowan
 * depends. Without a refusal, Rowan would fail late or silently there.
 */
public enum UnsupportedProduct {
  COCKROACHDB("CockroachDB", "CockroachDB|crdb_version="),
  YUGABYTEDB("YugabyteDB", "\\d-YB-\\d"),
  AURORA_DSQL("Aurora DSQL", "\\.dsql(-\\w+)?\\.[\\w-]+\\.on\\.aws\\b|dsql_major_version"),
  SPANNER("Spanner", "session_authorization=PGAdapter|spanner_sys"),
  VITESS("Vitess", "(?i)\\d\\.\\d+-(Vitess|PlanetScale)");

  private final String product;
  private final Pattern mark;

  UnsupportedProduct(String product, String mark) {
    this.product = product;
    this.mark = Pattern.compile(mark);
  }

  /**
   * Refuses a server that identifies itself as one of these products. The exception has neither a
   * state nor a cause, so that it isn't mistaken for an outage.
   *
   * @param identification the server's host name, its version or the parameters that it reports
   */
  public static void check(String identification) throws SQLException {
    for (UnsupportedProduct each : values()) {
      if (each.mark.matcher(identification).find()) {
        throw new SQLException(
            ("the server is %s, which Rowan does not support, because it lacks features that Rowan"
                    + " depends on. Use PostgreSQL, MySQL, MariaDB or a quorum of Rowan's members")
                .formatted(each.product));
      }
    }
  }
}
