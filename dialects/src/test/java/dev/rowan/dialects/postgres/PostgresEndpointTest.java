package dev.rowan.dialects.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.Outages;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.harness.PostgresServer;
import java.net.SocketTimeoutException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests endpoint options and libpq's environment variables against a server without TLS. */
final class PostgresEndpointTest {
  private static final String USER = "listed";
  private static final String SERVER = "postgres://postgres@" + Server.host() + "/";

  @TempDir Path directory;

  @BeforeAll
  static void create() throws Exception {
    Server.execute("postgres", "CREATE ROLE " + USER + " LOGIN CREATEDB PASSWORD 's3:cr\\t'");
    Server.askForPassword(USER);
  }

  private Endpoint.Postgres parse(String url, Map<String, String> env) {
    return (Endpoint.Postgres) Endpoint.parse(url, directory, Map.of(), env);
  }

  static String queryString(Endpoint.Postgres endpoint, String sql) throws SQLException {
    try (Connection connection = endpoint.server().source().getConnection();
        Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery(sql)) {
      result.next();
      return result.getString(1);
    }
  }

  private String socketDirectory() throws SQLException {
    return queryString(parse(SERVER + "postgres", Map.of()), "SHOW unix_socket_directories");
  }

  private Endpoint.Postgres overSocket(String query) throws SQLException {
    return parse(
        "postgres://postgres@/postgres?host=%s&port=%s%s"
            .formatted(socketDirectory(), Server.port(), query),
        Map.of());
  }

  @ParameterizedTest
  @CsvSource({
    "PGSSLMODE, verify-full",
    "PGSSLMODE, require",
    "PGCHANNELBINDING, require",
    "PGREQUIREAUTH, scram-sha-256"
  })
  void serverWithoutRequiredSecurityIsRejected(String variable, String value) {
    assertThatThrownBy(() -> parse(SERVER + "postgres", Map.of(variable, value)).open(false))
        .isInstanceOfSatisfying(
            LogException.class, e -> assertThat(Outages.isTransient(e)).isFalse())
        .hasMessageContaining(variable);
  }

  @Test
  void settingsArePassedToServerExceptSynchronousCommitOff() throws Exception {
    Endpoint.Postgres endpoint =
        parse(
            SERVER + "postgres?lock_timeout=7s&my.text=a%20b%5C&synchronous_commit=off",
            Map.of(
                "PGTZ", "Asia/Tokyo",
                "PGOPTIONS", "-c synchronous_commit=off --lock-timeout=1s -c work_mem=9MB"));

    String settings =
        queryString(
            endpoint,
            "SELECT array_to_string(array(SELECT current_setting(unnest(array['lock_timeout',"
                + " 'my.text', 'work_mem', 'TimeZone']))), '|')");

    assertThat(settings).isEqualTo("7s|a b\\|9MB|Asia/Tokyo");
    assertThat(
            queryString(
                endpoint, "SELECT source FROM pg_settings WHERE name = 'synchronous_commit'"))
        .isNotEqualTo("client");
    assertThat(endpoint.warnings())
        .hasSize(2)
        .allMatch(text -> text.contains("synchronous_commit"));
  }

  @Test
  void unknownServerSettingIsRejected() {
    assertThatThrownBy(() -> parse(SERVER + "postgres?lock_timout=1", Map.of()).open(false))
        .isInstanceOfSatisfying(
            LogException.class, e -> assertThat(Outages.isTransient(e)).isFalse())
        .hasMessageContaining("lock_timout");
  }

  @ParameterizedTest
  @CsvSource({"UTF-8, '', ''", "UTF-8, \uFEFF, ' '", "UTF-16LE, \uFEFF, ''"})
  void passfileToleratesByteOrderMarkUtf16AndTrailingSpace(
      Charset encoding, String mark, String space) throws Exception {
    String line = "localhost:%s:other:%s:s3\\:cr\\\\t".formatted(Server.port(), USER);
    Path file = directory.resolve("data");
    Files.write(file, (mark + line + space + "\r\n*:*:*:another:p").getBytes(encoding));
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("r--r--r--"));
    Files.createSymbolicLink(directory.resolve(".pgpass"), file);
    Map<String, String> env = Map.of("HOME", directory.toString(), "PGUSER", USER);

    assertThat(queryString(parse("postgres://" + Server.host() + "/postgres", env), "SELECT user"))
        .isEqualTo(USER);
  }

  @Test
  void errorMentionsPassfileIfNoLineMatches() throws Exception {
    Path file = Files.writeString(directory.resolve("passfile"), "elsewhere:*:*:*:s3cret\n");
    String url = "postgres://" + USER + "@" + Server.host() + "/postgres?passfile=" + file;

    assertThatThrownBy(() -> parse(url, Map.of()).open(false))
        .hasMessageContaining(file + " has no line for localhost:" + Server.port())
        .hasMessageNotContaining("s3cret");
  }

  @Test
  void largeValueRoundTripsOverUnixSocket() throws Exception {
    String large = "x".repeat(1 << 20);

    assertThat(
            queryString(overSocket(""), "SELECT '" + large + "' WHERE inet_client_addr() IS NULL"))
        .isEqualTo(large);
  }

  @Test
  void queryOverUnixSocketTimesOutIfServerDoesNotRespond() throws Exception {
    try (Connection connection = overSocket("").server().source().getConnection();
        Statement statement = connection.createStatement()) {
      connection.setNetworkTimeout(Runnable::run, 50);

      assertThatThrownBy(() -> statement.execute("SELECT pg_sleep(20)"))
          .hasRootCauseInstanceOf(SocketTimeoutException.class);
    }
  }

  @Test
  void requirepeerChecksOwnerOfServerProcess() throws Exception {
    assertThat(queryString(overSocket("&requirepeer=" + PostgresServer.systemUser()), "SELECT 1"))
        .isEqualTo("1");
    assertThatThrownBy(() -> overSocket("&requirepeer=another").open(false))
        .isInstanceOfSatisfying(
            LogException.class, e -> assertThat(Outages.isTransient(e)).isFalse())
        .hasMessageContaining("requirepeer=another");
  }

  @Test
  void missingSocketCausesTransientErrorWithItsPath() {
    assertThatThrownBy(() -> parse("postgres:///d?host=" + directory, Map.of()).open(false))
        .isInstanceOfSatisfying(
            LogException.class, e -> assertThat(Outages.isTransient(e)).isTrue())
        .hasMessageContaining(directory + "/.s.PGSQL.5432");
  }

  /** Creates a store and advances its head, as if it had been written to. */
  private static void fill(Endpoint.Postgres endpoint, String schema) throws Exception {
    endpoint.open(false).close();
    Server.execute(endpoint.database(), "UPDATE " + schema + ".head SET position = 7");
  }

  private static long position(Endpoint endpoint) throws LogException {
    try (RevisionLog log = endpoint.open(false)) {
      return log.head().position();
    }
  }

  @Test
  void existingStoreIsFoundDespiteStrayEnvironmentVariables() throws Exception {
    String other = Server.newDatabase();
    String url = "postgres://postgres@:" + Server.port();
    fill(parse(url + "?host=localhost", Map.of()), "public");

    assertThat(position(parse(SERVER, Map.of("PGDATABASE", other)))).isEqualTo(7);
    assertThat(position(parse(SERVER, Map.of("PGOPTIONS", "-c search_path=k3s")))).isEqualTo(7);
    assertThat(position(parse(url, Map.of("PGHOST", directory.toString())))).isEqualTo(7);
    assertThat(position(parse(url, Map.of("PGHOST", socketDirectory())))).isEqualTo(7);
    assertThat(parse(url, Map.of("PGHOST", directory.toString())).isInAlternativeLocation())
        .isTrue();
    assertThat(parse(SERVER + other, Map.of()).findStore(List.of())).isNull();

    fill(parse(SERVER + other, Map.of()), "public");
    assertThatThrownBy(() -> position(parse(SERVER, Map.of("PGDATABASE", other))))
        .hasMessageContainingAll("PGDATABASE", "/" + other, "/rowan");

    Server.execute("postgres", "DROP DATABASE rowan WITH (FORCE)");
    assertThat(position(parse(SERVER, Map.of("PGDATABASE", other)))).isEqualTo(7);
  }
}
