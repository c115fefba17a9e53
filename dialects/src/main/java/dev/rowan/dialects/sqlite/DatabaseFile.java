package dev.rowan.dialects.sqlite;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.Schema;
import dev.rowan.support.FileErrors;
import dev.rowan.support.PrivateFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteOpenMode;

/**
 * A SQLite database file. This class creates the file, holds its lock until it is closed, and
 * configures the connections to it.
 */
final class DatabaseFile implements AutoCloseable {
  /** How long a call waits for a lock held by another program, such as a backup tool. */
  private static final int BUSY_TIMEOUT_MILLIS = 5_000;

  /**
   * The page size in bytes. Pages of 4,096 and 8,192 bytes load equally fast (2.8 s for a million
   * rows of 512 B). The smaller size is better because even a single put writes whole pages to the
   * WAL.
   */
  private static final int PAGE_BYTES = 4096;

  /**
   * The number of pages that a read connection caches, instead of SQLite's default of 500. Every
   * commit invalidates this cache, and the kernel caches the pages anyway.
   */
  private static final int READER_CACHE_PAGES = 100;

  /**
   * The size limit for the integrity check after an unclean shutdown. It applies to the file and
   * its WAL combined. Checking 587 MB (a million rows of 512 B) took 1.0 s on two busy cores. A
   * larger file is checked only by loading the log, which reads all rows and detects missing
   * revisions.
   */
  private static final long CHECK_BYTES_MAX = 256 << 20;

  /**
   * The amount of free space (256 MiB) below which a disk is considered nearly full. It must be
   * large enough to absorb all writes between two calls of {@link MemberFile#lacksSpace}, because a
   * quorum member exits if it runs out of space.
   */
  static final long FREE_BYTES_MIN = 256 << 20;

  private final Path path;
  private final FileLock lock;
  private final Sync sync;

  /** Whether the store has the history tables. */
  private volatile boolean hasHistory;

  /** Whether the store is marked as a mirror. */
  private volatile boolean mirror;

  /**
   * The file key, which identifies the file even if it is renamed, or null if the file system has
   * no such keys.
   */
  private @Nullable Object fileKey;

  /** Determines when data is synced to disk. */
  enum Sync {
    /** Every commit is synced before it returns. */
    COMMITS(SQLiteConfig.SynchronousMode.FULL),
    /** Only checkpoints are synced. A power failure loses only the latest commits. */
    CHECKPOINTS(SQLiteConfig.SynchronousMode.NORMAL),
    /** Nothing is synced. A power failure may corrupt the file. */
    NOTHING(SQLiteConfig.SynchronousMode.OFF);

    private final SQLiteConfig.SynchronousMode mode;

    Sync(SQLiteConfig.SynchronousMode mode) {
      this.mode = mode;
    }
  }

  private DatabaseFile(Path path, FileLock lock, Sync sync) {
    this.path = path;
    this.lock = lock;
    this.sync = sync;
  }

  /**
   * Locks the file after checking that it belongs to Rowan. Creates the file and its directory if
   * they are missing.
   */
  static DatabaseFile claim(Path name, Sync sync) throws LogException {
    try {
      Path path = realPath(name);
      NetworkFileSystem.warnIfRemote(path);
      WalFiles.warnIfOutsideMount(path);
      FileLock lock = FileLock.take(path);
      try {
        DatabaseFile file = new DatabaseFile(path, lock, sync);
        // Check the file again, because another process may have created it before this process
        // acquired the lock.
        if (SqliteFileCheck.check(path)) {
          file.create();
        }
        // A restored copy may have a wider mode, which SQLite would pass on to the WAL.
        KineFile.withCompanions(path).forEach(PrivateFiles::restrict);
        // Detect another server before migrating. The checkpointer later holds this lock.
        FileLock.lockDatabase(path).close();
        file.fileKey = key(path);
        return file;
      } catch (LogException | IOException e) {
        lock.close();
        throw e;
      }
    } catch (IOException e) {
      throw new LogException.Unavailable("opening " + name + ": " + FileErrors.describe(e), e);
    }
  }

  /**
   * Replaces this file with a verified copy. All connections must be closed first. The lock passes
   * to the returned file, or is released on failure.
   */
  DatabaseFile replaceWith(Path copy, Path name) throws LogException {
    try {
      Files.deleteIfExists(wal());
      Files.deleteIfExists(path.resolveSibling(path.getFileName() + "-shm"));
      Files.move(copy, name, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
      if (!realPath(name).equals(path)) {
        // The move replaced a symlink, so release the lock on the link's former target and lock the
        // new file.
        close();
        return claim(name, sync);
      }
      DatabaseFile file = new DatabaseFile(path, lock, sync);
      file.fileKey = key(path);
      return file;
    } catch (IOException e) {
      close();
      throw new LogException.Unavailable("replacing " + path + ": " + FileErrors.describe(e), e);
    }
  }

  static @Nullable Object key(Path path) throws IOException {
    return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
  }

  /**
   * Throws if the file has been deleted or replaced, for example by a restore while Rowan is
   * running. Otherwise later writes would be missing at the next startup, and new connections would
   * open the other file.
   */
  void checkNotReplaced() throws LogException.Unavailable {
    try {
      if (!Objects.equals(fileKey, key(path))) {
        throw new FileSystemException(
            path.toString(), null, "the name now refers to a different file");
      }
    } catch (IOException e) {
      throw new LogException.Unavailable(
          path
              + " was deleted or replaced while Rowan was serving it. Move the original "
              + "file back, or stop Rowan and restore a backup into a new data directory: "
              + FileErrors.describe(e),
          e);
    }
  }

  private static Path realPath(Path name) throws IOException {
    Path absolute = name.toAbsolutePath();
    if (Files.exists(absolute)) {
      return absolute.toRealPath();
    }
    Path directory = absolute.getParent();
    if (directory == null) {
      throw new IOException("not a file name");
    }
    Files.createDirectories(directory, PrivateFiles.DIRECTORY);
    return directory.toRealPath().resolve(absolute.getFileName());
  }

  /**
   * Creates a database without tables. The first transaction writes the application ID and the
   * settings that can't be changed later, so after a crash the file is either empty or recognizable
   * as Rowan's. Another program may have written to the file in the meantime, so this method checks
   * it again while holding SQLite's write lock.
   */
  private void create() throws LogException, IOException {
    if (!Files.exists(path)) {
      Files.createFile(path, PrivateFiles.FILE);
    }
    SQLiteConfig config = new SQLiteConfig();
    config.setPageSize(PAGE_BYTES);
    config.setBusyTimeout(BUSY_TIMEOUT_MILLIS);
    try (Connection connection = config.createConnection("jdbc:sqlite:" + path);
        Statement statement = connection.createStatement()) {
      statement.executeUpdate("PRAGMA auto_vacuum = INCREMENTAL");
      statement.executeUpdate("BEGIN IMMEDIATE");
      if (number(statement, "SELECT count(*) FROM sqlite_schema") > 0) {
        SqliteFileCheck.checkApplication(path, number(statement, "PRAGMA application_id"));
      }
      statement.executeUpdate("PRAGMA application_id = " + SqliteFileCheck.APPLICATION_ID);
      statement.executeUpdate("COMMIT");
      statement.execute("PRAGMA journal_mode = WAL");
    } catch (SQLException e) {
      throw SqliteErrors.translate(e, "creating " + path, path);
    }
  }

  static int number(Statement statement, String query) throws SQLException {
    try (ResultSet result = statement.executeQuery(query)) {
      return result.next() ? result.getInt(1) : 0;
    }
  }

  /** Creates or migrates the tables. The cluster ID is used only for a new store. */
  void migrate(long clusterId) throws SQLException, LogException {
    int version;
    try (Connection connection = config().createConnection("jdbc:sqlite:" + path);
        Statement statement = connection.createStatement()) {
      boolean copied = !isWal(statement);
      // Enable WAL mode, because a copy made with VACUUM INTO doesn't have it.
      statement.execute("PRAGMA journal_mode = WAL");
      int stored = number(statement, "PRAGMA user_version");
      version = Schema.tableVersion(stored);
      mirror = Schema.isMirror(stored);
      hasHistory = version == Schema.HISTORY;
      if (copied && hasHistory) {
        SqliteHistoryWriter.recount(statement);
      }
    }
    if (Schema.needsMigration(version, Schema.LOG, path.toString())) {
      migrate(version, Schema.LOG, clusterId);
    }
  }

  static boolean isWal(Statement statement) throws SQLException {
    try (ResultSet result = statement.executeQuery("PRAGMA journal_mode")) {
      return result.next() && result.getString(1).equals("wal");
    }
  }

  /**
   * Runs the pending migrations. Each migration sets the schema version within its own transaction.
   * The file lock keeps other processes from migrating concurrently.
   */
  private void migrate(int found, int wanted, long clusterId) throws LogException {
    try (Connection connection = config().createConnection("jdbc:sqlite:" + path);
        Statement statement = connection.createStatement()) {
      if (wanted == Schema.HISTORY) {
        SqliteFileCheck.checkHistoryNames(path, statement);
      }
      for (String name : Schema.MIGRATIONS.subList(found, wanted)) {
        String sql = migration(name).replace("${clusterId}", Long.toString(clusterId));
        String mark = mirror ? "PRAGMA user_version = " + (Schema.MIRROR + wanted) + ";" : "";
        statement.executeUpdate("BEGIN IMMEDIATE;\n" + sql + "\n" + mark + "COMMIT");
      }
      statement.executeUpdate(KineGuard.VIEW);
    } catch (SQLException e) {
      throw SqliteErrors.translate(e, "creating the tables of " + path, path);
    }
  }

  private static String migration(String name) {
    String resource = "/dev/rowan/migrations/sqlite/" + name;
    try (InputStream sql = DatabaseFile.class.getResourceAsStream(resource)) {
      return new String(
          Objects.requireNonNull(sql, resource).readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Creates the history tables if they are missing. Returns whether it created them. */
  boolean addHistory() throws LogException {
    if (hasHistory) {
      return false;
    }
    migrate(Schema.LOG, Schema.HISTORY, 0);
    hasHistory = true;
    return true;
  }

  /**
   * Marks or unmarks the store as a mirror. Must be called between two of the writer's
   * transactions.
   */
  void markMirror(boolean follows) throws LogException {
    if (follows == mirror) {
      return;
    }
    checkNotReplaced();
    int version = (follows ? Schema.MIRROR : 0) + (hasHistory ? Schema.HISTORY : Schema.LOG);
    try (Connection connection = config().createConnection("jdbc:sqlite:" + path);
        Statement statement = connection.createStatement()) {
      statement.executeUpdate("PRAGMA user_version = " + version);
      mirror = follows;
    } catch (SQLException e) {
      throw SqliteErrors.translate(e, "setting the format of " + path, path);
    }
  }

  boolean isMirror() {
    return mirror;
  }

  boolean hasHistory() {
    return hasHistory;
  }

  /**
   * Opens the write connection, with autocommit disabled. The driver starts a new transaction after
   * each commit, but SQLite acquires its write lock only at the first statement. Other programs can
   * therefore write and checkpoint between batches.
   *
   * <p>A write transaction must start with a write statement, because SQLite can't wait for the
   * write lock once the transaction has read data.
   */
  Connection openWriter() throws SQLException, LogException.Unavailable {
    checkNotReplaced();
    SQLiteConfig config = config();
    config.setTransactionMode(SQLiteConfig.TransactionMode.DEFERRED);
    // Disable automatic checkpoints, because Checkpointer runs them.
    config.setWalAutocheckpoint(0);
    // Keep the statement journal in memory. By default, SQLite copies each changed page to a
    // temporary file.
    config.setTempStore(SQLiteConfig.TempStore.MEMORY);
    Connection connection = config.createConnection("jdbc:sqlite:" + path);
    connection.setAutoCommit(false);
    return connection;
  }

  /** Opens a read-only connection in autocommit mode. */
  Connection openReader() throws SQLException, LogException.Unavailable {
    checkNotReplaced();
    SQLiteConfig config = config();
    config.setReadOnly(true);
    config.setCacheSize(READER_CACHE_PAGES);
    // Disable SQLite's mutex, which it would lock for each column. The driver already serializes
    // the calls on a connection.
    config.setOpenMode(SQLiteOpenMode.NOMUTEX);
    return config.createConnection("jdbc:sqlite:" + path);
  }

  SQLiteConfig config() {
    SQLiteConfig config = new SQLiteConfig();
    config.setBusyTimeout(BUSY_TIMEOUT_MILLIS);
    config.setSynchronous(sync.mode);
    // On macOS, a plain fsync leaves the data in the drive's cache. Linux ignores this.
    config.enableFullSync(true);
    // Disable generated keys, because the driver would fetch them with an extra query after each
    // insert.
    config.setGetGeneratedKeys(false);
    return config;
  }

  Path path() {
    return path;
  }

  static boolean isDiskNearlyFull(Path path) {
    return path.toFile().getUsableSpace() < FREE_BYTES_MIN;
  }

  boolean syncs() {
    return sync != Sync.NOTHING;
  }

  /** Returns the size of the WAL in bytes, or 0 if there is none, as after a clean shutdown. */
  long walBytes() {
    return wal().toFile().length();
  }

  /**
   * Returns whether the whole file should be checked at startup, which is the case if it wasn't
   * closed cleanly and isn't too large.
   */
  boolean needsIntegrityCheck() {
    return walBytes() > 0 && path.toFile().length() + walBytes() <= CHECK_BYTES_MAX;
  }

  private Path wal() {
    return path.resolveSibling(path.getFileName() + "-wal");
  }

  /** Syncs the WAL to disk. The WAL exists as long as the write connection is open. */
  void sync() throws LogException {
    try (FileChannel channel = FileChannel.open(wal(), StandardOpenOption.WRITE)) {
      channel.force(false);
    } catch (IOException e) {
      throw new LogException.Unavailable("syncing " + path + ": " + FileErrors.describe(e), e);
    }
  }

  @Override
  public void close() {
    lock.close();
  }
}
