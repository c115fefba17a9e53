package dev.rowan.dialects.mysql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.dialects.LoadedLog;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.server.PasswordFile;
import dev.rowan.harness.Suite;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Suite.Databases
final class MysqlPasswordTest {
  @TempDir Path directory;

  @Test
  void newConnectionsUseRotatedPasswordFromFile() throws Exception {
    String database = Server.newDatabase();
    Path file = Files.writeString(directory.resolve("password"), "p-1-First\n");
    Server.execute("", "CREATE USER IF NOT EXISTS rowan_rotated");
    Server.execute("", "ALTER USER rowan_rotated IDENTIFIED BY 'p-1-First'");
    Server.execute("", "GRANT ALL ON *.* TO rowan_rotated");
    Map<String, String> login = new HashMap<>(Server.login("rowan_rotated", ""));
    login.remove("password");
    login.put(PasswordFile.OPTION, file.toString());

    try (RevisionLog log = Server.open(Server.host(), database, login)) {
      assertThat(log.head().revision()).isEqualTo(1);
      Server.execute("", "ALTER USER rowan_rotated IDENTIFIED BY 'p-2-Second'");
      Files.writeString(file, "p-2-Second\n");

      // Loading the log opens a new connection.
      assertThat(LoadedLog.from(log).head().revision()).isEqualTo(1);
    }
    Files.writeString(file, "s3cret");
    assertThatThrownBy(() -> Server.open(Server.host(), database, login))
        .isInstanceOf(LogException.Unavailable.class)
        .hasMessageNotContaining("s3cret");
  }
}
