package dev.rowan.dialects.sqlite;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.BareRow;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Filling;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogReads;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.Schema;
import dev.rowan.dialects.StoreSummary;
import dev.rowan.dialects.failover.Primary;
import dev.rowan.dialects.failover.RewindableLog;
import dev.rowan.dialects.sql.Sql;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The revision log in a SQLite file that only this process has open. One connection writes, in WAL
 * mode with a sync for each commit. Others read at the same time.
 *
 * <p>After a failed commit the state of the writer's connection is unknown, so it is closed. The
 * next append opens a new one, and reads from the file whether the batch is there.
 */
public final class SqliteLog implements RewindableLog {
  /**
   * Time that one snapshot of {@link #scanUnpruned} lasts. The WAL can be copied between snapshots.
   */
  private static final Duration STEP = Duration.ofMillis(250);

  private static final Duration UNLIMITED = Duration.ofNanos(Long.MAX_VALUE);

  private final DatabaseFile file;
  private final Interruption interruption = new Interruption();
  private final SqliteReaders readers;
  private final SqliteReaders historyReaders;
  private final SqliteWrites writes;
  private final AtomicBoolean closed = new AtomicBoolean();

  /** The unfinished defragmentation, if there is one. */
  private @Nullable SqliteDefragmentation defragmentation;

  private SqliteLog(DatabaseFile file, Checkpointer checkpointer) {
    this.file = file;
    this.readers = new SqliteReaders(file, interruption);
    this.historyReaders = new SqliteReaders(file, interruption);
    this.writes = new SqliteWrites(file, checkpointer);
  }

  /**
   * Opens the log, and creates the file and its directory if they are missing.
   *
   * @param fsync whether commits wait for the disk. Without that, a power cut may lose acknowledged
   *     writes and damage the file
   * @throws LogException.Unavailable if another process has the file open, or it can't be opened
   * @throws LogException.Corrupt if the file is damaged or isn't Rowan's; it stays as it is
   */
  public static SqliteLog open(Path path, boolean fsync) throws LogException {
    DatabaseFile.Sync sync = fsync ? DatabaseFile.Sync.COMMITS : DatabaseFile.Sync.NOTHING;
    return open(path, sync, Schema.newClusterId());
  }

  /**
   * @param clusterId the cluster id of a new store
   */
  static SqliteLog open(Path path, DatabaseFile.Sync sync, long clusterId) throws LogException {
    return open(DatabaseFile.claim(path, sync), clusterId);
  }

  private static SqliteLog open(DatabaseFile file, long clusterId) throws LogException {
    boolean toCheck = file.toCheck();
    SqliteLog log = migrated(file, clusterId);
    try {
      if (toCheck) {
        log.check();
      }
      log.writes.writer();
      return log;
    } catch (LogException e) {
      log.close();
      throw e;
    }
  }

  private static SqliteLog migrated(DatabaseFile file, long clusterId) throws LogException {
    try {
      file.migrate(clusterId);
      return new SqliteLog(file, Checkpointer.start(file));
    } catch (LogException e) {
      file.close();
      throw e;
    } catch (SQLException e) {
      file.close();
      throw SqliteErrors.translate(e, "opening " + file.path());
    }
  }

  private void check() throws LogException {
    String verdict = readers.read(SqliteReader::quickCheck);
    if (!verdict.equals("ok")) {
      throw new LogException.Corrupt(
          file.path() + " is damaged: " + verdict + ". Restore a backup", null);
    }
  }

  @Override
  public boolean local() {
    return true;
  }

  @Override
  public boolean mayBeBehind() throws LogException {
    return !note().isEmpty();
  }

  @Override
  public Head head() throws LogException {
    checkOpen();
    Head known = writes.head();
    return known == null ? readers.read(SqliteReader::head) : known;
  }

  @Override
  public Head load(LoadVisitor visitor) throws LogException {
    checkOpen();
    return readers.read(reader -> reader.load(visitor));
  }

  @Override
  public Filling fillAfter(Head base) throws LogException {
    return fill(base, ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE), ByteString.EMPTY);
  }

  /**
   * Begins to fill a fresh log.
   *
   * @param token token of the head that the filling leads to
   * @param note stored with that head; empty for none
   */
  Filling fill(long token, ByteString note) throws LogException {
    Head fresh = head();
    fresh.checkFresh();
    return fill(fresh, token, note);
  }

  private Filling fill(Head base, long token, ByteString note) throws LogException {
    checkOpen();
    SqliteWriter open = writes.writer();
    head().checkAt(base);
    return new SqliteFilling(open, base, file.path(), token, note, this::filled);
  }

  /** Called at the end of a filling, with its head; with null if it was rolled back. */
  private void filled(@Nullable Head filled) {
    if (filled == null) {
      writes.discard();
    } else {
      writes.committed();
      writes.moved(filled);
    }
  }

  @Override
  public Changes changesSince(Head known, int rowsMax) throws LogException {
    checkOpen();
    return readers.read(reader -> reader.changesSince(known, rowsMax));
  }

  @Override
  public @Nullable List<@Nullable LogRow> rows(long[] ids, long bytesMax) throws LogException {
    checkOpen();
    return readers.read(reader -> reader.rows(ids, bytesMax)).list();
  }

  @Override
  public List<@Nullable BareRow> bareRows(long[] ids) throws LogException {
    checkOpen();
    return historyReaders.read(
        reader -> new LogReads(reader.connection(), Sql.sqlite()).bareRows(ids));
  }

  @Override
  public void scan(long throughId, ScanVisitor visitor) throws LogException {
    scan(throughId, UNLIMITED, visitor);
  }

  @Override
  public void scanUnpruned(ScanVisitor visitor) throws LogException {
    scan(Long.MAX_VALUE, STEP, visitor);
  }

  /** Scans the log in snapshots of at most {@code step}. */
  void scan(long throughId, Duration step, ScanVisitor visitor) throws LogException {
    checkOpen();
    readers.readAlone(
        "reading " + file.path(),
        reader -> {
          reader.scan(throughId, step, visitor);
          return reader;
        });
  }

  @Override
  public void append(Batch batch) throws LogException {
    checkOpen();
    file.checkInPlace();
    try {
      SqliteWriter open = writes.writer();
      Head before = head();
      if (before.token() == batch.token()) {
        return;
      }
      if (before.position() != batch.expectedPosition() || !open.append(batch)) {
        throw new LogException.Conflict(
            "the head is at position %d, the batch expects %d"
                .formatted(before.position(), batch.expectedPosition()));
      }
      writes.committed();
      writes.moved(before.after(batch));
    } catch (SQLException e) {
      writes.discard();
      resolveOutcome(batch, e);
    }
  }

  @Override
  public Inspected inspect() throws LogException {
    List<MetaRow> rows =
        readers.read(
            reader -> StoreSummary.meta(reader.connection(), Sql.sqlite(), List.of(BUCKET)));
    return new Inspected(Primary.OF_FILE, head(), rows);
  }

  /** {@inheritDoc} A file remembers only its head. */
  @Override
  public @Nullable Long tokenAt(long position, Primary primary) throws LogException {
    Head head = head();
    return head.position() == position ? head.token() : null;
  }

  @Override
  public void skip(Batch batch, Primary primary) throws LogException {
    checkOpen();
    file.checkInPlace();
    Head before = head();
    if (!before.precedes(batch)) {
      throw new LogException.Conflict("the head has moved to position " + before.position());
    }
    writes.write("raising the revision of ", open -> open.skip(batch));
    writes.moved(before.after(batch));
  }

  /**
   * Appends batches that follow each other and the head, together with a note, in one transaction.
   * After an error the log has to be opened again.
   */
  void append(List<Batch> batches, ByteString note) throws LogException {
    file.checkInPlace();
    Head before = head();
    writes.append(open -> open.append(batches, note));
    writes.moved(before.after(batches.getLast()));
  }

  /** Stores a note, which belongs to this file and not to the log. */
  void note(ByteString note) throws LogException {
    writes.write("writing to ", open -> open.note(note));
  }

  /** Returns the newest note; empty if there is none. */
  ByteString note() throws LogException {
    return readers.read(SqliteReader::note);
  }

  /** Waits until every commit is on the disk. */
  void sync() throws LogException {
    writes.writer(); // with the first connection there is a WAL
    file.sync();
  }

  /** The most bytes that a copy takes: all pages in use, with those of the history. */
  long copyBytes() throws LogException {
    checkOpen();
    return readers.read(reader -> reader.size(false)).bytesInUse();
  }

  /** Copies the committed state to a new file. */
  void copyTo(Path copy) throws LogException {
    checkOpen();
    readers.readAlone(
        "copying " + file.path() + " to " + copy,
        reader -> {
          reader.copyTo(copy);
          return reader;
        });
  }

  /**
   * Finds out whether a batch was committed before an error. The driver's commit also begins the
   * next transaction, so it can fail after the batch is durable. If the disk failed, the batch may
   * be on it nevertheless, and recovery after a crash would bring it back. So the outcome counts as
   * unknown until the batch is appended again, which overwrites it.
   */
  private void resolveOutcome(Batch batch, SQLException e) throws LogException {
    String doing = "appending to " + file.path();
    try {
      writes.writer(); // reads the head again
      if (head().token() == batch.token()) {
        return;
      }
    } catch (LogException reading) {
      e.addSuppressed(reading);
      throw new LogException.UnknownOutcome(doing + ": " + e.getMessage(), e);
    }
    LogException rejected = SqliteErrors.translateWrite(e, doing, file.path());
    if (rejected instanceof LogException.Full || !SqliteErrors.io(e)) {
      throw rejected;
    }
    throw new LogException.UnknownOutcome(doing + ": " + e.getMessage(), e);
  }

  @Override
  public void prune(long[] ids) throws LogException {
    checkOpen();
    SqliteWrites.checkPruned(ids);
    writes.write("pruning ", open -> open.prune(ids));
  }

  @Override
  public void readAhead(long[] ids) throws LogException {
    checkOpen();
    var _ = historyReaders.read(reader -> reader.readAhead(ids));
  }

  @Override
  public History keepHistory(List<ByteString> excluded) throws LogException {
    checkOpen();
    if (file.addHistory()) {
      writes.discard(); // the next connection knows of the tables
    }
    writes.write("settling the history of ", open -> open.beginHistory(excluded));
    return new SqliteHistory(historyReaders, writes);
  }

  @Override
  public @Nullable History history() {
    return file.hasHistory() ? new SqliteHistory(historyReaders, writes) : null;
  }

  @Override
  public void markFollower(boolean follows) throws LogException {
    checkOpen();
    file.markFollower(follows);
  }

  boolean isFollower() {
    return file.isFollower();
  }

  @Override
  public boolean idle() throws LogException {
    checkOpen();
    return writes.idle();
  }

  @Override
  public boolean defragment() throws LogException {
    checkOpen();
    interruption.check();
    SqliteDefragmentation step =
        defragmentation == null ? new SqliteDefragmentation() : defragmentation;
    defragmentation = null; // if it fails, the next one begins at the beginning
    boolean more = writes.step("defragmenting ", open -> open.defragment(step));
    defragmentation = more ? step : null;
    return more;
  }

  @Override
  public LogSize size() throws LogException {
    checkOpen();
    return readers.read(reader -> reader.size(file.hasHistory()));
  }

  @Override
  public void interrupt() {
    interruption.set();
  }

  private void checkOpen() {
    if (closed.get()) {
      throw new IllegalStateException("the log is closed");
    }
  }

  /** Closes this log and opens a copy in its place. The file stays locked in between. */
  SqliteLog replaceWith(Path copy, Path name, long clusterId) throws LogException {
    checkOpen();
    interrupt();
    closed.set(true);
    closeConnections();
    return open(file.replaceWith(copy, name), clusterId);
  }

  private void closeConnections() {
    readers.close();
    historyReaders.close();
    writes.close();
  }

  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      closeConnections();
      file.close();
    }
  }
}
