package dev.rowan.dialects.postgres;

import dev.rowan.dialects.LogException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a store regardless of the host name, socket or user through which it is accessed.
 *
 * @param server the server's start time
 */
public record PostgresStoreId(String server, String database, String schema) {
  /**
   * Returns the identity of the database's store, or null if there is no store that has been
   * written to. Doesn't create anything.
   */
  public static @Nullable PostgresStoreId in(PostgresDatabase database) throws LogException {
    if (database.findStore(List.of()) == null) {
      return null;
    }
    try (Connection connection = database.openingSource().getConnection();
        Statement statement = connection.createStatement();
        ResultSet result =
            statement.executeQuery(
                "SELECT extract(epoch FROM pg_postmaster_start_time())::text, current_database()")) {
      result.next();
      return new PostgresStoreId(
          result.getString(1), result.getString(2), database.schema().name());
    } catch (SQLException e) {
      throw database.errors().translate(e, "looking for a store in " + database.name());
    }
  }
}
