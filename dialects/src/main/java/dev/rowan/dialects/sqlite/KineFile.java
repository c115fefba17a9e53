package dev.rowan.dialects.sqlite;

import dev.rowan.dialects.KineSummary;
import dev.rowan.dialects.KineWriter;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.sql.Sql;
import dev.rowan.support.DurableFiles;
import dev.rowan.support.FileErrors;
import dev.rowan.support.PrivateFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteDataSource;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteOpenMode;

/**
 * Replaces kine's SQLite file with a Rowan store, so that existing backup jobs continue to copy the
 * current data. Used by a single thread.
 *
 * <p>The store is built in a staging file. Earlier versions served the store directly from that
 * file. Each step is a single atomic change to the directory, so after a crash the next startup can
 * resume:
 *
 * <pre>
 *                 state.db  state.db.kine  state.db.rowan
 * before          kine      -              store
 * keep kine's     kine      kine           store
 * move the store  store     kine           -
 * </pre>
 *
 * <p>Nothing remains under the staging file's name, so that a backup job that still refers to it
 * fails visibly. Release 0.2 left a link there, which {@link #tidy} deletes.
 */
public final class KineFile {
  private static final Logger LOG = LoggerFactory.getLogger(KineFile.class);

  private static final String STAGING = ".rowan";
  private static final String WAL = "-wal";

  /** The suffixes of the companion files that SQLite keeps next to a database. */
  private static final List<String> COMPANIONS = List.of(WAL, "-shm", "-journal");

  private static final int BUSY_TIMEOUT_MILLIS = 2_000;

  /**
   * An upper bound on the time between two reads by a running kine server, which polls its file
   * every second.
   */
  private static final Duration KINE_POLL_WAIT = Duration.ofMillis(2_500);

  /** The maximum number of symbolic links that Linux follows. */
  private static final int LINKS_MAX = 40;

  private final Path named;
  private final Path staging;
  private final Runnable afterStep;

  /**
   * Confirms that the reason for changing the files still applies, since another Rowan process may
   * have changed them first. It runs once the file locks are held.
   */
  public interface Check {
    boolean passes() throws LogException;
  }

  public KineFile(Path named) {
    this(named, () -> {});
  }

  /**
   * @param afterStep lets tests simulate a crash
   */
  KineFile(Path named, Runnable afterStep) {
    this.named = named;
    this.staging = withSuffix(named, STAGING);
    this.afterStep = afterStep;
  }

  /**
   * Returns the kine file that a staging file belongs to, or null if the path isn't a staging file.
   */
  public static @Nullable Path ofStaging(Path file) {
    String name = String.valueOf(file.getFileName());
    return name.endsWith(STAGING) && !name.equals(STAGING)
        ? file.resolveSibling(name.substring(0, name.length() - STAGING.length()))
        : null;
  }

  /** Returns write access to kine's table in a file, which must not be a Rowan store. */
  public static KineWriter.Access access(Path file) throws LogException {
    if (ReadOnlyFile.findStore(file, List.of()) != null) {
      String message =
          file + " is a Rowan store: move it away with its -wal file, or choose another file";
      throw new LogException.Unavailable(message, new SQLException(message));
    }
    try {
      if (Files.notExists(file)) {
        Files.createFile(target(file), PrivateFiles.FILE);
      }
    } catch (IOException e) {
      throw new LogException.Unavailable("creating " + file + ": " + FileErrors.describe(e), e);
    }
    SQLiteDataSource source = new SQLiteDataSource(config());
    source.setUrl("jdbc:sqlite:" + file.toAbsolutePath());
    return new KineWriter.Access(
        source, Sql.Dialect.SQLITE, file.toString(), ReadOnlyFile::translate, _ -> {});
  }

  /** Returns the database file together with its existing companion files. */
  public static List<Path> withCompanions(Path database) {
    return Stream.concat(
            Stream.of(database),
            COMPANIONS.stream().map(suffix -> withSuffix(database, suffix)).filter(Files::exists))
        .toList();
  }

  public Path staging() {
    return staging;
  }

  /** Returns whether the staging path is just a symbolic link to the configured database file. */
  public boolean isLinked() {
    return Files.isSymbolicLink(staging) && target(staging).equals(target(named));
  }

  /** Returns the latest preserved copy of kine's file, or null if there is none. */
  public @Nullable Path preservedFile() {
    int number = latestPreservedNumber();
    return number == 0 ? null : preservedFile(number);
  }

  /**
   * Returns the highest numeric suffix among the preserved copies of kine's file, or 0 if there are
   * none. Copies with lower numbers may have been deleted.
   */
  private int latestPreservedNumber() {
    Path first = preservedFile(1);
    var numbered = Pattern.compile(Pattern.quote(first.getFileName() + ".") + "([0-9]{1,9})");
    String[] names = first.resolveSibling("").toFile().list();
    return Stream.of(names == null ? new String[0] : names)
        .map(numbered::matcher)
        .filter(Matcher::matches)
        .mapToInt(name -> Integer.parseInt(name.group(1)))
        .max()
        .orElse(Files.exists(first) ? 1 : 0);
  }

  private Path preservedFile(int number) {
    return withSuffix(target(named), number == 1 ? ".kine" : ".kine." + number);
  }

  /**
   * Completes any step that a crash interrupted, so that both files can be read. Doesn't change any
   * data.
   *
   * @throws LogException.Corrupt if a restore through the link may have left a stale WAL
   */
  public void recover() throws LogException {
    checkWal();
    try {
      for (Path file : List.of(target(named), target(staging))) {
        if (Files.exists(withSuffix(file, "-journal")) && !ReadOnlyFile.isMissing(file)) {
          try (Connection connection = connect(file)) {
            // The first read rolls back an interrupted transaction.
            var _ = ReadOnlyFile.kine(connection);
          }
        }
      }
      if (!isLinked() && Files.isSymbolicLink(withSuffix(staging, WAL))) {
        // Otherwise a store that is restored to the staging file would use the other file's WAL.
        Files.delete(withSuffix(staging, WAL));
      }
    } catch (IOException | SQLException e) {
      throw new LogException.Unavailable("recovering " + named + ": " + e, e);
    }
  }

  /**
   * Throws if a backup was restored through the staging file's symlink, which may leave a stale
   * WAL. A restore tool deletes the WAL and then overwrites the database. Given the symlink's name,
   * it deletes only the link to the WAL, so SQLite would apply the real WAL to the restored
   * database.
   */
  private void checkWal() throws LogException.Corrupt {
    Path wal = withSuffix(target(named), WAL);
    Path link = withSuffix(staging, WAL);
    if (isLinked()
        && Files.notExists(link, LinkOption.NOFOLLOW_LINKS)
        && wal.toFile().length() > 0) {
      throw new LogException.Corrupt(
          ("%s was deleted, but it was only a link to %s. If you have restored a backup to %s,"
                  + " delete that WAL too. Otherwise delete the link %s, and keep the WAL")
              .formatted(link, wal, staging, staging),
          null);
    }
  }

  /**
   * Deletes any links to the store under the staging file's name, which tar and rsync would save
   * without the data, and makes kine's preserved files private. Called once the store is open.
   */
  public void tidy() {
    try {
      if (isLinked()) {
        Files.delete(staging);
      }
      for (String suffix : List.of(WAL, ".link")) {
        if (Files.isSymbolicLink(withSuffix(staging, suffix))) {
          Files.delete(withSuffix(staging, suffix));
        }
      }
    } catch (IOException e) {
      LOG.atWarn()
          .addKeyValue("error", FileErrors.describe(e))
          .log("cannot delete the link under the store's former name; a backup of it has no data");
    }
    for (int number = latestPreservedNumber(); number > 0; number--) {
      PrivateFiles.restrict(preservedFile(number));
    }
  }

  /**
   * Deletes the staging file and its companions, so that a store can be built there.
   *
   * @return false if {@code check} fails, in which case nothing was changed
   */
  public boolean clearStaging(Check check) throws LogException {
    try (FileLock _ = FileLock.takeToReplace(target(named));
        FileLock _ = isLinked() ? null : FileLock.takeToReplace(target(staging))) {
      if (!check.passes()) {
        return false;
      }
      Files.deleteIfExists(staging);
      deleteCompanions(staging);
      return true;
    } catch (IOException e) {
      throw new LogException.Unavailable("clearing " + staging + ": " + FileErrors.describe(e), e);
    }
  }

  /**
   * Preserves kine's file under another name, and replaces it with the staging file.
   *
   * @return false if {@code check} fails or kine has written in the meantime, in which case nothing
   *     was moved
   * @throws LogException if another process has one of the files open, or a step fails. The data in
   *     both files remains intact
   */
  public boolean replace(Check check) throws LogException {
    Path file = target(named);
    try (FileLock _ = FileLock.takeToReplace(file);
        FileLock _ = FileLock.takeToReplace(target(staging))) {
      if (Files.exists(file) && !Files.isWritable(file)) {
        // Locking out a running kine server requires write access.
        throw new AccessDeniedException(file.toString(), null, "the file is not writable");
      }
      KineSummary before = ReadOnlyFile.findKine(file);
      boolean isCopy = ReadOnlyFile.findStore(file, List.of()) != null && before == null;
      if (!check.passes()) {
        return false;
      }
      // Opening and closing an exclusive connection merges the WAL, so that the whole store is in
      // one file.
      exclusive(target(staging)).close();
      if (ReadOnlyFile.isMissing(file)) {
        swap(file, false);
        return true;
      }
      if (before != null) {
        exposeRunningKine(file);
      }
      try (Connection kine = exclusive(file)) {
        // Also check for open file descriptors, because a process holds no lock until it first
        // reads the file. Such a process would later mistake the store's WAL for its own.
        if (OpenFiles.isOpenElsewhere(file)) {
          throw inUse(file, new FileSystemException(file.toString()));
        }
        boolean unchanged = Objects.equals(before, ReadOnlyFile.kine(kine));
        if (unchanged) {
          swap(file, !isCopy);
        }
        return unchanged;
      }
    } catch (IOException | SQLException e) {
      boolean mounted = String.valueOf(e.getMessage()).endsWith("Device or resource busy");
      String advice = mounted ? ". If only this file is mounted, mount its directory instead" : "";
      throw new LogException.Unavailable("moving the store into " + named + ": " + e + advice, e);
    }
  }

  private void swap(Path file, boolean keep) throws IOException {
    if (keep) {
      keep(file);
    }
    // Delete any leftover WAL, because SQLite would apply it to the store.
    deleteCompanions(file);
    moveStaging(file);
    Files.deleteIfExists(withSuffix(staging, FileLock.SUFFIX));
  }

  /**
   * Preserves kine's file, preferably as a hard link. A link takes no extra space, which matters
   * because a bloated file may have filled the disk.
   */
  private void keep(Path file) throws IOException {
    int number = latestPreservedNumber() + 1;
    if (number > 1 && Files.isSameFile(preservedFile(number - 1), file)) {
      return;
    }
    try {
      Files.createLink(preservedFile(number), file);
      sync(file);
    } catch (FileSystemException | UnsupportedOperationException e) {
      rename(file, preservedFile(number));
    }
  }

  private void moveStaging(Path file) throws IOException {
    Path next = withSuffix(file, ".new");
    if (Files.isSymbolicLink(staging)) {
      // The staging file is a symlink, so leave the store on the volume that the operator chose.
      Files.deleteIfExists(next);
      rename(Files.createSymbolicLink(next, target(staging)), file);
      return;
    }
    try {
      rename(staging, file);
    } catch (AtomicMoveNotSupportedException e) {
      // Copy instead of renaming, because the destination is on another file system.
      Files.copy(staging, next, StandardCopyOption.REPLACE_EXISTING);
      try (FileChannel channel = FileChannel.open(next, StandardOpenOption.WRITE)) {
        channel.force(true);
      }
      rename(next, file);
      Files.delete(staging);
    }
  }

  /**
   * Makes a running kine server detectable, by switching the file to WAL mode and waiting for kine
   * to poll it. An idle connection holds a lock only in WAL mode. An undetected kine server would
   * later mistake the store's WAL for its own.
   */
  private static void exposeRunningKine(Path file) throws SQLException, IOException {
    try (Connection connection = connect(file);
        Statement statement = connection.createStatement()) {
      if (DatabaseFile.isWal(statement)) {
        return;
      }
      statement.execute("PRAGMA journal_mode = WAL");
    }
    try {
      Thread.sleep(KINE_POLL_WAIT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  /**
   * Locks a file exclusively and merges its WAL, by switching the file out of WAL mode. SQLite
   * allows that only if no other connection has the file open.
   */
  private static Connection exclusive(Path file) throws SQLException, LogException {
    Connection connection = connect(file);
    try (Statement statement = connection.createStatement()) {
      statement.execute("PRAGMA journal_mode = DELETE");
      statement.executeUpdate("BEGIN EXCLUSIVE");
      return connection;
    } catch (SQLException e) {
      connection.close();
      if (SqliteErrors.primaryCode(e) == SQLiteErrorCode.SQLITE_BUSY.code) {
        throw inUse(file, e);
      }
      throw ReadOnlyFile.translate(e, "locking " + file);
    }
  }

  private static LogException inUse(Path file, Exception cause) {
    return new LogException.Unavailable(
        "another process has "
            + file
            + " open, such as kine or Litestream. Stop it, and start Rowan again",
        cause);
  }

  private static Connection connect(Path file) throws SQLException {
    return config().createConnection("jdbc:sqlite:" + file);
  }

  private static SQLiteConfig config() {
    SQLiteConfig config = new SQLiteConfig();
    config.setBusyTimeout(BUSY_TIMEOUT_MILLIS);
    config.enableFullSync(true);
    config.resetOpenMode(SQLiteOpenMode.CREATE);
    return config;
  }

  private static void deleteCompanions(Path database) throws IOException {
    for (String suffix : COMPANIONS) {
      Files.deleteIfExists(withSuffix(database, suffix));
    }
  }

  private void rename(Path from, Path to) throws IOException {
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    sync(to);
  }

  /** Syncs the file's directory, so that changes to its entries are durable. */
  private void sync(Path file) throws IOException {
    DurableFiles.syncDirectory(file.toAbsolutePath().resolveSibling("."));
    afterStep.run();
  }

  /** Resolves symbolic links, including dangling ones. */
  private static Path target(Path name) {
    Path file = name.toAbsolutePath();
    try {
      for (int i = 0; i < LINKS_MAX && Files.isSymbolicLink(file); i++) {
        file = file.resolveSibling(Files.readSymbolicLink(file));
      }
      Path directory = file.getParent();
      return directory == null ? file : directory.toRealPath().resolve(file.getFileName());
    } catch (IOException e) {
      // The directory is missing or unreadable. That error is reported when the file is opened.
      return file;
    }
  }

  private static Path withSuffix(Path file, String suffix) {
    return file.resolveSibling(file.getFileName() + suffix);
  }
}
