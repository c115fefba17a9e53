package dev.rowan.dialects.sqlite;

import dev.rowan.dialects.LogException;
import java.sql.Connection;
import java.sql.SQLException;
import org.sqlite.ProgressHandler;

/**
 * A flag that aborts long-running operations at shutdown. Any thread may set it, and it is never
 * cleared.
 */
final class Interruption {
  /**
   * The number of SQLite virtual machine steps between checks of the flag within a statement. This
   * many steps take a few microseconds.
   */
  private static final int STEPS = 10_000;

  private volatile boolean set;

  void set() {
    set = true;
  }

  /** Throws if the flag is set. This is cheap enough to call for every row. */
  void check() throws LogException.Unavailable {
    if (set) {
      throw new LogException.Unavailable("Rowan is shutting down", new SQLException("interrupted"));
    }
  }

  interface Work<T> {
    T run() throws SQLException;
  }

  /**
   * Runs statements that fail as soon as the flag is set. A single step of SQLite's virtual machine
   * can't be interrupted, even a long one that copies pages.
   */
  <T> T during(Connection connection, Work<T> work) throws SQLException {
    ProgressHandler.setHandler(
        connection,
        STEPS,
        new ProgressHandler() {
          @Override
          protected int progress() {
            return set ? 1 : 0;
          }
        });
    try {
      return work.run();
    } finally {
      ProgressHandler.clearHandler(connection);
    }
  }
}
