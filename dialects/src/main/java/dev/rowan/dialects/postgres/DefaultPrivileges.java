package dev.rowan.dialects.postgres;

import dev.rowan.dialects.Schema;
import dev.rowan.dialects.server.Catalog;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.flywaydb.core.api.FlywayException;
import org.flywaydb.core.api.callback.Callback;
import org.flywaydb.core.api.callback.Context;
import org.flywaydb.core.api.callback.Event;

/**
 * Revokes the privileges that new tables inherit from ALTER DEFAULT PRIVILEGES, with which some
 * providers publish every table. It runs in the transaction that creates the tables, so no other
 * role ever has access, and the grants on existing tables are left alone.
 */
record DefaultPrivileges(PostgresSchema schema) implements Callback {
  private static final String REVOCATIONS =
      """
      SELECT DISTINCT format('REVOKE ALL ON %I.%I FROM %s CASCADE', n.nspname, c.relname,
        CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END)
      FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace, aclexplode(c.relacl) a
      WHERE n.nspname = ? AND c.relname = ANY (?::name[]) AND a.grantee <> c.relowner
      """;

  @Override
  public boolean supports(Event event, Context context) {
    return event == Event.AFTER_EACH_MIGRATE;
  }

  @Override
  public boolean canHandleInTransaction(Event event, Context context) {
    return true;
  }

  @Override
  public void handle(Event event, Context context) {
    int version = context.getMigrationInfo().getVersion().getMajor().intValue();
    List<String> created = new ArrayList<>();
    for (Catalog.Table table : new PostgresCatalog(schema).tables()) {
      if (table.version() == version) {
        created.add(table.name());
      }
    }
    if (version == Schema.LOG) {
      created.add(Schema.MIGRATION_TABLE);
    }
    try {
      revoke(context.getConnection(), created);
    } catch (SQLException e) {
      throw new FlywayException("revoking the default privileges: " + e.getMessage(), e);
    }
  }

  private void revoke(Connection connection, List<String> tables) throws SQLException {
    try (PreparedStatement select = connection.prepareStatement(REVOCATIONS);
        Statement revoke = connection.createStatement()) {
      select.setString(1, schema.name());
      select.setArray(2, connection.createArrayOf("text", tables.toArray()));
      try (ResultSet statements = select.executeQuery()) {
        while (statements.next()) {
          revoke.execute(statements.getString(1));
        }
      }
    }
  }

  @Override
  public String getCallbackName() {
    return "revoke default privileges";
  }
}
