package dev.rowan.dialects.sqlite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SqliteFileCheckTest {
  @TempDir Path directory;

  private Path file() {
    return directory.resolve("rowan.db");
  }

  private void execute(String sql) throws SQLException {
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file());
        Statement statement = connection.createStatement()) {
      statement.executeUpdate(sql);
    }
  }

  private void assertRejected(String naming) {
    String[] before = directory.toFile().list();

    assertThatThrownBy(() -> SqliteLog.open(file(), true))
        .isInstanceOf(LogException.Corrupt.class)
        .hasMessageContaining(naming);

    assertThat(directory.toFile().list()).containsExactlyInAnyOrder(before);
  }

  @ParameterizedTest
  @ValueSource(strings = {"rowan.db.lock", "rowan.db-journal", "rowan.db-wal", "rowan.db-shm"})
  void foreignCompanionFileIsRejectedAndLeftUnchanged(String name) throws Exception {
    Path theirs = Files.writeString(directory.resolve(name), "theirs");
    assertRejected(name + " is not Rowan's");
    assertThat(theirs).hasContent("theirs");

    Path target = Files.writeString(Files.move(theirs, directory.resolve("pid")), "1\n");
    Files.createSymbolicLink(theirs, target);
    assertRejected(name + " is not Rowan's");
    assertThat(target).hasContent("1");
  }

  @Test
  void openSucceedsDespiteLeftoverFilesOfDeletedStore() throws Exception {
    Path other = directory.resolve("other.db");
    try (RevisionLog _ = SqliteLog.open(other, true)) {
      for (String suffix : List.of(".lock", "-wal", "-shm")) {
        Files.copy(Path.of(other + suffix), Path.of(file() + suffix));
      }
    }

    SqliteLog.open(file(), true).close();
  }

  @Test
  void rejectingForeignDatabaseLeavesNoFilesBehind() throws Exception {
    execute("PRAGMA journal_mode = WAL; CREATE TABLE log (x)");

    assertRejected("another program");
    assertThat(ReadOnlyFile.findKine(file())).isNull();

    assertThat(directory.toFile().list()).containsExactly("rowan.db");
  }

  @Test
  void directoryIsRejectedAsDatabaseFile() throws Exception {
    Files.createDirectory(file());

    assertRejected("is not a regular file");
  }

  /**
   * Opening and closing a file just to read it would release the process's locks on it. The test
   * checks the kernel's list of locks.
   */
  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "only Linux lists locks in /proc")
  void failedSecondOpenDoesNotReleaseFileLock() throws Exception {
    Path locks = Path.of("/proc/locks");
    try (RevisionLog _ = SqliteLog.open(file(), true)) {
      assertThatThrownBy(() -> SqliteLog.open(file(), true)).hasMessageContaining("is in use");

      Object inode = Files.getAttribute(directory.resolve("rowan.db.lock"), "unix:ino");
      assertThat(Files.readString(locks)).contains(":" + inode + " ");
    }
  }

  @Test
  void conflictingForeignTableBlocksHistoryButNotStartup() throws Exception {
    SqliteLog.open(file(), true).close();
    execute("CREATE TABLE Moment (x)");

    try (RevisionLog log = SqliteLog.open(file(), true)) {
      assertThatThrownBy(() -> log.keepHistory(List.of()))
          .isInstanceOf(LogException.Corrupt.class)
          .hasMessageContaining("the table Moment is not Rowan's");

      execute("ALTER TABLE Moment RENAME TO theirs");
      assertThat(log.keepHistory(List.of()).state().completeFrom()).isEqualTo(1);
    }
  }
}
