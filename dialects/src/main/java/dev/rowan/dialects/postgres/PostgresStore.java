package dev.rowan.dialects.postgres;

import dev.rowan.dialects.LogException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a store, whatever host name, socket or user leads to it.
 *
 * @param server the moment at which the server started
 */
public record PostgresStore(String server, String database, String schema) {
  /** Returns null if the database has no store that was written to. Creates nothing. */
  public static @Nullable PostgresStore in(PostgresDatabase database) throws LogException {
    if (database.findStore(List.of()) == null) {
      return null;
    }
    try (Connection connection = database.openingSource().getConnection();
        Statement statement = connection.createStatement();
        ResultSet result =
            statement.executeQuery(
                "SELECT extract(epoch FROM pg_postmaster_start_time())::text, current_database()")) {
      result.next();
      return new PostgresStore(result.getString(1), result.getString(2), database.schema().name());
    } catch (SQLException e) {
      throw database.errors().translate(e, "looking for a store in " + database.name());
    }
  }
}
