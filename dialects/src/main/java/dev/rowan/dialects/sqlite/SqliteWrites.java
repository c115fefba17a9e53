package dev.rowan.dialects.sqlite;

import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogUpkeep;
import java.sql.SQLException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Opens the connection that writes, again after each error, and knows the head that it committed.
 * Only the appending thread uses it, but any thread may read the head.
 */
final class SqliteWrites implements AutoCloseable {
  /**
   * Time after an append for which the WAL stays as it is. Emptying it takes several syncs, and
   * each commit then waits twice as long for the disk, because it makes the WAL grow.
   */
  private static final Duration WAL_STAYS = Duration.ofSeconds(5);

  /** Bytes of a WAL that doesn't stay. Usually it starts over at half as many. */
  private static final long WAL_BYTES_MAX = 32L << 20;

  private final DatabaseFile file;
  private final Checkpointer checkpointer;

  /** Null after an error, until the next write. */
  private @Nullable SqliteWriter writer;

  private volatile @Nullable Head head;

  /** Whether the WAL may contain pages. */
  private boolean dirty = true;

  /** Whether more than appends happened since the WAL was empty. Somebody may wait for space. */
  private boolean spaceWanted = true;

  private long committedNanos;

  interface Write {
    void with(SqliteWriter writer) throws SQLException;
  }

  interface Step {
    /** Returns whether there is more to do. */
    boolean with(SqliteWriter writer) throws SQLException;
  }

  SqliteWrites(DatabaseFile file, Checkpointer checkpointer) {
    this.file = file;
    this.checkpointer = checkpointer;
  }

  static void checkPruned(long[] ids) {
    if (ids.length > LogUpkeep.PRUNE_ROWS_MAX) {
      throw new IllegalArgumentException(ids.length + " rows to prune at once");
    }
  }

  /** The head that this process committed; null if it is unknown. */
  @Nullable Head head() {
    return head;
  }

  /**
   * Returns the connection, and opens it if necessary.
   *
   * @throws LogException.Corrupt if a sync has failed: the file must not be written any more
   */
  SqliteWriter writer() throws LogException {
    Exception failure = checkpointer.syncFailure();
    if (failure != null) {
      throw new LogException.Corrupt(
          file.path()
              + " could not be synced: "
              + failure.getMessage()
              + ". Check the disk and start Rowan again: the write-ahead log has what is missing",
          failure);
    }
    SqliteWriter open = writer;
    if (open == null) {
      try {
        open = new SqliteWriter(file.openWriter(), file.hasHistory());
        head = open.head();
        writer = open;
      } catch (SQLException e) {
        throw SqliteErrors.translate(e, "opening " + file.path());
      }
    }
    return open;
  }

  /** Appends the batches of a quorum's member, and commits. */
  void append(Write write) throws LogException {
    var _ = commit("appending to ", once(write));
  }

  /**
   * Writes anything else, and commits.
   *
   * @param doing what fails if this does, as in "pruning "
   */
  void write(String doing, Write write) throws LogException {
    var _ = step(doing, once(write));
  }

  private static Step once(Write write) {
    return open -> {
      write.with(open);
      return false;
    };
  }

  /** Writes and commits a step. Returns whether there is more to do. */
  boolean step(String doing, Step step) throws LogException {
    spaceWanted = true;
    return commit(doing, step);
  }

  private boolean commit(String doing, Step step) throws LogException {
    try {
      boolean more = step.with(writer());
      committed();
      return more;
    } catch (SQLException e) {
      if (SqliteErrors.sync(e)) {
        checkpointer.failed(e);
      }
      discard();
      throw SqliteErrors.translateWrite(e, doing + file.path(), file.path());
    }
  }

  /** Notes the head that a commit moved to. */
  void moved(Head to) {
    head = to;
  }

  /** Called after each commit. Copies the rest of the WAL if it is few pages. */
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
   * Empties the WAL and returns free pages, in steps of a few milliseconds. Returns whether more is
   * left.
   */
  boolean idle() throws LogException {
    if (dirty && !walStays()) {
      boolean more = step("checkpointing ", SqliteWriter::releaseSpace);
      dirty = more;
      spaceWanted = more;
      if (more) {
        checkpointer.idle();
      }
    }
    return dirty;
  }

  private boolean walStays() {
    return !spaceWanted
        && System.nanoTime() - committedNanos < WAL_STAYS.toNanos()
        && file.walBytes() < WAL_BYTES_MAX
        && !DatabaseFile.diskLacksSpace(file.path());
  }

  /** Closes the connection, whose state is unknown after an error. */
  void discard() {
    dirty = true;
    spaceWanted = true;
    head = null;
    SqliteWriter discarded = writer;
    writer = null;
    if (discarded != null) {
      discarded.close();
    }
  }

  /**
   * {@inheritDoc}
   *
   * <p>After a failed sync it leaves the connection open. Closing the last one would make SQLite
   * delete the WAL, and only the WAL has all pages.
   */
  @Override
  public void close() {
    if (checkpointer.syncFailure() == null) {
      discard();
      checkpointer.close();
    }
  }
}
