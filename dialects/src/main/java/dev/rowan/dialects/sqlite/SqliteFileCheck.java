package dev.rowan.dialects.sqlite;

import dev.rowan.dialects.LogException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Verifies that a database file and its companion files belong to Rowan. The check is read-only and
 * runs before SQLite opens the file. Merely opening another program's database could roll it back,
 * checkpoint it, or delete a journal that SQLite can't read.
 */
final class SqliteFileCheck {
  /** "Rown" in ASCII. Every database file that Rowan creates has this ID in its header. */
  static final int APPLICATION_ID = 0x526F776E;

  /** The size of SQLite's file header, and the offset of the application ID within it. */
  private static final int HEADER_BYTES = 100;

  private static final int APPLICATION_ID_OFFSET = 68;
  private static final String MAGIC = "SQLite format 3\0";

  /*
   * Patterns for the first bytes of a database's companion files, in hexadecimal. After a crash,
   * each file may be empty or start with zeros.
   */
  private static final Pattern JOURNAL = Pattern.compile("d9d505f920a163d7.*|0{16}.*|0*");
  private static final Pattern WAL = Pattern.compile("377f068[23].*|0*");
  private static final Pattern WAL_INDEX = Pattern.compile("(18e22d00|002de218).*|0*");

  /** Matches a process ID followed by a line feed. */
  private static final Pattern LOCK = Pattern.compile("(3[0-9]){1,19}0a|0*");

  private SqliteFileCheck() {}

  /**
   * Rejects files that belong to other programs. This process must not have the database open,
   * because closing any channel to a file releases the process's POSIX locks on that file.
   *
   * @return whether the database is missing, or its creation may be incomplete
   */
  static boolean check(Path database) throws LogException.Corrupt, IOException {
    boolean journal = checkCompanion(database, "-journal", JOURNAL);
    if (Files.exists(database, LinkOption.NOFOLLOW_LINKS) && !Files.isRegularFile(database)) {
      throw new LogException.Corrupt(
          database + " is not a regular file; it was left unchanged. Specify a different file",
          null);
    }
    byte[] header = Files.exists(database) ? readHeader(database) : new byte[0];
    // A power failure may have interrupted the file's creation. Rolling back the journal empties
    // the file again.
    boolean blank = journal && ByteBuffer.wrap(header).equals(ByteBuffer.allocate(HEADER_BYTES));
    if (header.length == 0 || blank) {
      // Check the WAL and its index only if there is no store. Otherwise these files belong to the
      // store, even if a power failure has garbled them.
      checkCompanion(database, "-wal", WAL);
      checkCompanion(database, "-shm", WAL_INDEX);
      return true;
    }
    if (header.length < HEADER_BYTES
        || !new String(header, StandardCharsets.ISO_8859_1).startsWith(MAGIC)) {
      throw new LogException.Corrupt(
          database
              + " is not a SQLite database, or its header is damaged. Restore a backup, or "
              + "specify a different file",
          null);
    }
    int application = ByteBuffer.wrap(header).getInt(APPLICATION_ID_OFFSET);
    // Open the database only if it has no journal or WAL. Those files may belong to another
    // program, and even a read-only connection would modify them.
    if (application == 0 && !journal && Files.notExists(Path.of(database + "-wal"))) {
      ReadOnlyFile.rejectDump(database);
    }
    checkApplication(database, application);
    return journal;
  }

  /**
   * Throws if another program's file is at the lock file's path. Called before the lock is
   * acquired.
   */
  static void checkLockFile(Path database) throws LogException.Corrupt, IOException {
    checkCompanion(database, FileLock.SUFFIX, LOCK);
  }

  static void checkApplication(Path database, int application) throws LogException.Corrupt {
    if (application != APPLICATION_ID) {
      throw new LogException.Corrupt(
          database
              + " is a SQLite database of another program (application id "
              + application
              + "); it was left unchanged. Specify a different file",
          null);
    }
  }

  /**
   * Throws if another program has created an object whose name conflicts with the history tables.
   * Used for a store that has no history yet.
   */
  static void checkHistoryNames(Path database, Statement statement)
      throws SQLException, LogException.Corrupt {
    List<String> taken = new ArrayList<>();
    try (ResultSet result =
        statement.executeQuery(
            "SELECT 'the ' || type || ' ' || name FROM sqlite_schema WHERE type <> 'trigger'"
                + " AND lower(name) IN ('history', 'history_key', 'history_end',"
                + " 'history_deletion', 'history_value', 'history_state', 'moment',"
                + " 'moment_time')")) {
      while (result.next()) {
        taken.add(result.getString(1) + " is not Rowan's");
      }
    }
    if (!taken.isEmpty()) {
      throw new LogException.Corrupt(
          ("%s: %s. The history needs these names, and Rowan has changed nothing. Rename "
                  + "the conflicting objects, or start without --history-retention")
              .formatted(database, String.join("; ", taken)),
          null);
    }
  }

  /**
   * Throws if a companion file belongs to another program, because Rowan or SQLite would overwrite
   * or delete it. Returns whether the file exists.
   */
  private static boolean checkCompanion(Path database, String suffix, Pattern own)
      throws LogException.Corrupt, IOException {
    Path file = database.resolveSibling(database.getFileName() + suffix);
    try {
      if (Files.readAttributes(file, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
              .isRegularFile()
          && own.matcher(HexFormat.of().formatHex(readHeader(file))).matches()) {
        return true;
      }
    } catch (NoSuchFileException e) {
      return false;
    }
    throw new LogException.Corrupt(
        ("%s is not Rowan's, but the store %s needs that name; it was left unchanged. Move it"
                + " away, or specify a different file for the store")
            .formatted(file, database.getFileName()),
        null);
  }

  private static byte[] readHeader(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return in.readNBytes(HEADER_BYTES);
    }
  }
}
