package dev.rowan.dialects;

import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.FlywayException;
import org.flywaydb.core.api.configuration.FluentConfiguration;

/**
 * The version of the tables, and the migrations of database servers. Each dialect reads a
 * database's version by itself and calls Flyway only if the version is behind, because Flyway takes
 * 250 to 300 ms to start.
 */
public final class Schema {
  /** Version of a store that keeps no history. All dialects have the same. */
  public static final int LOG = 1;

  /** Version of a store with the history's tables, and of the newest migration. */
  public static final int HISTORY = 2;

  /**
   * Added to the stored version while the store follows another one. An older Rowan then rejects
   * the store, instead of serving it as its owner.
   */
  public static final int FOLLOWER = 100;

  /** The files of the migrations. The first one makes version 1. */
  public static final List<String> MIGRATIONS = List.of("V1__log.sql", "V2__history.sql");

  /** The table in which Flyway records Rowan's migrations. */
  public static final String RECORD = "rowan_schema_history";

  private Schema() {}

  /** Whether a stored version is that of a store which follows another one. */
  public static boolean isFollower(int stored) {
    return stored == FOLLOWER + LOG || stored == FOLLOWER + HISTORY;
  }

  /** The version of the tables that a stored version stands for. */
  public static int ofTables(int stored) {
    return isFollower(stored) ? stored - FOLLOWER : stored;
  }

  /**
   * Whether a database needs a migration.
   *
   * @param found the database's version; 0 if it has no tables yet
   * @param wanted the version that it should have at least
   * @throws LogException.Corrupt if a newer Rowan has written it
   */
  public static boolean behind(int found, int wanted, String where) throws LogException.Corrupt {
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
   * Runs the missing migrations. Instances that start at the same time wait for each other. The
   * transaction that creates the tables also creates the cluster id and the first head.
   *
   * @param dialect the directory of the migrations, such as {@code mysql}
   * @param version the last migration to run
   */
  public static void migrate(DataSource source, String dialect, int version)
      throws FlywayException {
    flyway(source, dialect).target(Integer.toString(version)).load().migrate();
  }

  /**
   * Runs the missing migrations in a schema of the database, which is created if it is missing.
   *
   * @param version the last migration to run
   * @param schema its name, without quotes
   */
  public static void migrate(DataSource source, String dialect, int version, String schema)
      throws FlywayException {
    flyway(source, dialect)
        .defaultSchema(schema)
        .target(Integer.toString(version))
        .load()
        .migrate();
  }

  /**
   * Forgets a failed migration, so that it runs again. For databases that can't roll back the
   * creation of tables, and for migrations that may run twice.
   */
  public static void repair(DataSource source, String dialect) throws FlywayException {
    flyway(source, dialect).load().repair();
  }

  private static FluentConfiguration flyway(DataSource source, String dialect) {
    return Flyway.configure(Schema.class.getClassLoader())
        .dataSource(source)
        .locations("classpath:dev/rowan/migrations/" + dialect)
        .table(RECORD)
        .placeholders(Map.of("clusterId", Long.toString(newClusterId())))
        // The schema may hold tables of other programs. The caller has checked their names.
        .baselineOnMigrate(true)
        .baselineVersion("0")
        .loggers("slf4j");
  }

  /** Draws a cluster id; never 0. */
  public static long newClusterId() {
    SecureRandom random = new SecureRandom();
    long id = 0;
    while (id == 0) {
      id = random.nextLong();
    }
    return id;
  }
}
