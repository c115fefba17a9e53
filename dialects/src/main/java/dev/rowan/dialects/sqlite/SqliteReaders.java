package dev.rowan.dialects.sqlite;

import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.LogException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.jspecify.annotations.Nullable;

/**
 * A pool of read connections. Thread safe; a caller blocks while all connections are in use. If a
 * call fails, its connection is closed, and the next call opens a new one.
 */
final class SqliteReaders {
  /**
   * The maximum number of concurrent reads, excluding scans. Each reader thread gets one
   * connection, and an extra one keeps watch events and pruning from waiting for those threads. In
   * WAL mode, readers don't block other connections.
   */
  private static final int CONNECTIONS = CommitLog.READERS_MAX + 1;

  private final DatabaseFile file;
  private final Interruption interruption;
  private final BlockingQueue<Slot> free = new ArrayBlockingQueue<>(CONNECTIONS);

  /** A pool entry whose connection is opened on first use. */
  private static final class Slot {
    private @Nullable SqliteReader reader;
  }

  /**
   * Every long read holds the read lock, so that {@link #close} waits for all long reads to finish.
   */
  private final ReadWriteLock longReadLock = new ReentrantReadWriteLock();

  private volatile boolean closed;

  interface Read<T> {
    T with(SqliteReader reader) throws SQLException, LogException;
  }

  SqliteReaders(DatabaseFile file, Interruption interruption) {
    this.file = file;
    this.interruption = interruption;
    for (int i = 0; i < CONNECTIONS; i++) {
      free.add(new Slot());
    }
  }

  <T> T read(Read<T> read) throws LogException {
    Slot slot = take();
    try {
      checkOpen();
      if (slot.reader == null) {
        slot.reader = new SqliteReader(file.openReader(), interruption);
      }
      return read.with(slot.reader);
    } catch (SQLException e) {
      close(slot);
      throw SqliteErrors.translate(e, "reading " + file.path(), file.path());
    } finally {
      free.add(slot);
    }
  }

  /**
   * Runs a long read on a dedicated connection, so that it doesn't delay the reads of client
   * requests.
   *
   * @param operation a description of the read for error messages, such as "reading state.db"
   */
  void readOnDedicatedConnection(String operation, Read<?> read) throws LogException {
    longReadLock.readLock().lock();
    try {
      checkOpen();
      interruption.check();
      try (SqliteReader reader = new SqliteReader(file.openReader(), interruption)) {
        var _ = read.with(reader);
      }
    } catch (SQLException e) {
      throw SqliteErrors.translate(e, operation, file.path());
    } finally {
      longReadLock.readLock().unlock();
    }
  }

  private void checkOpen() {
    if (closed) {
      throw new IllegalStateException("the log is closed");
    }
  }

  private Slot take() {
    boolean interrupted = false;
    try {
      while (true) {
        try {
          return free.take();
        } catch (InterruptedException e) {
          interrupted = true;
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private static void close(Slot slot) {
    SqliteReader reader = slot.reader;
    slot.reader = null;
    if (reader != null) {
      reader.close();
    }
  }

  /** Waits for the reads in progress and closes every connection. Later reads fail. */
  void close() {
    closed = true;
    longReadLock.writeLock().lock();
    try {
      List<Slot> all = new ArrayList<>();
      for (int i = 0; i < CONNECTIONS; i++) {
        Slot slot = take();
        close(slot);
        all.add(slot);
      }
      free.addAll(all);
    } finally {
      longReadLock.writeLock().unlock();
    }
  }
}
