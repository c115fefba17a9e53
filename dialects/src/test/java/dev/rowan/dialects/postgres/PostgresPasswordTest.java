package dev.rowan.dialects.postgres;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests password rotation while Rowan is running. */
final class PostgresPasswordTest {
  private static final String USER = "rotating";

  @TempDir Path directory;
  private final String database = Server.newDatabase();
  private Path file;

  @BeforeAll
  static void create() throws Exception {
    Server.execute("postgres", "CREATE ROLE " + USER + " LOGIN CREATEDB");
    Server.askForPassword(USER);
  }

  @BeforeEach
  void first() throws Exception {
    file = directory.resolve("password");
    Files.writeString(file, "first\n");
    change("first");
  }

  private static void change(String password) throws Exception {
    Server.execute("postgres", "ALTER ROLE " + USER + " PASSWORD '" + password + "'");
  }

  private RevisionLog open(String options) throws LogException {
    String endpoint = "postgres://" + USER + "@" + Server.host() + "/" + database + options;
    return Endpoint.parse(endpoint, directory).open(false);
  }

  @Test
  void passwordFileIsReadForEachConnection() throws Exception {
    try (RevisionLog log = open("?password_file=" + file)) {
      change("second");
      Files.writeString(file, "second\n");
      Server.endSessions(database);

      await().ignoreExceptions().until(() -> log.head().revision() == 1);
    }
  }

  @Test
  void errorDoesNotRevealWrongPassword() throws Exception {
    Files.writeString(file, "s3cret");

    assertThatThrownBy(() -> open("?password_file=" + file))
        .isInstanceOf(LogException.Unavailable.class)
        .hasMessageContaining("password authentication failed")
        .hasMessageNotContaining("s3cret");
  }

  @Test
  void errorMentionsMissingPasswordFile() {
    assertThatThrownBy(() -> open("?password_file=/nowhere/password"))
        .isInstanceOf(LogException.Unavailable.class)
        .hasMessageContaining("password_file=/nowhere/password cannot be read");
  }

  /** Uses libpq's password file, which the driver can also locate through PGPASSFILE. */
  @Test
  void pgpassFileIsReadForEachConnection() throws Exception {
    Path all = directory.resolve("pgpass");
    Files.writeString(all, "*:*:*:" + USER + ":first\n");
    Files.setPosixFilePermissions(all, PosixFilePermissions.fromString("rw-------"));
    System.setProperty("org.postgresql.pgpassfile", all.toString());
    try (RevisionLog log = open("")) {
      change("second");
      Files.writeString(all, "*:*:*:" + USER + ":second\n");
      Server.endSessions(database);

      await().ignoreExceptions().until(() -> log.head().revision() == 1);
    } finally {
      System.clearProperty("org.postgresql.pgpassfile");
    }
  }
}
