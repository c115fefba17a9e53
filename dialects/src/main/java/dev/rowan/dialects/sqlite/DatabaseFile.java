package dev.rowan.dialects.sqlite;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.Schema;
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
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteOpenMode;

/**
 * The database file: its lock, which it holds until it is closed, its creation, and the settings of
 * connections to it.
 */
final class DatabaseFile implements AutoCloseable {
  static final Set<PosixFilePermission> FILE_MODE = PosixFilePermissions.fromString("rw-------");
  private static final Set<PosixFilePermission> FOLDER_MODE =
      PosixFilePermissions.fromString("rwx------");

  /** Time that a call waits for the lock of another program, such as a backup. */
  private static final int BUSY_TIMEOUT_MILLIS = 5_000;

  /**
   * Bytes of a page. A million rows of 512 B load in 2.8 s with 4,096 and with 8,192. A single put
   * writes whole pages to the WAL, which favours the smaller size.
   */
  private static final int PAGE_BYTES = 4096;

  /**
   * Pages that a reading connection caches, in place of SQLite's 500. Each commit empties that
   * cache, and the kernel has the pages too.
   */
  private static final int READER_CACHE_PAGES = 100;

  /**
   * Largest size of file and WAL at which a file that wasn't closed is checked entirely at the
   * start. The check of 587 MB, a million rows of 512 B, took 1.0 s on two busy cores. In a larger
   * file, only the load checks the log: it reads all rows and notices a missing revision.
   */
  private static final long CHECK_BYTES_MAX = 256 << 20;

  /**
   * Free space below which a disk lacks space, 256 MiB. A quorum's member ends if it finds none, so
   * this must last from one call of {@link MemberFile#lacksSpace} to the next.
   */
  static final long FREE_BYTES_MIN = 256 << 20;

  private final Path path;
  private final FileLock lock;
  private final Sync sync;

  /** Whether the store has the history's tables. */
  private volatile boolean hasHistory;

  /** Whether the store has the mark of a follower. */
  private volatile boolean follower;

  /** Identifies the file even if it is renamed; null if the file system doesn't support that. */
  private @Nullable Object served;

  /** What is synced to the disk. */
  enum Sync {
    /** Every commit, before it returns. */
    COMMITS(SQLiteConfig.SynchronousMode.FULL),
    /** Every checkpoint. A power cut loses only the newest commits. */
    CHECKPOINTS(SQLiteConfig.SynchronousMode.NORMAL),
    /** Nothing. A power cut may damage the file. */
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

  /** Locks the file if it is Rowan's. Creates it and its directory if they are missing. */
  static DatabaseFile claim(Path name, Sync sync) throws LogException {
    try {
      Path path = realPath(name);
      NetworkFileSystem.warnOf(path);
      FileLock lock = FileLock.take(path);
      try {
        DatabaseFile file = new DatabaseFile(path, lock, sync);
        // Again, because another process may have created the file before it released the lock.
        if (FileOwner.check(path)) {
          file.create();
        }
        file.served = key(path);
        return file;
      } catch (LogException | IOException e) {
        lock.close();
        throw e;
      }
    } catch (IOException e) {
      throw new LogException.Unavailable("opening " + name + ": " + e, e);
    }
  }

  /**
   * Moves a checked copy to this file's name, once all connections are closed. The returned file
   * takes the lock over; a failure releases it.
   */
  DatabaseFile replaceWith(Path copy, Path name) throws LogException {
    try {
      Files.deleteIfExists(wal());
      Files.deleteIfExists(path.resolveSibling(path.getFileName() + "-shm"));
      Files.move(copy, name, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
      if (!realPath(name).equals(path)) {
        close(); // the name was a link, and the lock is its target's
        return claim(name, sync);
      }
      DatabaseFile file = new DatabaseFile(path, lock, sync);
      file.served = key(path);
      return file;
    } catch (IOException e) {
      close();
      throw new LogException.Unavailable("replacing " + path + ": " + e, e);
    }
  }

  private static @Nullable Object key(Path path) throws IOException {
    return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
  }

  /**
   * Fails if the file was deleted or replaced, for example by a restore while Rowan runs. The next
   * start would not find later writes, and new connections would open the other file.
   */
  void checkInPlace() throws LogException.Unavailable {
    try {
      if (!Objects.equals(served, key(path))) {
        throw new FileSystemException(path.toString(), null, "another file has this name");
      }
    } catch (IOException e) {
      throw new LogException.Unavailable(
          path
              + " was deleted or replaced while Rowan served it. Move the original file back, or stop"
              + " Rowan and restore a backup into a new data directory: "
              + e,
          e);
    }
  }

  private static Path realPath(Path name) throws IOException {
    Path absolute = name.toAbsolutePath();
    if (Files.exists(absolute)) {
      return absolute.toRealPath();
    }
    Path folder = absolute.getParent();
    if (folder == null) {
      throw new IOException("not a file name");
    }
    Files.createDirectories(folder, PosixFilePermissions.asFileAttribute(FOLDER_MODE));
    return folder.toRealPath().resolve(absolute.getFileName());
  }

  /**
   * Creates a database without tables. Its first transaction writes the application id and the
   * settings that can't change later. So after a crash the file is either empty or Rowan's. Another
   * program may have written to the file in the meantime, so this checks it again under SQLite's
   * write lock.
   */
  private void create() throws LogException, IOException {
    if (!Files.exists(path)) {
      Files.createFile(path, PosixFilePermissions.asFileAttribute(FILE_MODE));
    }
    SQLiteConfig config = new SQLiteConfig();
    config.setPageSize(PAGE_BYTES);
    config.setBusyTimeout(BUSY_TIMEOUT_MILLIS);
    try (Connection connection = config.createConnection("jdbc:sqlite:" + path);
        Statement statement = connection.createStatement()) {
      statement.executeUpdate("PRAGMA auto_vacuum = INCREMENTAL");
      statement.executeUpdate("BEGIN IMMEDIATE");
      if (number(statement, "SELECT count(*) FROM sqlite_schema") > 0) {
        FileOwner.checkApplication(path, number(statement, "PRAGMA application_id"));
      }
      statement.executeUpdate("PRAGMA application_id = " + FileOwner.APPLICATION_ID);
      statement.executeUpdate("COMMIT");
      statement.execute("PRAGMA journal_mode = WAL");
    } catch (SQLException e) {
      throw SqliteErrors.translate(e, "creating " + path);
    }
  }

  static int number(Statement statement, String query) throws SQLException {
    try (ResultSet result = statement.executeQuery(query)) {
      return result.next() ? result.getInt(1) : 0;
    }
  }

  /** Creates or migrates the tables. A new store gets the cluster id. */
  void migrate(long clusterId) throws SQLException, LogException {
    int version;
    try (Connection connection = config().createConnection("jdbc:sqlite:" + path);
        Statement statement = connection.createStatement()) {
      boolean copied = !isWal(statement);
      // VACUUM INTO doesn't copy this mode.
      statement.execute("PRAGMA journal_mode = WAL");
      int stored = number(statement, "PRAGMA user_version");
      version = Schema.ofTables(stored);
      follower = Schema.isFollower(stored);
      hasHistory = version == Schema.HISTORY;
      if (copied && hasHistory) {
        SqliteHistoryWriter.recount(statement);
      }
    }
    if (Schema.behind(version, Schema.LOG, path.toString())) {
      migrate(version, Schema.LOG, clusterId);
    }
  }

  static boolean isWal(Statement statement) throws SQLException {
    try (ResultSet result = statement.executeQuery("PRAGMA journal_mode")) {
      return result.next() && result.getString(1).equals("wal");
    }
  }

  /**
   * Runs the missing migrations. Each sets the version in its own transaction, and nobody else
   * migrates the file while this process has its lock.
   */
  private void migrate(int found, int wanted, long clusterId) throws LogException {
    try (Connection connection = config().createConnection("jdbc:sqlite:" + path);
        Statement statement = connection.createStatement()) {
      if (wanted == Schema.HISTORY) {
        FileOwner.checkNamesOfHistory(path, statement);
      }
      for (String name : Schema.MIGRATIONS.subList(found, wanted)) {
        String sql = migration(name).replace("${clusterId}", Long.toString(clusterId));
        String mark = follower ? "PRAGMA user_version = " + (Schema.FOLLOWER + wanted) + ";" : "";
        statement.executeUpdate("BEGIN IMMEDIATE;\n" + sql + "\n" + mark + "COMMIT");
      }
      statement.executeUpdate(KineGuard.VIEW);
    } catch (SQLException e) {
      throw SqliteErrors.translate(e, "creating the tables of " + path);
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

  /** Creates the history's tables if they are missing. Returns whether they were. */
  boolean addHistory() throws LogException {
    if (hasHistory) {
      return false;
    }
    migrate(Schema.LOG, Schema.HISTORY, 0);
    hasHistory = true;
    return true;
  }

  /** Sets or removes the mark of a follower, between two transactions of the writer. */
  void markFollower(boolean follows) throws LogException {
    if (follows == follower) {
      return;
    }
    checkInPlace();
    int version = (follows ? Schema.FOLLOWER : 0) + (hasHistory ? Schema.HISTORY : Schema.LOG);
    try (Connection connection = config().createConnection("jdbc:sqlite:" + path);
        Statement statement = connection.createStatement()) {
      statement.executeUpdate("PRAGMA user_version = " + version);
      follower = follows;
    } catch (SQLException e) {
      throw SqliteErrors.translateWrite(e, "setting the format of " + path, path);
    }
  }

  boolean isFollower() {
    return follower;
  }

  boolean hasHistory() {
    return hasHistory;
  }

  /**
   * Opens the connection that writes, in manual commit. The driver begins the next transaction with
   * each commit, but SQLite takes its write lock only at the first statement. So other programs can
   * write and checkpoint between two batches. A transaction that writes has to begin with a write,
   * which waits for the lock. After a read, SQLite can't wait for it.
   */
  Connection openWriter() throws SQLException, LogException.Unavailable {
    checkInPlace();
    SQLiteConfig config = config();
    config.setTransactionMode(SQLiteConfig.TransactionMode.DEFERRED);
    config.setWalAutocheckpoint(0); // Checkpointer does it
    // A statement keeps a copy of each page that it changes, by default in a temporary file.
    config.setTempStore(SQLiteConfig.TempStore.MEMORY);
    Connection connection = config.createConnection("jdbc:sqlite:" + path);
    connection.setAutoCommit(false);
    return connection;
  }

  /** Opens a connection that only reads, in autocommit. */
  Connection openReader() throws SQLException, LogException.Unavailable {
    checkInPlace();
    SQLiteConfig config = config();
    config.setReadOnly(true);
    config.setCacheSize(READER_CACHE_PAGES);
    // The driver serializes the calls of a connection, and SQLite would lock again for each column.
    config.setOpenMode(SQLiteOpenMode.NOMUTEX);
    return config.createConnection("jdbc:sqlite:" + path);
  }

  SQLiteConfig config() {
    SQLiteConfig config = new SQLiteConfig();
    config.setBusyTimeout(BUSY_TIMEOUT_MILLIS);
    config.setSynchronous(sync.mode);
    // On macOS, a plain fsync leaves the data in the drive's cache. Linux ignores this.
    config.enableFullSync(true);
    // Otherwise each insert costs another query.
    config.setGetGeneratedKeys(false);
    return config;
  }

  Path path() {
    return path;
  }

  static boolean diskLacksSpace(Path path) {
    return path.toFile().getUsableSpace() < FREE_BYTES_MIN;
  }

  boolean syncs() {
    return sync != Sync.NOTHING;
  }

  /** Bytes of the WAL; 0 if there is none, as after a clean stop. */
  long walBytes() {
    return wal().toFile().length();
  }

  /** Whether to check the whole file at the start: it wasn't closed, and isn't large. */
  boolean toCheck() {
    return walBytes() > 0 && path.toFile().length() + walBytes() <= CHECK_BYTES_MAX;
  }

  private Path wal() {
    return path.resolveSibling(path.getFileName() + "-wal");
  }

  /** Waits until the WAL is on the disk. It exists while the writer's connection is open. */
  void sync() throws LogException {
    try (FileChannel channel = FileChannel.open(wal(), StandardOpenOption.WRITE)) {
      channel.force(false);
    } catch (IOException e) {
      throw new LogException.Unavailable("syncing " + path + ": " + e, e);
    }
  }

  @Override
  public void close() {
    lock.close();
  }
}
