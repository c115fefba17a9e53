package dev.rowan.server;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.BareRow;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.BulkLoad;
import dev.rowan.dialects.CommitLog.Changes;
import dev.rowan.dialects.CommitLog.LoadVisitor;
import dev.rowan.dialects.DatabaseLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogMaintenance.LogSize;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.LogScans.ScanVisitor;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.SharedLog;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One instance's handle on a log that is shared within this process. Polling is disabled, so the
 * instance reads other instances' appends only when a request needs them. The appends are read in
 * pages, and the test controls the size and timing of each page.
 */
final class PagedLog implements SharedLog, DatabaseLog {
  private final DatabaseLog log;

  /** The maximum number of rows in a page. */
  volatile int pageRows = Integer.MAX_VALUE;

  /** If set, reading a page requires one permit from this semaphore. */
  volatile @Nullable Semaphore pages;

  PagedLog(DatabaseLog log) {
    this.log = log;
  }

  @Override
  public boolean local() {
    return false;
  }

  @Override
  public Head head() throws LogException {
    if (Thread.currentThread().getName().startsWith("rowan-poller")) {
      throw new LogException.Unavailable(
          "nobody looks now and then", new IOException("by this test"));
    }
    return log.head();
  }

  @Override
  public Head load(LoadVisitor visitor) throws LogException {
    return log.load(visitor);
  }

  @Override
  public BulkLoad beginBulkLoadAfter(Head base) throws LogException {
    return log.beginBulkLoadAfter(base);
  }

  @Override
  public Changes changesSince(Head known, int rowsMax, @Nullable Consumer<LogRow> overflow)
      throws LogException {
    Semaphore permits = pages;
    if (permits != null) {
      permits.acquireUninterruptibly();
    }
    return log.changesSince(known, Math.min(rowsMax, pageRows), overflow);
  }

  @Override
  public void append(Batch batch) throws LogException {
    synchronized (log) {
      log.append(batch);
    }
  }

  @Override
  public @Nullable List<@Nullable LogRow> rows(long[] ids, long bytesMax) throws LogException {
    return log.rows(ids, bytesMax);
  }

  @Override
  public List<MetaRow> metaRows(Head known, String bucket) throws LogException {
    return log.metaRows(known, bucket);
  }

  @Override
  public List<@Nullable BareRow> bareRows(long[] ids) throws LogException {
    return log.bareRows(ids);
  }

  @Override
  public void scan(long throughId, ScanVisitor visitor) throws LogException {
    log.scan(throughId, visitor);
  }

  @Override
  public void interrupt() {}

  @Override
  public long awaitAppend(Duration atMost) throws InterruptedException {
    boolean notified = new Semaphore(0).tryAcquire(atMost.toNanos(), TimeUnit.NANOSECONDS);
    return notified ? 1 : NO_NOTIFICATION;
  }

  @Override
  public void prune(long[] ids) throws LogException {
    synchronized (log) {
      log.prune(ids);
    }
  }

  @Override
  public History keepHistory(List<ByteString> excluded) throws LogException {
    synchronized (log) {
      return log.keepHistory(excluded);
    }
  }

  @Override
  public @Nullable History history() {
    return log.history();
  }

  @Override
  public void markMirror(boolean follows) throws LogException {
    synchronized (log) {
      log.markMirror(follows);
    }
  }

  @Override
  public boolean idle() throws LogException {
    synchronized (log) {
      return log.idle();
    }
  }

  @Override
  public boolean defragment() throws LogException {
    synchronized (log) {
      return log.defragment();
    }
  }

  @Override
  public LogSize size() throws LogException {
    return log.size();
  }

  @Override
  public void close() {}
}
