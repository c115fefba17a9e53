package dev.rowan.dialects.sqlite;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Filling;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogUpkeep;
import dev.rowan.dialects.RevisionLog;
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
 * The revision log of one member of a quorum. Raft's log makes batches durable, so nobody waits for
 * this file:
 *
 * <pre>
 * append   keeps the batch in memory, with a note that says how far this member is
 * write    puts all such batches into the file, in one transaction. Who reads rows calls it before
 * sync     waits for the disk
 * </pre>
 *
 * <p>If the process ends, batches since the last write are lost. A power cut loses whole commits
 * since the last sync, the newest first.
 *
 * <p>Any thread; changes of the file wait for each other, but {@link #append} doesn't. After a
 * failed write the file has to be closed.
 */
public final class MemberFile implements AutoCloseable {
  private final Path path;
  private final long clusterId;
  private volatile SqliteLog log;

  /** Appended batches that aren't in the file yet, in their order. Guards the two below. */
  private final List<Batch> unwritten = new ArrayList<>();

  /** Stored with the last of them. */
  private ByteString unwrittenNote = ByteString.EMPTY;

  /** The head after them. */
  private volatile Head head;

  /**
   * The keys without a history. Null if this file keeps none. Each file that replaces this one
   * keeps the same.
   */
  private @Nullable List<ByteString> excluded;

  private MemberFile(Path path, long clusterId, SqliteLog log) throws LogException {
    this.path = path;
    this.clusterId = clusterId;
    this.log = log;
    head = log.head();
  }

  /**
   * Opens the file. Creates it and its directory if they are missing.
   *
   * @param clusterId the cluster id of all members; not 0
   * @throws LogException.Corrupt if the file is damaged
   * @throws LogException.Conflict if it belongs to another cluster, or to none
   */
  public static MemberFile open(Path path, long clusterId) throws LogException {
    if (Files.exists(path) && DatabaseFile.diskLacksSpace(path)) {
      openLog(path, clusterId).close(); // frees the space of the write-ahead log
    }
    return new MemberFile(path, clusterId, openLog(path, clusterId));
  }

  /**
   * Opens a file of any cluster, also a single server's.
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
          "%s is of cluster %016x, and this member is of %016x; it was left as it is"
              .formatted(path, found, clusterId));
    }
    return log;
  }

  /** Whether the file is that of a single server which follows another store. */
  public boolean isFollower() {
    return log.isFollower();
  }

  /** The newest head, also if its batch isn't in the file yet. */
  public Head head() {
    return head;
  }

  /** The log, for reading. {@link #replace} ends running reads and opens another log. */
  public RevisionLog log() {
    return log;
  }

  /** Like {@link #log}, but waits for a running {@link #replace}. */
  public synchronized RevisionLog settledLog() {
    return log;
  }

  /** The newest note; empty in a new file. */
  public ByteString note() throws LogException {
    return log.note();
  }

  /** The note in a copy that {@link #copyTo} wrote. */
  public static ByteString noteOf(Path copy) throws LogException {
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + copy);
        Statement statement = connection.createStatement()) {
      return SqliteReader.note(statement);
    } catch (SQLException e) {
      throw SqliteErrors.translate(e, "reading " + copy);
    }
  }

  /**
   * Begins to fill a fresh file with a history from another store, before the member runs for the
   * first time. It is durable after {@link #sync}.
   *
   * @param token token of the head that the filling leads to; the same on all members
   * @param note stored with that head
   * @throws LogException.Conflict if the file isn't fresh
   */
  public synchronized Filling fill(long token, ByteString note) throws LogException {
    return log.fill(token, note);
  }

  public synchronized void note(ByteString note) throws LogException {
    write();
    log.note(note);
  }

  /**
   * Appends a batch if the head is where the batch expects it, and the note with it.
   *
   * @return false, with nothing appended, if the head is elsewhere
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

  /** Puts the appended batches into the file. */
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

  /** Puts the appended batches into the file if one of them has a revision up to this. */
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

  /** Waits until every batch is on the disk. */
  public synchronized void sync() throws LogException {
    write();
    log.sync();
  }

  public synchronized void prune(long[] ids) throws LogException {
    write(); // also the compaction that allows it
    log.prune(ids);
  }

  /** Does what {@link LogUpkeep#keepHistory} does, also in each file that replaces this one. */
  public synchronized void keepHistory(List<ByteString> without) throws LogException {
    write();
    History _ = log.keepHistory(without);
    excluded = without;
  }

  /** Does what {@link History#move} does. */
  public synchronized int move(long[] ids, long[] ends) throws LogException {
    write();
    return history().move(ids, ends);
  }

  /** Does what {@link History#expire} does. */
  public synchronized int expire(long throughEnd, int rowsMax) throws LogException {
    write(); // with the times of its batches
    return history().expire(throughEnd, rowsMax);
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

  /** Takes a step of {@link LogUpkeep#defragment}. */
  public synchronized boolean defragment() throws LogException {
    return log.defragment();
  }

  /** Whether little space is left, on the disk and in the file itself. */
  public boolean lacksSpace() throws LogException {
    return DatabaseFile.diskLacksSpace(path)
        && path.toFile().length() - log.copyBytes() < DatabaseFile.FREE_BYTES_MIN;
  }

  /** The most bytes that a copy takes. It has the history too. */
  public long copyBytes() throws LogException {
    return log.copyBytes();
  }

  /** Copies what was appended, including the note, to a new file. Appends go on. */
  public void copyTo(Path copy) throws LogException {
    write();
    log.copyTo(copy);
  }

  /**
   * Replaces the file with a copy from another member. It is durable on return.
   *
   * @throws LogException.Corrupt if the copy is incomplete; the file stays as it was
   * @throws LogException.Conflict if the copy belongs to another cluster; the file stays as it was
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

  /** Opens the copy as a log and closes it. */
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
