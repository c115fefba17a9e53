package dev.rowan.dialects.sqlite;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.BulkLoad;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogMaintenance;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.history.QueriedHistory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The revision log of one quorum member. Batches are already durable in the Raft log, so commits
 * don't wait for this file:
 *
 * <pre>
 * append   buffers the batch in memory, with a note that records this member's progress
 * write    writes all buffered batches to the file in one transaction; call it before reading rows
 * sync     waits until the file is on disk
 * </pre>
 *
 * <p>If the process exits, the batches appended since the last write are lost. A power failure can
 * lose whole commits made since the last sync, starting with the most recent.
 *
 * <p>Thread safe. Operations that modify the file are serialized, but {@link #append} doesn't wait
 * for them. The file must be closed after a failed write.
 */
public final class MemberFile implements AutoCloseable {
  private final Path path;
  private final long clusterId;
  private volatile SqliteLog log;

  /** The batches that were appended but not yet written to the file, in order. */
  @GuardedBy("itself")
  private final List<Batch> unwritten = new ArrayList<>();

  /** The record of this member's Raft progress, to be stored with the last unwritten batch. */
  @GuardedBy("unwritten")
  private ByteString unwrittenNote = ByteString.EMPTY;

  /**
   * The head of the log, including the unwritten batches. Changes together with {@link #unwritten}.
   */
  private volatile Head head;

  /**
   * The keys that are excluded from the history, or null if this file retains no history. The
   * setting carries over to any file that replaces this one.
   */
  private @Nullable List<ByteString> excluded;

  private MemberFile(Path path, long clusterId, SqliteLog log) throws LogException {
    this.path = path;
    this.clusterId = clusterId;
    this.log = log;
    head = log.head();
  }

  /**
   * Opens the file, creating it and its directory if they are missing.
   *
   * @param clusterId the cluster id that all members share; not 0
   * @throws LogException.Corrupt if the file is damaged
   * @throws LogException.Conflict if the file belongs to another cluster, or to no cluster
   */
  public static MemberFile open(Path path, long clusterId) throws LogException {
    if (Files.exists(path) && DatabaseFile.isDiskNearlyFull(path)) {
      openLog(path, clusterId).close(); // Opening and closing the file frees the WAL's disk space.
    }
    return new MemberFile(path, clusterId, openLog(path, clusterId));
  }

  /**
   * Opens an existing file regardless of its cluster id. The file may also belong to a standalone
   * server.
   *
   * @throws LogException.Unavailable if the file is missing or in use
   */
  public static MemberFile openExisting(Path path) throws LogException {
    SqliteLog log = ExistingFile.openAny(path);
    return new MemberFile(path, log.head().clusterId(), log);
  }

  private static SqliteLog openLog(Path path, long clusterId) throws LogException {
    SqliteLog log = SqliteLog.open(path, DatabaseFile.Sync.CHECKPOINTS, clusterId);
    long found = log.head().clusterId();
    if (found != clusterId) {
      log.close();
      throw new LogException.Conflict(
          ("%s belongs to cluster %016x, but this member belongs to cluster %016x; the "
                  + "file was not modified")
              .formatted(path, found, clusterId));
    }
    return log;
  }

  /** Returns whether the file belongs to a standalone server that mirrors another store. */
  public boolean isMirror() {
    return log.isMirror();
  }

  /** Returns the latest head, even if its batch hasn't been written to the file yet. */
  public Head head() {
    return head;
  }

  /**
   * Returns the log, for reading. {@link #replace} aborts any reads in progress and opens a new
   * log.
   */
  public RevisionLog log() {
    return log;
  }

  /**
   * Returns the log like {@link #log}, but first waits for any {@link #replace} in progress to
   * finish.
   */
  public synchronized RevisionLog logAfterReplace() {
    return log;
  }

  /**
   * Returns the latest note, which records this member's Raft progress. It is empty in a new file.
   */
  public ByteString note() throws LogException {
    return log.note();
  }

  /**
   * Returns the note that records the member's Raft progress, from a copy that {@link #copyTo}
   * created.
   */
  public static ByteString noteOf(Path copy) throws LogException {
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + copy);
        Statement statement = connection.createStatement()) {
      return SqliteReader.note(statement);
    } catch (SQLException e) {
      throw SqliteErrors.translate(e, "reading " + copy, copy);
    }
  }

  /**
   * Starts a bulk load of another store's revisions into a new, empty file, before the member first
   * starts. The loaded data is durable after {@link #sync}.
   *
   * @param token the token of the resulting head, which must be the same on all members
   * @param note the record of this member's Raft progress, to be stored with that head
   * @throws LogException.Conflict if the file isn't new and empty
   */
  public synchronized BulkLoad beginBulkLoad(long token, ByteString note) throws LogException {
    return log.beginBulkLoad(token, note);
  }

  public synchronized void note(ByteString note) throws LogException {
    write();
    log.note(note);
  }

  /**
   * Appends a batch and a note of this member's Raft progress, provided that the head is at the
   * position that the batch expects.
   *
   * @return false if the head is at a different position, in which case nothing is appended
   */
  public boolean append(Batch batch, ByteString note) {
    synchronized (unwritten) {
      if (!head.precedes(batch)) {
        return false;
      }
      unwritten.add(batch);
      unwrittenNote = note;
      head = head.after(batch);
      return true;
    }
  }

  /** Writes the buffered batches to the file. */
  public synchronized void write() throws LogException {
    List<Batch> batches;
    ByteString note;
    synchronized (unwritten) {
      batches = List.copyOf(unwritten);
      note = unwrittenNote;
    }
    if (!batches.isEmpty()) {
      log.append(batches, note);
      synchronized (unwritten) {
        unwritten.subList(0, batches.size()).clear();
      }
    }
  }

  /**
   * Writes the buffered batches to the file if any of them contains a revision at or below {@code
   * revision}.
   */
  public void write(long revision) throws LogException {
    boolean needed;
    synchronized (unwritten) {
      needed = !unwritten.isEmpty() && firstRevision(unwritten.getFirst()) <= revision;
    }
    if (needed) {
      write();
    }
  }

  private static long firstRevision(Batch batch) {
    return batch.rows().isEmpty() ? batch.revision() : batch.rows().getFirst().revision();
  }

  /** Waits until every appended batch is on disk. */
  public synchronized void sync() throws LogException {
    write();
    log.sync();
  }

  public synchronized void prune(long[] ids) throws LogException {
    write(); // Write first, because the compaction that permits this pruning may still be buffered.
    log.prune(ids);
  }

  /**
   * Enables the history like {@link LogMaintenance#keepHistory}, both in this file and in any file
   * that later replaces it.
   */
  public synchronized void keepHistory(List<ByteString> excludedKeys) throws LogException {
    write();
    History _ = log.keepHistory(excludedKeys);
    excluded = excludedKeys;
  }

  /**
   * Writes the buffered batches, then moves rows to the history as described in {@link
   * History#move}.
   */
  public synchronized int move(long[] ids, long[] ends) throws LogException {
    write();
    return history().move(ids, ends);
  }

  /**
   * Writes the buffered batches, then deletes old history rows as described in {@link
   * History#expire}.
   */
  public synchronized int expire(long throughEnd, int rowsMax) throws LogException {
    write(); // Write the buffered batches first, so that their timestamps are stored.
    return history().expire(throughEnd, rowsMax);
  }

  synchronized void changeHistory(QueriedHistory.Write change) throws LogException {
    write();
    ((SqliteHistory) history()).write(change);
  }

  private History history() {
    History history = log.history();
    if (history == null) {
      throw new IllegalStateException(path + " has no history");
    }
    return history;
  }

  public synchronized void idle() throws LogException {
    log.idle();
  }

  /** Performs one step of {@link LogMaintenance#defragment}. */
  public synchronized boolean defragment() throws LogException {
    return log.defragment();
  }

  /** Returns whether free space is low both on the disk and inside the file itself. */
  public boolean lacksSpace() throws LogException {
    return DatabaseFile.isDiskNearlyFull(path)
        && path.toFile().length() - log.copyBytes() < DatabaseFile.FREE_BYTES_MIN;
  }

  /** Returns the maximum size of a copy of the file in bytes, including the history. */
  public long copyBytes() throws LogException {
    return log.copyBytes();
  }

  /**
   * Copies everything appended so far, including the member's Raft progress, to a new file. Appends
   * can continue concurrently.
   */
  public void copyTo(Path copy) throws LogException {
    write();
    log.copyTo(copy);
  }

  /**
   * Replaces the file with a copy from another member. The new file is durable when this method
   * returns.
   *
   * @throws LogException.Corrupt if the copy is incomplete; the file is left unchanged
   * @throws LogException.Conflict if the copy belongs to another cluster; the file is left
   *     unchanged
   */
  public synchronized void replace(Path copy) throws LogException {
    write();
    check(copy);
    log = log.replaceWith(copy, path, clusterId);
    head = log.head();
    if (excluded != null) {
      keepHistory(excluded);
    }
    sync();
  }

  /** Validates the copy by opening it as a log and closing it again. */
  private void check(Path copy) throws LogException {
    try (SqliteLog checked = openLog(copy, clusterId)) {
      checked.sync();
    }
  }

  @Override
  public synchronized void close() {
    log.close();
  }
}
