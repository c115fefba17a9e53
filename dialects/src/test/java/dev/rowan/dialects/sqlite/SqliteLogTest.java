package dev.rowan.dialects.sqlite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.BulkLoadContract;
import dev.rowan.dialects.DatabaseLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LoadedLog;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRowsContract;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.RevisionLogContract;
import dev.rowan.dialects.ScannedLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SqliteLogTest extends RevisionLogContract<DatabaseLog>
    implements BulkLoadContract, MetaRowsContract {
  @TempDir Path directory;

  @Override
  public DatabaseLog open() throws LogException {
    return SqliteLog.open(file(), true);
  }

  private Path file() {
    return directory.resolve("new").resolve("state.db");
  }

  private static void execute(Path file, String sql) throws SQLException {
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file);
        Statement statement = connection.createStatement()) {
      statement.executeUpdate(sql);
    }
  }

  @Test
  void filesAreAccessibleOnlyToTheirOwner() throws IOException {
    for (String name : List.of("state.db", "state.db-wal", "state.db.lock")) {
      assertThat(Files.getPosixFilePermissions(file().resolveSibling(name)))
          .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }
    assertThat(Files.getPosixFilePermissions(directory.resolve("new")))
        .isEqualTo(PosixFilePermissions.fromString("rwx------"));
  }

  /**
   * Kubernetes grants access to a volume's files through a group, so Rowan may not own the lock
   * file. Only the owner can change a file's mode.
   */
  @Test
  void existingLockFileKeepsItsMode() throws Exception {
    Path lock = file().resolveSibling("state.db.lock");
    log.close();
    Files.setPosixFilePermissions(lock, PosixFilePermissions.fromString("rw-rw----"));

    log = open();

    assertThat(Files.getPosixFilePermissions(lock))
        .isEqualTo(PosixFilePermissions.fromString("rw-rw----"));
  }

  @Test
  void secondOpenFailsAndReportsFileNameAndPid() throws IOException {
    Path alias = directory.resolve("alias.db");
    Files.createSymbolicLink(alias, file());

    for (Path name : List.of(file(), alias)) {
      assertThatThrownBy(() -> SqliteLog.open(name, true))
          .isInstanceOf(LogException.Unavailable.class)
          .hasMessageContaining(file().toString())
          .hasMessageContaining(Long.toString(ProcessHandle.current().pid()));
    }
  }

  /**
   * Simulates a restore while Rowan is running. Any write acknowledged after that would be missing
   * at the next startup.
   */
  @Test
  void appendFailsAfterFileIsMovedOrReplaced() throws Exception {
    Path aside = directory.resolve("aside.db");
    Batch batch = batches.next(batches.put("a", "1"));
    Files.move(file(), aside);
    assertThatThrownBy(() -> log.append(batch))
        .isInstanceOf(LogException.Unavailable.class)
        .hasMessageContaining("was deleted or replaced");
    Files.copy(aside, file());
    assertThatThrownBy(() -> log.append(batch))
        .isInstanceOf(LogException.Unavailable.class)
        .hasMessageContaining("the name now refers to a different file");
    assertThatThrownBy(() -> ScannedLog.from(log)).isInstanceOf(LogException.Unavailable.class);

    Files.move(aside, file(), StandardCopyOption.REPLACE_EXISTING);
    log.append(batch);
  }

  /** The row that was superseded is current again in the restored backup. */
  @Test
  void backupRestoredIntoOpenFileIsNotPruned() throws Exception {
    Path backup = directory.resolve("backup.db");
    LogRow old = batches.put("a", "1");
    log.append(batches.next(old));
    execute(file(), "backup to '" + backup + "'");
    log.append(batches.next(batches.put("a", "2")));
    long[] ids = {old.id()};

    execute(file(), "restore from '" + backup + "'");

    // The refusal is permanent.
    for (int attempt = 0; attempt < 2; attempt++) {
      assertThatThrownBy(() -> log.prune(ids))
          .isInstanceOf(LogException.Corrupt.class)
          .hasMessageContaining("was changed by another program");
    }
    assertThat(log.rows(ids)).containsExactly(old);
  }

  @Test
  void appendFailsAfterRestoreOfAnotherStoreAtSamePosition() throws Exception {
    log.append(batches.next(batches.put("a", "1")));

    execute(file(), "UPDATE head SET token = token + 1000");

    assertThatThrownBy(() -> log.append(batches.next(batches.put("a", "2"))))
        .isInstanceOf(LogException.Corrupt.class)
        .hasMessageContaining("was changed by another program");
  }

  @Test
  void reopenedWriterRefusesHeadThatItDidNotWrite() throws Exception {
    // An abandoned bulk load closes the write connection, as an error does.
    log.beginBulkLoad().close();

    execute(file(), "UPDATE head SET position = position + 5, token = token + 1000");

    assertThatThrownBy(() -> log.prune(new long[] {batches.put("a", "1").id()}))
        .isInstanceOf(LogException.Corrupt.class)
        .hasMessageContaining("was changed by another program");
  }

  @Test
  void foreignDatabaseIsRejectedAndLeftUnchanged() throws Exception {
    Path foreign = directory.resolve("foreign.db");
    execute(foreign, "CREATE TABLE theirs (x)");
    byte[] before = Files.readAllBytes(foreign);

    assertThatThrownBy(() -> SqliteLog.open(foreign, true))
        .isInstanceOf(LogException.Corrupt.class)
        .hasMessageContaining("another program");

    assertThat(Files.readAllBytes(foreign)).isEqualTo(before);
    assertThat(directory.resolve("foreign.db-wal")).doesNotExist();
  }

  /** The other program may use a persistent journal, or be in the middle of a write. */
  @Test
  void foreignDatabaseWithJournalIsRejectedAndLeftUnchanged() throws Exception {
    Path foreign = directory.resolve("foreign.db");
    Path journal = directory.resolve("foreign.db-journal");
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + foreign);
        Statement statement = connection.createStatement()) {
      statement.execute("PRAGMA journal_mode = PERSIST");
      statement.execute("CREATE TABLE theirs (x)");
      byte[] before = Files.readAllBytes(foreign);
      assertThat(journal).isNotEmptyFile();

      assertRejectedAsForeign(foreign);
      assertThat(Files.readAllBytes(foreign)).isEqualTo(before);

      statement.execute("BEGIN");
      statement.execute("INSERT INTO theirs VALUES (1)");
      byte[] hot = Files.readAllBytes(journal);
      assertRejectedAsForeign(foreign);
      assertThat(Files.readAllBytes(journal)).isEqualTo(hot);
      statement.execute("COMMIT");
    }
    assertThat(directory.resolve("foreign.db-wal")).doesNotExist();
  }

  /** Another program may write to an empty file right after Rowan has checked it. */
  @Test
  void openFailsIfAnotherProgramInitializesFileConcurrently() throws Exception {
    Path foreign = directory.resolve("foreign.db");
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + foreign);
        Statement statement = connection.createStatement();
        ExecutorService threads = Executors.newSingleThreadExecutor()) {
      statement.execute("BEGIN IMMEDIATE");
      statement.execute("CREATE TABLE theirs (x)");
      assertThat(foreign).isEmptyFile();

      Future<?> opening = threads.submit(() -> assertRejectedAsForeign(foreign));
      await().until(() -> Files.exists(directory.resolve("foreign.db.lock")));
      statement.execute("COMMIT");

      opening.get();
    }
  }

  private static void assertRejectedAsForeign(Path file) {
    assertThatThrownBy(() -> SqliteLog.open(file, true))
        .isInstanceOf(LogException.Corrupt.class)
        .hasMessageContaining("another program");
  }

  /** Simulates the files left behind by a kill or a power failure during the first transaction. */
  @Test
  void interruptedCreationIsCompleted() throws Exception {
    Path whole = directory.resolve("whole.db");
    byte[] journal;
    byte[] database;
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + whole);
        Statement statement = connection.createStatement()) {
      statement.execute("PRAGMA cache_spill = 1");
      statement.execute("BEGIN");
      statement.execute("PRAGMA application_id = " + SqliteFileCheck.APPLICATION_ID);
      statement.execute("CREATE TABLE large (x)");
      statement.execute("INSERT INTO large VALUES (zeroblob(10000000))");
      journal = Files.readAllBytes(directory.resolve("whole.db-journal"));
      database = Files.readAllBytes(whole);
      statement.execute("ROLLBACK");
    }
    assertThat(database).isNotEmpty();
    for (byte[] left : List.of(database, new byte[4096], new byte[0])) {
      Path cut = directory.resolve("cut" + left.length + ".db");
      Files.write(cut, left);
      Files.write(cut.resolveSibling(cut.getFileName() + "-journal"), journal);

      try (RevisionLog opened = SqliteLog.open(cut, true)) {
        assertThat(opened.head().revision()).isEqualTo(1);
      }
    }
  }

  /** Simulates how Litestream and the SQLite shell access the file. */
  @Test
  void otherProgramsCanWriteAndCheckpointBetweenBatches() throws Exception {
    fill(10);
    log.idle();
    log.append(batches.next(batches.put("a", "1")));

    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file());
        Statement statement = connection.createStatement()) {
      statement.execute("PRAGMA busy_timeout = 0");
      statement.execute("CREATE TABLE theirs (x)");
      try (ResultSet result = statement.executeQuery("PRAGMA wal_checkpoint(RESTART)")) {
        assertThat(result.getInt("busy")).isZero();
      }
      statement.execute("BEGIN IMMEDIATE");
      Batch batch = batches.next(batches.put("b", "1"));
      try (ExecutorService threads = Executors.newSingleThreadExecutor()) {
        Future<?> appending =
            threads.submit(() -> {
              log.append(batch);
              return batch;
            });
        statement.execute("INSERT INTO theirs VALUES (1)");
        statement.execute("COMMIT");
        appending.get();
      }
    }

    assertThat(log.head()).isEqualTo(batches.head());
    assertThat(LoadedLog.from(log).head()).isEqualTo(batches.head());
  }

  @Test
  void copyCreatedByVacuumIntoOpensNormally() throws Exception {
    fill(10);
    Path copy = directory.resolve("copy.db");
    execute(file(), "VACUUM INTO '" + copy + "'");

    try (RevisionLog opened = SqliteLog.open(copy, true)) {
      assertThat(opened.head()).isEqualTo(log.head());
      assertThat(directory.resolve("copy.db-wal")).exists();
    }
  }

  @Test
  void nonDatabaseFileIsRejected() throws Exception {
    Path text = Files.writeString(directory.resolve("text.db"), "x".repeat(5000));

    assertThatThrownBy(() -> SqliteLog.open(text, true))
        .isInstanceOf(LogException.Corrupt.class)
        .hasMessageContaining("not a SQLite database");
  }

  @Test
  void fileWithNewerSchemaVersionIsRejected() throws Exception {
    log.close();
    execute(file(), "PRAGMA user_version = 7");

    assertThatThrownBy(this::open)
        .isInstanceOf(LogException.Corrupt.class)
        .hasMessageContaining("version 7")
        .hasMessageContaining("up to 2");
  }

  @Test
  void overwrittenPagesAreReportedAsCorruption() throws Exception {
    fill(2_000);
    log.close();
    byte[] bytes = Files.readAllBytes(file());
    for (int i = 8 * 4096; i < bytes.length - 4096; i++) {
      bytes[i] = (byte) 0xA5;
    }
    Files.write(file(), bytes);

    assertDamaged();
  }

  @Test
  void truncatedFileIsReportedAsCorruption() throws Exception {
    fill(2_000);
    log.close();
    byte[] bytes = Files.readAllBytes(file());
    Files.write(file(), Arrays.copyOf(bytes, bytes.length / 8192 * 4096));

    assertDamaged();
  }

  @Test
  void missingRevisionIsReportedAsCorruption() throws Exception {
    fill(10);
    log.close();
    execute(file(), "DELETE FROM log WHERE id = " + (5L << 22));

    assertDamaged();
  }

  /** With a step duration of zero, each row is read in a separate snapshot. */
  @Test
  void multiStepScanIgnoresRowsAppendedAfterItStarted() throws Exception {
    List<LogRow> rows = fill(10);
    Head before = log.head();
    ScannedLog.Collecting collecting =
        new ScannedLog.Collecting(() -> true) {
          @Override
          public void row(LogRow row) {
            super.row(row);
            fillUnchecked();
          }
        };

    ((SqliteLog) log).scan(Long.MAX_VALUE, Duration.ZERO, collecting);

    assertThat(collecting.scanned()).isEqualTo(new ScannedLog(before, List.of(), rows));
    assertThat(log.head().revision()).isEqualTo(before.revision() + 10);
  }

  @Test
  void idleMaintenanceReturnsFreeSpaceToFileSystem() throws Exception {
    List<LogRow> rows = fill(4_000);
    long before = log.size().bytesInUse();
    for (int i = 0; i + 1000 <= 4_000; i += 1000) {
      log.prune(rows.subList(i, i + 1000).stream().mapToLong(LogRow::id).toArray());
    }
    assertThat(log.size().bytesInUse()).isLessThan(log.size().bytes() / 2);

    Path wal = file().resolveSibling("state.db-wal");
    await()
        .until(() -> {
          log.idle();
          return Files.size(file()) < before / 2 && Files.size(wal) == 0;
        });
  }

  /**
   * The WAL grows while a reader needs an old snapshot, and stops growing once the reader has
   * finished.
   */
  @Test
  void walWrapsAroundUnderContinuousWrites() throws Exception {
    Path wal = file().resolveSibling("state.db-wal");
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file());
        Statement statement = connection.createStatement()) {
      statement.execute("BEGIN");
      statement.executeQuery("SELECT * FROM head").next();
      while (Files.size(wal) < 40 << 20) {
        fill(1_000);
      }
      statement.execute("COMMIT");
    }
    await()
        .pollInterval(Duration.ZERO)
        .until(() -> {
          long before = Files.size(wal);
          fill(100);
          return Files.size(wal) == before; // The WAL has wrapped around.
        });
  }

  private void fillUnchecked() {
    try {
      fill(1);
    } catch (LogException e) {
      throw new AssertionError(e);
    }
  }

  private List<LogRow> fill(int count) throws LogException {
    List<LogRow> rows = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      rows.add(batches.put("key" + i, "v".repeat(1000)));
    }
    log.append(batches.next(rows));
    return rows;
  }

  /** Asserts that the damage is detected when the file is opened or loaded. */
  private void assertDamaged() {
    assertThatThrownBy(
            () -> {
              log = open();
              LoadedLog.from(log);
            })
        .isInstanceOf(LogException.Corrupt.class)
        .hasMessageContaining("damaged")
        .hasMessageContaining("estore a backup");
  }
}
