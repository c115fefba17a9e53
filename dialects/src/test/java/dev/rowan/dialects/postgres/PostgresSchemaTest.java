package dev.rowan.dialects.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.dialects.Batches;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.SharedLog;
import java.sql.Connection;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that Rowan finds its tables regardless of a connection's search path. */
final class PostgresSchemaTest {
  /** The ID of the default schema's advisory lock. */
  static final long WRITE_LOCK = 0x526f77616e547572L;

  private static final Duration SOON = Duration.ofMillis(100);

  private final String database = Server.newDatabase();

  @BeforeEach
  void create() throws Exception {
    Server.execute("postgres", "CREATE DATABASE " + database);
  }

  private SharedLog open() throws LogException {
    return Server.open(database);
  }

  private SharedLog open(String schema) throws LogException {
    Map<String, String> properties = new HashMap<>(Server.login());
    properties.put("currentSchema", schema);
    return Server.open(Server.host(), database, properties);
  }

  @Test
  void storesInTwoSchemasAreIndependent() throws Exception {
    try (SharedLog one = open("one");
        SharedLog other = open("Two");
        SharedLog another = open("two")) {
      assertThat(one.head().clusterId()).isNotEqualTo(other.head().clusterId());
      assertThat(other.awaitAppend(SOON)).isEqualTo(SharedLog.NO_NOTIFICATION);
      assertThat(another.awaitAppend(SOON)).isEqualTo(SharedLog.NO_NOTIFICATION);
      Batches ones = new Batches(one.head());
      Batches others = new Batches(other.head());

      assertThat(one.acquireWriteLock(one.head(), 100)).isNotNull();
      assertThat(other.acquireWriteLock(other.head(), 100)).as("each store has a turn").isNotNull();
      one.append(ones.next(ones.put("a", "1")));
      other.append(others.next(others.put("b", "1"), others.put("c", "1")));

      assertThat(one.head()).isEqualTo(ones.head());
      assertThat(another.awaitAppend(Duration.ofSeconds(20))).isEqualTo(others.head().position());
      assertThat(another.head()).isEqualTo(others.head());
      assertThat(one.size().bytes()).isPositive();
      one.defragment();
    }
  }

  /**
   * pg_dump leaves a pooled connection with an empty search path. In this test, every session has
   * an empty path.
   */
  @Test
  void logKeepsWorkingAfterSearchPathIsCleared() throws Exception {
    try (SharedLog log = open()) {
      Batches batches = new Batches(log.head());
      Server.execute("postgres", "ALTER DATABASE " + database + " SET search_path = ''");
      Server.endSessions(database);
      try (SharedLog named = open("public")) {
        named.append(batches.next(batches.put("a", "1")));

        // The first attempts may fail, because the server has closed the pooled connections.
        await().ignoreExceptions().until(() -> log.head().equals(batches.head()));
      }
    }
    assertThatThrownBy(this::open)
        .isInstanceOf(LogException.Unavailable.class)
        .hasMessageContaining("currentSchema");
  }

  /**
   * The user's default search path applies, not the path that another client set on the connection.
   */
  @Test
  void schemaIsFoundOnAConnectionWhosePathWasChanged() throws Exception {
    open().close();
    try (Connection connection = Server.connect(database)) {
      connection.createStatement().execute("SELECT set_config('search_path', '', false)");

      assertThat(PostgresSchema.find(connection, null).name()).isEqualTo("public");
    }
  }

  /**
   * A schema named after the user comes first in the search path. Creating such a schema must not
   * hide the existing store.
   */
  @Test
  void storeIsStillFoundAfterUserSchemaIsCreated() throws Exception {
    long clusterId;
    try (SharedLog log = open()) {
      clusterId = log.head().clusterId();
    }
    Server.execute(database, "CREATE SCHEMA postgres");

    try (SharedLog log = open()) {
      assertThat(log.head().clusterId()).isEqualTo(clusterId);
    }
  }

  /**
   * After a credential rotation, Rowan logs in as a new role that inherits from the original one.
   * The new role's search path doesn't include the store's schema.
   */
  @Test
  void roleWithDifferentSearchPathDoesNotCreateEmptyStore() throws Exception {
    String app = "app_" + database;
    Server.execute(
        database,
        ("CREATE ROLE %1$s LOGIN; CREATE ROLE %1$s_clone LOGIN IN ROLE %1$s;"
                + " CREATE SCHEMA AUTHORIZATION %1$s; GRANT ALL ON SCHEMA public TO %1$s")
            .formatted(app));
    long clusterId;
    try (SharedLog log = Server.open(Server.host(), database, Map.of("user", app))) {
      clusterId = log.head().clusterId();
    }
    Map<String, String> clone = new HashMap<>(Map.of("user", app + "_clone"));
    assertThatThrownBy(() -> Server.open(Server.host(), database, clone))
        .hasMessageContainingAll("the schema public", app + " has one", "currentSchema");

    Server.execute(database, "CREATE ROLE " + app + "_other LOGIN");
    Map<String, String> withoutUsage =
        Map.of("user", app + "_other", "currentSchema", app + ",public");
    assertThatThrownBy(() -> Server.open(Server.host(), database, withoutUsage))
        .hasMessageContaining(app + " has one");

    clone.put("currentSchema", app);
    try (SharedLog log = Server.open(Server.host(), database, clone)) {
      assertThat(log.head().clusterId()).isEqualTo(clusterId);
    }
    open("public").close();
    Map<String, String> byOptions = Map.of("user", "postgres", "options", "-c search_path=own");
    Server.execute(database, "CREATE SCHEMA own");
    Server.open(Server.host(), database, byOptions).close();
  }

  /**
   * The first releases didn't support schemas, but their instances must share the write lock with
   * newer instances.
   */
  @Test
  void defaultSchemaUsesSameWriteLockAsOlderReleases() throws Exception {
    try (SharedLog log = open();
        Connection older = Server.connect(database)) {
      older.setAutoCommit(false);
      older.createStatement().execute("SELECT pg_advisory_xact_lock(" + WRITE_LOCK + ")");

      assertThat(log.acquireWriteLock(log.head(), 100)).isNull();
    }
  }
}
