package dev.rowan.harness;

import static org.awaitility.Awaitility.await;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;

/**
 * A database server and its asynchronous standby. They contain one database, which holds a Rowan
 * store.
 */
public final class ReplicatedDatabase implements AutoCloseable {
  private final String database;
  private DatabaseServer primary;
  private DatabaseServer standby;

  private ReplicatedDatabase(DatabaseServer primary, DatabaseServer standby, String database) {
    this.primary = primary;
    this.standby = standby;
    this.database = database;
  }

  public static ReplicatedDatabase postgres() {
    PostgresServer primary = PostgresServer.start();
    String database = primary.newDatabase();
    PostgresServer standby = primary.startStandby();
    return new ReplicatedDatabase(primary, standby, database);
  }

  public static ReplicatedDatabase mariaDb() {
    MariaDbServer primary = MariaDbServer.start("--server-id=1", "--log-bin=binlog", "--skip-ssl");
    MariaDbServer standby = MariaDbServer.start("--server-id=2", "--read-only", "--skip-ssl");
    standby.execute(
        "CHANGE MASTER TO MASTER_HOST='127.0.0.1', MASTER_USER='root', MASTER_SSL=0,"
            + " MASTER_SSL_VERIFY_SERVER_CERT=0, MASTER_USE_GTID=slave_pos, MASTER_PORT="
            + primary.port());
    standby.execute("START SLAVE");
    return new ReplicatedDatabase(primary, standby, primary.newDatabase());
  }

  public DatabaseServer primary() {
    return primary;
  }

  public DatabaseServer standby() {
    return standby;
  }

  /** Returns an endpoint that lists both hosts, with the original primary first. */
  public String endpoint() {
    return at(primary.port() + ",127.0.0.1:" + standby.port());
  }

  /** Returns the endpoint of one of the two servers. */
  public String endpoint(DatabaseServer server) {
    return at("" + server.port());
  }

  private String at(String ports) {
    return database.replaceFirst(":[0-9]+/", ":" + ports + "/");
  }

  public Connection connect(DatabaseServer server) throws SQLException {
    return server instanceof PostgresServer
        ? PostgresServer.connect(endpoint(server))
        : DriverManager.getConnection(
            endpoint(server).replace("mysql://root@", "jdbc:mariadb://")
                + "?user=root&sslMode=disable");
  }

  /** Returns the store's latest log position on the given server. */
  public long position(DatabaseServer server) throws SQLException {
    return number(server, "SELECT max(position) FROM head");
  }

  /**
   * Returns the number of Rowan instances that are registered in the database. Recovery after a
   * failover waits for these instances.
   */
  public long registeredInstances(DatabaseServer server) throws SQLException {
    return number(server, "SELECT count(*) FROM meta m WHERE m.blob = 'registered'");
  }

  private long number(DatabaseServer server, String query) throws SQLException {
    try (Connection connection = connect(server);
        Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery(query)) {
      result.next();
      return result.getLong(1);
    }
  }

  public void awaitReplication() throws SQLException {
    long position = position(primary);
    await().ignoreExceptions().until(() -> position(standby) >= position);
  }

  /**
   * Waits until the standby has caught up and then kills it, so that it misses all later commits.
   */
  public void stopReplication() throws SQLException {
    awaitReplication();
    standby.kill();
  }

  /** Kills the primary, and promotes the standby. */
  public void failOver() {
    primary.kill();
    if (!standby.isRunning()) {
      standby.startAgain();
    }
    promote();
  }

  /** Promotes the standby, whether or not the primary is still running. */
  public void promote() {
    if (standby instanceof MariaDbServer replica) {
      List.of("STOP SLAVE", "RESET SLAVE ALL", "SET GLOBAL read_only=0").forEach(replica::execute);
    } else {
      ((PostgresServer) standby).promote();
    }
  }

  /**
   * Restarts the failed primary as a standby of the promoted server. This works only for
   * PostgreSQL.
   */
  public void rejoinFailedPrimary() {
    DatabaseServer failed = primary;
    ((PostgresServer) failed).follow((PostgresServer) standby);
    primary = standby;
    standby = failed;
  }

  @Override
  public void close() {
    primary.close();
    standby.close();
  }
}
