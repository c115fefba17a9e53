package dev.rowan.dialects;

import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.FlywayException;
import org.flywaydb.core.api.callback.Callback;
import org.flywaydb.core.api.configuration.FluentConfiguration;

/**
 * Defines the schema versions, and runs migrations on database servers. Each dialect reads the
 * database's version directly and calls Flyway only if the schema is outdated, because Flyway takes
 * 250 to 300 ms to start.
 */
public final class Schema {
  /** The schema version of a store that retains no history. It is the same in all dialects. */
  public static final int LOG = 1;

  /**
   * The schema version of a store that has the history tables. This is also the latest migration.
   */
  public static final int HISTORY = 2;

  /**
   * An offset that is added to the stored schema version while the store is a mirror. It makes
   * older versions of Rowan reject the store instead of accepting writes to it.
   */
  public static final int MIRROR = 100;

  /** The migration files, in order. The first one creates version 1. */
  public static final List<String> MIGRATIONS = List.of("V1__log.sql", "V2__history.sql");

  /** The table in which Flyway records Rowan's migrations. */
  public static final String MIGRATION_TABLE = "rowan_schema_history";

  private Schema() {}

  /** Returns whether a stored version marks the store as a mirror. */
  public static boolean isMirror(int stored) {
    return stored == MIRROR + LOG || stored == MIRROR + HISTORY;
  }

  /** Returns the schema version that a stored version represents, without the mirror marker. */
  public static int tableVersion(int stored) {
    return isMirror(stored) ? stored - MIRROR : stored;
  }

  /**
   * Returns whether a database needs a migration.
   *
   * @param found the schema version of the database; 0 if it has no tables yet
   * @param wanted the minimum required version
   * @throws LogException.Corrupt if the database was written by a newer version of Rowan
   */
  public static boolean needsMigration(int found, int wanted, String where)
      throws LogException.Corrupt {
    if (found > HISTORY) {
      throw new LogException.Corrupt(
          where
              + " has schema version "
              + found
              + ", written by a newer Rowan; this one knows versions up to "
              + HISTORY
              + ". Start the newer Rowan, or restore a backup",
          null);
    }
    return found < wanted;
  }

  /**
   * Runs the pending migrations. Instances that start at the same time wait for each other. The
   * transaction that creates the tables also creates the cluster id and the first head.
   *
   * @param dialect the directory that contains the migrations, such as {@code mysql}
   * @param version the last migration to run
   */
  public static void migrate(DataSource source, String dialect, int version)
      throws FlywayException {
    flyway(source, dialect).target(Integer.toString(version)).load().migrate();
  }

  /**
   * Runs the pending migrations in the given database schema, creating the schema if it is missing.
   *
   * @param version the last migration to run
   * @param schema the name of the schema, without quotes
   * @param callback takes part in the migrations' transactions
   */
  public static void migrate(
      DataSource source, String dialect, int version, String schema, Callback callback)
      throws FlywayException {
    flyway(source, dialect)
        .defaultSchema(schema)
        .callbacks(callback)
        .target(Integer.toString(version))
        .load()
        .migrate();
  }

  /**
   * Removes the record of a failed migration, so that the migration runs again. This is for
   * databases without transactional DDL, and the migration must be idempotent.
   */
  public static void repair(DataSource source, String dialect) throws FlywayException {
    flyway(source, dialect).load().repair();
  }

  private static FluentConfiguration flyway(DataSource source, String dialect) {
    return Flyway.configure(Schema.class.getClassLoader())
        .dataSource(source)
        .locations("classpath:dev/rowan/migrations/" + dialect)
        .table(MIGRATION_TABLE)
        .placeholders(Map.of("clusterId", Long.toString(newClusterId())))
        // The schema may contain other applications' tables. The caller has checked that their
        // names don't conflict with Rowan's.
        .baselineOnMigrate(true)
        .baselineVersion("0")
        .loggers("slf4j");
  }

  /** Generates a random, non-zero cluster id. */
  public static long newClusterId() {
    SecureRandom random = new SecureRandom();
    long id = 0;
    while (id == 0) {
      id = random.nextLong();
    }
    return id;
  }
}
