package dev.rowan.dialects.sqlite;

import static java.util.Objects.requireNonNull;

import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogMaintenance;
import java.sql.SQLException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Manages the write connection, reopening it after each error, and tracks the last committed head.
 * Only the appending thread uses this class, but any thread may read the head.
 */
final class SqliteWrites implements AutoCloseable {
  /**
   * How long after the last append the WAL is truncated. Truncation is delayed because it takes
   * several fsyncs, and because later commits wait twice as long for the disk while the WAL grows
   * again.
   */
  private static final Duration WAL_TRUNCATION_DELAY = Duration.ofSeconds(5);

  /**
   * The size at which the WAL is truncated even if there was a recent append. The WAL normally
   * wraps around at half this size.
   */
  private static final long WAL_BYTES_MAX = 32L << 20;

  private final DatabaseFile file;
  private final Checkpointer checkpointer;

  /** The write connection. After an error, it is null until the next write. */
  private @Nullable SqliteWriter writer;

  private volatile @Nullable Head head;

  /** The last known head. Unlike {@link #head}, it is kept after an error. */
  private @Nullable Head known;

  /** The last token that a closed connection wrote. Its commit may have succeeded. */
  private long attemptedToken;

  /** Whether another program has changed the log, after which the file must not be written. */
  private boolean changed;

  /** Whether the WAL may contain pages. */
  private boolean dirty = true;

  /**
   * Whether a caller may be waiting for space to be freed. True if any operation other than an
   * append has occurred since the WAL was last empty.
   */
  private boolean spaceWanted = true;

  private long committedNanos;

  interface Write {
    void with(SqliteWriter writer) throws SQLException;
  }

  interface Step {
    /** Returns whether there is more to do. */
    boolean with(SqliteWriter writer) throws SQLException, LogException;
  }

  SqliteWrites(DatabaseFile file, Checkpointer checkpointer) {
    this.file = file;
    this.checkpointer = checkpointer;
  }

  static void checkPruneSize(long[] ids) {
    if (ids.length > LogMaintenance.PRUNE_ROWS_MAX) {
      throw new IllegalArgumentException(ids.length + " rows are too many to prune in one call");
    }
  }

  /** Returns the head that this process last committed, or null if it is unknown. */
  @Nullable Head head() {
    return head;
  }

  /**
   * Returns the write connection, opening it if necessary.
   *
   * @throws LogException.Corrupt if an fsync has failed or another program has changed the log,
   *     after which the file must not be written
   */
  SqliteWriter writer() throws LogException {
    Exception failure = checkpointer.syncFailure();
    if (failure != null) {
      throw new LogException.Corrupt(
          file.path()
              + " could not be synced: "
              + failure.getMessage()
              + ". Check the disk and start Rowan again: the write-ahead log contains the "
              + "missing data",
          failure);
    }
    if (changed) {
      throw changedByAnotherProgram();
    }
    checkpointer.checkWalNotDeleted();
    SqliteWriter open = writer;
    if (open == null) {
      try {
        open = new SqliteWriter(file.openWriter(), file.hasHistory());
        Head found = open.head();
        writer = open;
        if (known != null && found.token() != known.token() && found.token() != attemptedToken) {
          throw changedByAnotherProgram();
        }
        recordHead(found);
      } catch (SQLException e) {
        throw SqliteErrors.translate(e, "opening " + file.path(), file.path());
      }
    }
    return open;
  }

  /**
   * Stops all writes because the file's head isn't the one that this process committed. The file
   * may now contain any store, so the checks at startup must decide how to continue.
   */
  LogException.Corrupt changedByAnotherProgram() {
    changed = true;
    discard();
    return new LogException.Corrupt(
        file.path()
            + " was changed by another program, such as a restore, while Rowan was serving it."
            + " Start Rowan again to serve its new contents",
        null);
  }

  /** Appends the batches of a quorum member, and commits. */
  void append(Write write) throws LogException {
    var _ =
        commit(
            "appending to ",
            open -> {
              write.with(open);
              return false;
            });
  }

  /**
   * Runs and commits a write that isn't an append. The same transaction checks the head, because
   * rows that are obsolete now would be current in a restored backup.
   *
   * @param operation a description of the write for error messages, such as "pruning "
   */
  void write(String operation, Write write) throws LogException {
    var _ =
        step(
            operation,
            open -> {
              if (!open.beginAt(requireNonNull(head))) {
                throw changedByAnotherProgram();
              }
              write.with(open);
              return false;
            });
  }

  /** Runs and commits one step of a longer operation. Returns whether there is more to do. */
  boolean step(String operation, Step step) throws LogException {
    spaceWanted = true;
    return commit(operation, step);
  }

  private boolean commit(String operation, Step step) throws LogException {
    try {
      boolean more = step.with(writer());
      committed();
      return more;
    } catch (SQLException e) {
      if (SqliteErrors.isSyncError(e)) {
        checkpointer.failed(e);
      }
      discard();
      throw SqliteErrors.translate(e, operation + file.path(), file.path());
    }
  }

  /** Records the new head after a commit. */
  void recordHead(Head to) {
    head = to;
    known = to;
  }

  /** Checkpoints the rest of the WAL if only a few pages remain. Called after each commit. */
  void committed() {
    dirty = true;
    committedNanos = System.nanoTime();
    SqliteWriter open = writer;
    if (checkpointer.committed() && open != null) {
      try {
        open.checkpoint();
      } catch (SQLException e) {
        checkpointer.failed(e);
        discard();
      }
    }
  }

  /**
   * Truncates the WAL and releases free pages, in steps of a few milliseconds. Returns whether
   * there is more to do.
   */
  boolean idle() throws LogException {
    if (dirty && !shouldDeferTruncation()) {
      boolean more = step("checkpointing ", SqliteWriter::releaseSpace);
      dirty = more;
      spaceWanted = more;
      if (more) {
        checkpointer.idle();
      }
    }
    return dirty;
  }

  private boolean shouldDeferTruncation() {
    return !spaceWanted
        && System.nanoTime() - committedNanos < WAL_TRUNCATION_DELAY.toNanos()
        && file.walBytes() < WAL_BYTES_MAX
        && !DatabaseFile.isDiskNearlyFull(file.path());
  }

  /** Closes the connection, whose state is unknown after an error. */
  void discard() {
    dirty = true;
    spaceWanted = true;
    head = null;
    SqliteWriter discarded = writer;
    writer = null;
    if (discarded != null) {
      attemptedToken = discarded.lastToken();
      discarded.close();
    }
  }

  /**
   * {@inheritDoc}
   *
   * <p>After a failed fsync, the connection is left open. Closing the last connection would make
   * SQLite delete the WAL, which is then the only complete copy of the pages.
   */
  @Override
  public void close() {
    if (checkpointer.syncFailure() == null) {
      discard();
      checkpointer.close();
    }
  }
}
