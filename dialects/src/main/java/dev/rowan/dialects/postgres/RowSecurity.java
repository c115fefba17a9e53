package dev.rowan.dialects.postgres;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;

/**
 * Detects tables that appear empty because of row-level security, for which the server reports no
 * error. Setting {@code row_security = off} would also reject policies that permit every row.
 */
final class RowSecurity {
  /**
   * An SQL condition on the {@code pg_class} row {@code c}. It is true if the user may query the
   * table, but no policy grants access to its rows.
   */
  static final String DENIES_ALL =
      """
      row_security_active(c.oid) AND has_table_privilege(c.oid, 'SELECT') AND NOT EXISTS (
        SELECT FROM pg_catalog.pg_policy p, unnest(p.polroles) AS grantee
        WHERE p.polrelid = c.oid AND p.polpermissive AND p.polcmd IN ('r', '*')
          AND (grantee = 0 OR pg_has_role(grantee, 'USAGE')))
      """;

  private RowSecurity() {}

  /** Throws if kine's table is hidden. It is never really empty once kine has run. */
  static void checkKine(Statement statement) throws SQLException {
    try (ResultSet hidden =
        statement.executeQuery(
            "SELECT 1 WHERE row_security_active('kine') AND NOT EXISTS (SELECT FROM kine)")) {
      if (hidden.next()) {
        throw hides("kine");
      }
    }
  }

  static SQLException hides(String table) {
    return new SQLException(
        "row-level security hides the rows of the table "
            + table
            + " from this user; give the user BYPASSRLS, or a policy that permits all rows");
  }
}
