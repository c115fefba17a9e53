package dev.rowan.dialects.sqlite;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.BareRow;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.BulkLoad;
import dev.rowan.dialects.ChangesPage;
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
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The revision log in a SQLite file that only this process has open. A single connection writes, in
 * WAL mode with an fsync for each commit, while other connections read concurrently.
 *
 * <p>After a failed commit, the state of the writer's connection is unknown, so the connection is
 * closed. The next append opens a new one, and checks in the file whether the batch was committed.
 */
public final class SqliteLog implements RewindableLog {
  /**
   * How long {@link #scanUnpruned} keeps one read snapshot open. The WAL can be checkpointed
   * between snapshots.
   */
  private static final Duration STEP = Duration.ofMillis(250);

  private static final Duration UNLIMITED = Duration.ofNanos(Long.MAX_VALUE);

  private final DatabaseFile file;
  private final Interruption interruption = new Interruption();
  private final SqliteReaders readers;
  private final SqliteReaders historyReaders;
  private final SqliteWrites writes;
  private final AtomicBoolean closed = new AtomicBoolean();

  /** The defragmentation in progress, or null if there is none. */
  private @Nullable SqliteDefragmentation defragmentation;

  private SqliteLog(DatabaseFile file, Checkpointer checkpointer) {
    this.file = file;
    this.readers = new SqliteReaders(file, interruption);
    this.historyReaders = new SqliteReaders(file, interruption);
    this.writes = new SqliteWrites(file, checkpointer);
  }

  /**
   * Opens the log, creating the file and its directory if they are missing.
   *
   * @param fsync whether commits wait for the disk. If they don't, a power failure may lose
   *     acknowledged writes and damage the file
   * @throws LogException.Unavailable if the file can't be opened, or another process has it open
   * @throws LogException.Corrupt if the file is damaged or isn't a Rowan database; it is left
   *     unchanged
   */
  public static SqliteLog open(Path path, boolean fsync) throws LogException {
    DatabaseFile.Sync sync = fsync ? DatabaseFile.Sync.COMMITS : DatabaseFile.Sync.NOTHING;
    return open(path, sync, Schema.newClusterId());
  }

  /**
   * Opens the log with the given sync mode.
   *
   * @param clusterId the cluster id to assign if the store is new
   */
  static SqliteLog open(Path path, DatabaseFile.Sync sync, long clusterId) throws LogException {
    return open(DatabaseFile.claim(path, sync), clusterId);
  }

  private static SqliteLog open(DatabaseFile file, long clusterId) throws LogException {
    boolean toCheck = file.needsIntegrityCheck();
    SqliteLog log = migrateAndOpen(file, clusterId);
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

  private static SqliteLog migrateAndOpen(DatabaseFile file, long clusterId) throws LogException {
    try {
      file.migrate(clusterId);
      return new SqliteLog(file, Checkpointer.start(file));
    } catch (LogException e) {
      file.close();
      throw e;
    } catch (SQLException e) {
      file.close();
      throw SqliteErrors.translate(e, "opening " + file.path(), file.path());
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
  public BulkLoad beginBulkLoadAfter(Head base) throws LogException {
    return beginBulkLoad(
        base, ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE), ByteString.EMPTY);
  }

  /**
   * Starts a bulk load into a new, empty log.
   *
   * @param token the token of the resulting head
   * @param note a quorum member's Raft progress, to be stored with that head; empty if there is
   *     none
   */
  BulkLoad beginBulkLoad(long token, ByteString note) throws LogException {
    Head fresh = head();
    fresh.checkFresh();
    return beginBulkLoad(fresh, token, note);
  }

  private BulkLoad beginBulkLoad(Head base, long token, ByteString note) throws LogException {
    checkOpen();
    SqliteWriter open = writes.writer();
    head().checkAt(base);
    return new SqliteBulkLoad(open, base, file.path(), token, note, this::filled);
  }

  /**
   * Completes a bulk load. The argument is the resulting head, or null if the load was rolled back.
   */
  private void filled(@Nullable Head filled) {
    if (filled == null) {
      writes.discard();
    } else {
      writes.committed();
      writes.recordHead(filled);
    }
  }

  @Override
  public Changes changesSince(Head known, int rowsMax, @Nullable Consumer<LogRow> overflow)
      throws LogException {
    checkOpen();
    return readers.read(reader -> reader.changesSince(known, rowsMax, overflow));
  }

  @Override
  public @Nullable List<@Nullable LogRow> rows(long[] ids, long bytesMax) throws LogException {
    checkOpen();
    return readers.read(reader -> reader.rows(ids, bytesMax)).list();
  }

  @Override
  public List<MetaRow> metaRows(Head known, String bucket) throws LogException {
    ChangesPage.checkOrder(known, head());
    return readers.read(
        reader -> StoreSummary.meta(reader.connection(), Sql.sqlite(), List.of(bucket)));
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

  /**
   * Scans the log in a series of read snapshots, each of which stays open for at most {@code step}.
   */
  void scan(long throughId, Duration step, ScanVisitor visitor) throws LogException {
    checkOpen();
    readers.readOnDedicatedConnection(
        "reading " + file.path(),
        reader -> {
          reader.scan(throughId, step, visitor);
          return reader;
        });
  }

  @Override
  public void append(Batch batch) throws LogException {
    checkOpen();
    file.checkNotReplaced();
    try {
      SqliteWriter open = writes.writer();
      Head before = head();
      if (before.token() == batch.token()) {
        return;
      }
      if (before.position() != batch.expectedPosition()) {
        throw new LogException.Conflict(
            "the head is at position %s, but the batch expects position %s"
                .formatted(before.position(), batch.expectedPosition()));
      }
      if (!open.append(batch)) {
        throw writes.changedByAnotherProgram();
      }
      writes.committed();
      writes.recordHead(before.after(batch));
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

  /** {@inheritDoc} A SQLite file stores only the token of its current head. */
  @Override
  public @Nullable Long tokenAt(long position, Primary primary) throws LogException {
    Head head = head();
    return head.position() == position ? head.token() : null;
  }

  @Override
  public void skip(Batch batch, Primary primary) throws LogException {
    checkOpen();
    file.checkNotReplaced();
    Head before = head();
    if (!before.precedes(batch)) {
      throw new LogException.Conflict("the head has moved to position " + before.position());
    }
    writes.write("raising the revision of ", open -> open.skip(batch));
    writes.recordHead(before.after(batch));
  }

  /**
   * Appends consecutive batches in one transaction, together with a note of the quorum member's
   * progress. The first batch must follow the current head. The log must be reopened after an
   * error.
   */
  void append(List<Batch> batches, ByteString note) throws LogException {
    file.checkNotReplaced();
    Head before = head();
    writes.append(open -> open.append(batches, note));
    writes.recordHead(before.after(batches.getLast()));
  }

  /**
   * Stores a note of the quorum member's progress. The note is local to this file and isn't part of
   * the log.
   */
  void note(ByteString note) throws LogException {
    writes.write("writing to ", open -> open.note(note));
  }

  /**
   * Returns the latest note of the quorum member's progress, or an empty string if there is none.
   */
  ByteString note() throws LogException {
    return readers.read(SqliteReader::note);
  }

  /** Waits until every commit is on disk. */
  void sync() throws LogException {
    writes.writer(); // Open the write connection first, because the WAL doesn't exist until then.
    file.sync();
  }

  /**
   * Returns an upper bound, in bytes, on the size of a copy of the file. The bound is the size of
   * all pages in use, including history pages.
   */
  long copyBytes() throws LogException {
    checkOpen();
    return readers.read(reader -> reader.size(false)).bytesInUse();
  }

  /** Copies the committed state to a new file. */
  void copyTo(Path copy) throws LogException {
    checkOpen();
    readers.readOnDedicatedConnection(
        "copying " + file.path() + " to " + copy,
        reader -> {
          reader.copyTo(copy);
          return reader;
        });
  }

  /**
   * Determines whether a batch was committed despite an error. The driver's commit also starts the
   * next transaction, so it can fail after the batch is durable.
   *
   * <p>After an I/O error, the batch may be invisible but still on disk, where crash recovery would
   * restore it. The outcome is then unknown until a retry of the append overwrites the first
   * attempt.
   */
  private void resolveOutcome(Batch batch, SQLException e) throws LogException {
    String operation = "appending to " + file.path();
    try {
      writes.writer(); // Reopening the writer rereads the head.
      if (head().token() == batch.token()) {
        return;
      }
    } catch (LogException reading) {
      e.addSuppressed(reading);
      String message = SqliteErrors.translate(e, operation, file.path()).getMessage();
      throw new LogException.UnknownOutcome(String.valueOf(message), e);
    }
    LogException rejected = SqliteErrors.translate(e, operation, file.path());
    if (rejected instanceof LogException.Full || !SqliteErrors.isIoError(e)) {
      throw rejected;
    }
    throw new LogException.UnknownOutcome(String.valueOf(rejected.getMessage()), e);
  }

  @Override
  public void prune(long[] ids) throws LogException {
    checkOpen();
    SqliteWrites.checkPruneSize(ids);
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
      writes.discard(); // Reopen the connection so that it sees the new tables.
    }
    writes.write("initializing the history of ", open -> open.beginHistory(excluded));
    return new SqliteHistory(historyReaders, writes);
  }

  @Override
  public @Nullable History history() {
    return file.hasHistory() ? new SqliteHistory(historyReaders, writes) : null;
  }

  @Override
  public void markMirror(boolean follows) throws LogException {
    checkOpen();
    file.markMirror(follows);
  }

  boolean isMirror() {
    return file.isMirror();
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
    defragmentation = null; // If this step fails, the next call starts over.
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

  /**
   * Closes this log, replaces its file with a copy, and opens the new file. The file stays locked
   * throughout.
   */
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
