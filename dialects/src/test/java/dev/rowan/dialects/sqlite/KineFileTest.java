package dev.rowan.dialects.sqlite;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.dialects.Batches;
import dev.rowan.dialects.KineSummary;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.StoreSummary;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

final class KineFileTest {
  private static final KineSummary KINE = new KineSummary(1, 1);

  @TempDir Path dir;
  private Path named;
  private Path staging;

  private static final class Crash extends RuntimeException {}

  @BeforeEach
  void name() {
    named = dir.resolve("state.db");
    staging = dir.resolve("state.db.rowan");
  }

  private static Connection connect(Path file) throws SQLException {
    return DriverManager.getConnection("jdbc:sqlite:" + file);
  }

  private static void execute(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  /** Runs the statements that kine executes at startup, and creates one key. */
  private static void startKine(Connection kine) throws SQLException {
    execute(
        kine,
        "CREATE TABLE IF NOT EXISTS kine (id INTEGER PRIMARY KEY, name TEXT, deleted INTEGER)");
    execute(kine, "CREATE INDEX IF NOT EXISTS kine_name_index ON kine (name)");
    execute(kine, "INSERT INTO kine VALUES (NULL, '/a', 0)");
  }

  private static void writeKine(Path file) throws SQLException {
    try (Connection kine = connect(file)) {
      execute(kine, "PRAGMA journal_mode = WAL");
      startKine(kine);
    }
  }

  private static StoreSummary writeStore(Path file) throws LogException {
    try (RevisionLog log = SqliteLog.open(file, false)) {
      Batches batches = new Batches(log.head());
      log.append(batches.next(batches.put("k", "v")));
    }
    return requireNonNull(store(file));
  }

  private static @Nullable StoreSummary store(Path file) throws LogException {
    return ReadOnlyFile.findStore(file, List.of());
  }

  @Test
  void replacementContinuesAfterACrashAtEachStep() throws Exception {
    int crashes = 0;
    for (boolean crashed = true; crashed; crashes++) {
      Path directory = Files.createDirectory(dir.resolve("crash" + crashes));
      Path file = directory.resolve("state.db");
      var kineFile = new KineFile(file);
      writeKine(file);
      StoreSummary store = writeStore(kineFile.staging());

      crashed = crashesAfter(crashes, file);
      kineFile.recover();
      if (Files.exists(kineFile.staging())) {
        assertThat(kineFile.replace(() -> true)).isTrue();
      }

      assertThat(store(file)).isEqualTo(store);
      assertThat(Files.exists(kineFile.staging(), LinkOption.NOFOLLOW_LINKS)).isFalse();
      assertThat(ReadOnlyFile.findKine(directory.resolve("state.db.kine"))).isEqualTo(KINE);
      assertThat(directory.resolve("state.db.kine.2")).doesNotExist();
    }
    assertThat(crashes).as("two steps, and a run without a crash").isEqualTo(3);
  }

  private static boolean crashesAfter(int steps, Path file) throws LogException {
    var done = new AtomicInteger();
    Runnable crash =
        () -> {
          if (done.getAndIncrement() == steps) {
            throw new Crash();
          }
        };
    try {
      return !new KineFile(file, crash).replace(() -> true);
    } catch (Crash e) {
      return true;
    }
  }

  @Test
  void replacementPreservesUncheckpointedWrites() throws Exception {
    Path live = Files.createDirectory(dir.resolve("live"));
    StoreSummary store;
    try (Connection kine = connect(live.resolve("state.db"));
        RevisionLog log = SqliteLog.open(live.resolve("state.db.rowan"), false)) {
      execute(kine, "PRAGMA journal_mode = WAL");
      startKine(kine);
      Batches batches = new Batches(log.head());
      log.append(batches.next(batches.put("k", "v")));
      store = store(live.resolve("state.db.rowan"));
      for (String name :
          List.of("state.db", "state.db-wal", "state.db.rowan", "state.db.rowan-wal")) {
        Files.copy(live.resolve(name), dir.resolve(name));
      }
    }

    assertThat(new KineFile(named).replace(() -> true)).isTrue();

    assertThat(store(named)).isNotNull().isEqualTo(store);
    assertThat(ReadOnlyFile.findKine(dir.resolve("state.db.kine"))).isEqualTo(KINE);
    assertThat(Files.exists(staging, LinkOption.NOFOLLOW_LINKS)).isFalse();
  }

  @Test
  void fileOpenInAnotherConnectionIsNotReplaced() throws Exception {
    writeKine(named);
    StoreSummary store = writeStore(staging);

    try (Connection idle = connect(named)) {
      execute(idle, "SELECT * FROM kine");

      assertThatThrownBy(() -> new KineFile(named).replace(() -> true))
          .hasMessageContaining("another process has " + named + " open");
    }

    assertThat(ReadOnlyFile.findKine(named)).isEqualTo(KINE);
    assertThat(store(staging)).isEqualTo(store);
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void fileIsNotReplacedWhileAnotherProcessHasItOpenWithoutLock() throws Exception {
    writeKine(named);
    var _ = writeStore(staging);
    Process holder =
        new ProcessBuilder("cat")
            .redirectOutput(ProcessBuilder.Redirect.appendTo(named.toFile()))
            .start();

    try {
      assertThatThrownBy(() -> new KineFile(named).replace(() -> true))
          .hasMessageContaining("another process has " + named + " open");
    } finally {
      holder.destroy();
    }
  }

  @Test
  void concurrentKineWritePreventsFileReplacement() throws Exception {
    writeKine(named);
    var _ = writeStore(staging);
    KineFile.Check racing =
        () -> {
          assertThatCode(() -> writeKine(named)).doesNotThrowAnyException();
          return true;
        };

    assertThat(new KineFile(named).replace(() -> false)).isFalse();
    assertThat(new KineFile(named).replace(racing)).isFalse();

    assertThat(ReadOnlyFile.findKine(named)).isEqualTo(new KineSummary(2, 2));
  }

  @Test
  void secondReplacementKeepsFirstBackupOfKineFile() throws Exception {
    var file = new KineFile(named);
    writeKine(named);
    var _ = writeStore(staging);
    assertThat(file.replace(() -> true)).isTrue();
    Files.delete(named);
    writeKine(named);
    writeKine(named);

    assertThat(file.clearStaging(() -> true)).isTrue();
    StoreSummary second = writeStore(staging);
    assertThat(file.replace(() -> true)).isTrue();

    assertThat(store(named)).isEqualTo(second);
    assertThat(ReadOnlyFile.findKine(dir.resolve("state.db.kine"))).isEqualTo(KINE);
    assertThat(ReadOnlyFile.findKine(requireNonNull(file.preservedFile())))
        .isEqualTo(new KineSummary(2, 2));
  }

  @Test
  void backupOfKineFileGetsNextHigherNumber() throws Exception {
    writeKine(dir.resolve("state.db.kine.2"));
    writeKine(named);
    var _ = writeStore(staging);

    assertThat(new KineFile(named).replace(() -> true)).isTrue();

    assertThat(new KineFile(named).preservedFile()).hasFileName("state.db.kine.3");
  }

  @Test
  void replacementThroughSymlinkReplacesItsTarget() throws Exception {
    Path real = Files.createDirectory(dir.resolve("volume")).resolve("real.db");
    writeKine(real);
    Files.createSymbolicLink(named, real);
    StoreSummary store = writeStore(staging);

    assertThat(new KineFile(named).replace(() -> true)).isTrue();

    assertThat(named).isSymbolicLink();
    assertThat(store(real)).isEqualTo(store);
  }

  @Test
  void stagedStoreBehindRelativeSymlinkStaysOnItsVolume() throws Exception {
    Path real = Files.createDirectories(dir.resolve("a/volume")).resolve("real.db");
    writeKine(real);
    Files.createSymbolicLink(named, dir.relativize(real));
    Path big = Files.createDirectory(dir.resolve("big")).resolve("store.db");
    StoreSummary store = writeStore(big);
    Files.createSymbolicLink(staging, dir.relativize(big));

    assertThat(new KineFile(named).replace(() -> true)).isTrue();

    assertThat(store(named)).isEqualTo(store).isEqualTo(store(staging)).isEqualTo(store(big));
  }

  @Test
  void kineCannotStartOnRowanFile() throws Exception {
    var _ = writeStore(named);

    assertThatThrownBy(() -> writeKine(named)).hasMessageContaining("views may not be indexed");
  }

  @Test
  void installingGuardRenamesExistingKineTable() throws Exception {
    var _ = writeStore(named);
    try (Connection kine = connect(named)) {
      execute(kine, "DROP VIEW kine");
      startKine(kine);

      KineGuard.install(named);

      assertThatThrownBy(() -> startKine(kine)).hasMessageContaining("views may not be indexed");
      try (Statement statement = kine.createStatement()) {
        assertThat(DatabaseFile.number(statement, "SELECT count(*) FROM kine_unused_1")).isOne();
      }
    }
  }
}
