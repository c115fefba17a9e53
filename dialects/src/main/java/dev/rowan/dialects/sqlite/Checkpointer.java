package dev.rowan.dialects.sqlite;

import dev.rowan.dialects.LogException;
import dev.rowan.support.FileErrors;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the WAL into the database file on a dedicated thread, so that commits don't have to wait
 * for checkpoints.
 *
 * <p>SQLite resets the WAL only after all of it has been copied. Under continuous writes, new pages
 * always arrive before that happens. So once only a few pages remain, the next commit copies them
 * itself.
 *
 * <p>If another program deletes the WAL, its commits would be lost when this process exits. The
 * checkpointer therefore stops further writes, and copies the whole WAL, which it still has open.
 */
final class Checkpointer implements AutoCloseable {
  /** The WAL size in pages (16 MB) that triggers a checkpoint. */
  private static final int CHECKPOINT_PAGES = 4_000;

  /** The number of pages that a commit can copy in about 5 ms. */
  static final int FEW_PAGES = 250;

  /**
   * The WAL size in pages (256 MB) at which a commit copies all remaining pages, however many there
   * are.
   */
  private static final int PAGES_MAX = 64_000;

  /** The delay between a commit and the check of the WAL's size. */
  private static final long DELAY_MILLIS = 20;

  private static final Logger log = LoggerFactory.getLogger(Checkpointer.class);

  private final DatabaseFile file;
  private final Connection connection;
  private final Statement statement;
  private final FileChannel data;
  private final WalFiles walFiles;
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().name("rowan-checkpointer").daemon().factory());

  private final AtomicBoolean scheduled = new AtomicBoolean();
  private final AtomicBoolean idle = new AtomicBoolean();
  private final AtomicBoolean fewPagesRemain = new AtomicBoolean();
  private volatile @Nullable Exception syncFailure;
  private volatile WalState walState = WalState.IN_PLACE;

  /** Whether a reader that blocks checkpoints was reported. Used by the checkpointer's thread. */
  private boolean readerReported;

  private enum WalState {
    IN_PLACE,
    /** The WAL was deleted, and the writer hasn't stopped yet. */
    DELETED,
    /** Some commits of the deleted WAL can't be copied yet. */
    UNSAVED,
    /** All commits of the deleted WAL are in the database file. */
    SAVED
  }

  /**
   * The state of the WAL, in pages.
   *
   * @param copied the number of pages that have been copied to the database file
   */
  record Wal(int pages, int copied) {
    /**
     * Runs a checkpoint in the given mode and returns the resulting state. {@code NOOP} only counts
     * the pages.
     */
    static Wal after(Statement statement, String mode) throws SQLException {
      try (ResultSet result = statement.executeQuery("PRAGMA wal_checkpoint(" + mode + ")")) {
        result.next();
        return new Wal(result.getInt(2), result.getInt(3));
      }
    }

    int remaining() {
      return pages - copied;
    }
  }

  private Checkpointer(DatabaseFile file, Connection connection)
      throws SQLException, IOException, LogException {
    this.file = file;
    this.connection = connection;
    this.statement = connection.createStatement();
    // After its first read, the connection keeps the WAL open and the database locked.
    var _ = SqliteWriter.pragma(statement, "user_version");
    this.walFiles = new WalFiles(file.path());
    this.data = FileLock.lockDatabase(file.path());
  }

  /**
   * Starts a checkpointer. It must be closed after all other connections to the file, because
   * closing its file channel releases their POSIX locks.
   */
  static Checkpointer start(DatabaseFile file) throws SQLException, LogException {
    Connection connection = file.config().createConnection("jdbc:sqlite:" + file.path());
    try {
      return new Checkpointer(file, connection);
    } catch (SQLException | LogException e) {
      connection.close();
      throw e;
    } catch (IOException e) {
      connection.close();
      throw new LogException.Unavailable(
          "opening " + file.path() + ": " + FileErrors.describe(e), e);
    }
  }

  /**
   * Called after each commit. Returns whether the committing thread must copy the remaining pages.
   */
  boolean committed() {
    schedule();
    return fewPagesRemain.get() && fewPagesRemain.getAndSet(false);
  }

  /** Schedules a checkpoint of the entire WAL, even if it is small. */
  void idle() {
    idle.set(true);
    schedule();
  }

  private void schedule() {
    if (!scheduled.getAndSet(true)) {
      var _ = thread.schedule(this::checkpoint, DELAY_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private void checkpoint() {
    scheduled.set(false);
    try {
      Wal wal = Wal.after(statement, "NOOP");
      boolean deleted = walFiles.areDeleted();
      if (deleted && walState == WalState.IN_PLACE) {
        walState = WalState.DELETED;
      }
      if (idle.getAndSet(false) || deleted || wal.pages() >= CHECKPOINT_PAGES) {
        fewPagesRemain.set(copy(wal));
      }
    } catch (ClosedByInterruptException e) {
      log.debug("a checkpoint was interrupted", e);
    } catch (SQLException | IOException e) {
      failed(e);
    }
  }

  /**
   * Runs passive checkpoints, and returns whether the next commit should copy the remaining pages.
   */
  private boolean copy(Wal before) throws SQLException, IOException {
    Wal copied = Wal.after(statement, "PASSIVE");
    if (file.syncs() && copied.copied() > before.copied()) {
      // Sync explicitly, because SQLite skips the sync if there were writes during the checkpoint.
      data.force(false);
    }
    if (copied.copied() < before.pages()) {
      // A reader's snapshot is blocking the rest of the checkpoint.
      if (copied.remaining() >= PAGES_MAX && !readerReported) {
        readerReported = true;
        log.atWarn()
            .addKeyValue("file", file.path())
            .log(
                "a long read of the SQLite file keeps its write-ahead log growing: look for a"
                    + " program with an open transaction, and never delete the log");
      }
      return false;
    }
    readerReported = false;
    Wal after = Wal.after(statement, "NOOP");
    if (after.remaining() < FEW_PAGES || after.pages() >= PAGES_MAX) {
      return true;
    }
    return after.remaining() <= before.remaining() / 2 && copy(after);
  }

  /** Throws if the WAL was deleted, after trying to save its commits. Called before each write. */
  void checkWalNotDeleted() throws LogException.Unavailable {
    if (walState == WalState.IN_PLACE) {
      return;
    }
    CompletableFuture.runAsync(this::saveWal, thread).join();
    if (walState != WalState.IN_PLACE) {
      String message = "the write-ahead log of " + file.path() + " was deleted or replaced";
      throw new LogException.Unavailable(message, new IOException(message));
    }
  }

  private void saveWal() {
    if (!walFiles.areDeleted()) {
      walState = WalState.IN_PLACE;
      return;
    }
    WalState state = WalState.UNSAVED;
    try {
      // SQLite reports -1 pages if another program is running a checkpoint.
      Wal wal = Wal.after(statement, "PASSIVE");
      if (wal.pages() >= 0 && wal.remaining() == 0) {
        state = WalState.SAVED;
      }
    } catch (SQLException e) {
      failed(e);
    }
    if (state != walState) {
      walState = state;
      log.atError()
          .addKeyValue("file", file.path())
          .log(
              state == WalState.SAVED
                  ? "the write-ahead log was deleted; all commits are saved, so restart Rowan"
                  : "the write-ahead log was deleted; don't stop Rowan yet, because it can save the"
                      + " commits only once no other program reads the file and the disk has space");
    }
  }

  /**
   * Records a failed checkpoint or sync. May be called from any thread.
   *
   * <p>After a failed sync, the kernel treats the unwritten pages as clean, and SQLite doesn't
   * write them again. They remain in the WAL, however. As long as the file isn't closed, SQLite
   * recovers them at the next startup.
   */
  void failed(Exception e) {
    log.atWarn().addKeyValue("error", e.toString()).log("a checkpoint or sync failed");
    if (!(e instanceof SQLException error) || SqliteErrors.isSyncError(error)) {
      syncFailure = e;
    }
  }

  /**
   * Returns the sync failure that makes the file unusable for this process, or null if there is
   * none.
   */
  @Nullable Exception syncFailure() {
    return syncFailure;
  }

  /** Waits for any running checkpoint to finish, then closes the connection. */
  @Override
  public void close() {
    thread.close();
    try {
      connection.close();
      data.close();
    } catch (SQLException | IOException e) {
      log.debug("closing {} failed", file.path(), e);
    }
  }
}
