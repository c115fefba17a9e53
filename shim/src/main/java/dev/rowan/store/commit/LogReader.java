package dev.rowan.store.commit;

import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.HeapCost;
import dev.rowan.base.memory.Reservation;
import dev.rowan.dialects.ChangesPage;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.SharedLog;
import dev.rowan.dialects.failover.FailoverLog;
import dev.rowan.proto.rowanpb.Ownership.Phase;
import dev.rowan.store.apply.Change;
import dev.rowan.store.apply.StoreState;
import dev.rowan.store.failover.Failover;
import dev.rowan.store.host.Host;
import dev.rowan.store.index.IndexLoader;
import dev.rowan.store.index.KeyEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the batches that other instances appended to the log, and acquires the write lock when
 * other instances are writing concurrently. Without the lock, conflicts would waste work, and one
 * instance could starve the others. Runs on the sequencer's thread, and may block.
 */
final class LogReader {
  private static final Logger log = LoggerFactory.getLogger(LogReader.class);

  /** The maximum number of rows per page when reading other instances' changes. */
  private static final int SYNC_ROWS_MAX = 10_000;

  /**
   * How long this instance keeps using the write lock after it detects an append by another
   * instance.
   */
  private static final Duration CONTENDED = Duration.ofSeconds(1);

  private final CommitLog revisionLog;
  private final StoreState state;
  private final Host host;

  /** Null if no other instance can append. */
  private final @Nullable SharedLog shared;

  /** The failover handler, or null if the log cannot lose writes. */
  private final @Nullable Failover failover;

  /** Whether the database server has changed, or the log has lost writes. */
  private boolean disrupted;

  /**
   * Rows that can't be attached to their lease yet, because the lease is on a later page of the
   * log.
   */
  private final List<LogRow> unattached = new ArrayList<>();

  /** When an append by another instance was last detected. */
  private long contendedNanos;

  /**
   * The changes that other instances appended before this instance acquired the write lock. Null
   * once the changes have been applied.
   */
  private CommitLog.@Nullable Changes unread;

  LogReader(CommitLog revisionLog, StoreState state, @Nullable Failover failover, Host host) {
    this.host = host;
    this.contendedNanos = host.clock().nanoTime() - CONTENDED.toNanos() - 1;
    this.failover = failover;
    this.revisionLog = revisionLog;
    this.state = state;
    this.shared = revisionLog instanceof SharedLog others ? others : null;
  }

  /** Records that another instance is also appending. */
  void noteContention() {
    contendedNanos = host.clock().nanoTime();
  }

  /** Acquires the write lock if other instances are also appending. Returns whether it did so. */
  boolean acquireWriteLock() {
    if (shared != null && shared.bypassedWriteLock()) {
      noteContention();
    }
    if (shared != null && host.clock().nanoTime() - contendedNanos <= CONTENDED.toNanos()) {
      unread = shared.acquireWriteLock(state.head(), SYNC_ROWS_MAX);
    }
    return unread != null;
  }

  /**
   * Acquires the write lock for a batch that keeps conflicting. Without the lock, a busy instance
   * that is closer to the database would win every race.
   */
  void acquireWriteLockForRetry() {
    if (shared != null) {
      unread = shared.acquireWriteLockForRetry(state.head(), SYNC_ROWS_MAX);
    }
  }

  /**
   * Applies the changes that other instances appended before this instance acquired the write lock.
   */
  void readUnderWriteLock() throws LogException {
    CommitLog.Changes changes = unread;
    unread = null;
    if (changes != null && changes.head().position() != state.head().position()) {
      noteContention();
      applyFrom(changes);
    }
  }

  /** Releases the write lock if this instance holds it. */
  void releaseWriteLock() {
    unread = null;
    if (shared != null) {
      shared.releaseWriteLock();
    }
  }

  /**
   * Returns the position that this instance must reach in order to see all committed writes, or the
   * maximum value if the log has diverged from the known head.
   */
  long positionToReach() throws LogException {
    return shared == null ? 0 : LogPoller.positionToReach(state.head(), shared.head());
  }

  /**
   * Requests a recovery after the database server has changed or the log has lost writes.
   *
   * @throws LogException the given failure, if this log doesn't support recovery
   */
  void requireRecovery(LogException failure) throws LogException {
    if (failover == null) {
      throw failure;
    }
    disrupted = true;
    failover.requestRecovery();
  }

  /**
   * Recovers the log if a recovery is due, and then brings the store in line with the log's
   * contents.
   */
  void recoverIfDue() throws LogException, InterruptedException {
    if (failover == null || !failover.isDue()) {
      return;
    }
    releaseWriteLock();
    // Treat a takeover in progress as complete, because its final step may be among the lost
    // writes.
    Phase phase = state.ownership().committed().ownership().getPhase();
    failover.recover(state.head(), phase == Phase.OWN || phase == Phase.SWITCHING);
    if (failover.hasSkipped(state.head())) {
      disrupted = true;
      state.values().clear();
      reload(false);
    } else if (shared != null) {
      catchUp();
    }
    failover.recovered();
  }

  /** Fails if a shared log has lost writes. */
  void checkNotRewound() throws LogException {
    if (shared != null) {
      sync(false);
    }
  }

  /**
   * Reads and publishes the batches that other instances appended. If those batches have been
   * pruned, reloads the whole log instead.
   *
   * @param changesExpected whether the log is known to contain new batches. A recovery may have
   *     read them in the meantime
   */
  void sync(boolean changesExpected) throws LogException {
    long before = state.head().position();
    catchUp();
    if (changesExpected && !disrupted && state.head().position() == before) {
      throw new LogException.Corrupt("an expected row is missing from the log", null);
    }
  }

  private void catchUp() throws LogException {
    try {
      applyFrom(revisionLog.changesSince(state.head(), SYNC_ROWS_MAX));
    } catch (LogException.Pruned e) {
      log.atWarn()
          .addKeyValue("reason", e.getMessage())
          .log("missed pruned revisions; reloading the store");
      reload(true);
    }
  }

  /**
   * Reloads the whole log. The previous state is served until loading has finished.
   *
   * @param continues whether the log must contain every write that this instance has seen
   */
  private void reload(boolean continues) throws LogException {
    List<MetaRow> metaRows = new ArrayList<>();
    IndexLoader.Loaded loaded = IndexLoader.load(revisionLog, state.index(), metaRows::add, host);
    Head read = loaded.head();
    if (continues) {
      ChangesPage.checkOrder(state.head(), read);
    }
    if (failover != null) {
      failover.reloaded(read, metaRows);
    }
    state.meta().replaceWith(metaRows);
    StoreState.attach(loaded.index().view(), state.meta().leases());
    state.meta().commit();
    state.replaceWith(loaded.index(), read);
    state.meta().auth().setBehind(false);
    unattached.clear();
    log.atInfo().addKeyValue("revision", read.revision()).log("reloaded the store from the log");
  }

  /** Applies the first page of changes, and then reads and applies the remaining pages. */
  private void applyFrom(CommitLog.Changes first) throws LogException {
    apply(first);
    CommitLog.Changes read = first;
    while (read.more()) {
      read = revisionLog.changesSince(state.head(), SYNC_ROWS_MAX);
      apply(read);
    }
    attach();
  }

  /** Applies a page. The value cache makes room for it, because one revision can be very large. */
  private void apply(CommitLog.Changes read) {
    long keyBytes = read.rows().stream().mapToLong(row -> row.key().size()).sum();
    long valueBytes = read.rows().stream().mapToLong(row -> row.value().size()).sum();
    try (Reservation memory = host.memory().reservation(Account.BATCHES)) {
      memory.resize(HeapCost.ofRevision(read.rows().size(), keyBytes, valueBytes));
      publish(read);
    }
  }

  private void publish(CommitLog.Changes read) {
    if (read.more()) {
      // The permissions may be stale until the last page, which carries the auth changes.
      state.meta().auth().setBehind(true);
    }
    if (failover != null) {
      failover.read(state.head(), read);
      if (read.head().position() - state.head().position() > FailoverLog.NOTICES_KEPT) {
        state.meta().leases().renewAll();
      }
    }
    read.meta().forEach(state.meta()::apply);
    List<Change> changes = new ArrayList<>(read.rows().size());
    for (LogRow row : read.rows()) {
      changes.add(apply(row));
      if (row.leaseId() != 0 && read.more()) {
        unattached.add(row);
      }
    }
    state.meta().commit();
    if (!read.more()) {
      state.meta().auth().setBehind(false);
    }
    state.publish(read.head(), changes);
  }

  /**
   * Attaches the keys that were read before their leases. Keys can arrive first because leases are
   * meta rows, which are on the last page of changes.
   */
  private void attach() {
    for (LogRow row : unattached) {
      KeyEntry entry = state.index().get(row.key().toByteArray());
      if (entry != null && entry.id() == row.id()) {
        state.meta().leases().attach(row.leaseId(), entry.key());
      }
    }
    state.meta().commit();
    unattached.clear();
  }

  private Change apply(LogRow row) {
    byte[] key = row.key().toByteArray();
    KeyEntry before = state.index().get(key);
    long previousId = before == null ? 0 : before.idAt(row.revision() - 1);
    if (before != null) {
      state.meta().leases().detach(before.leaseId(), row.key());
    }
    state
        .index()
        .load(
            key, row.id(), row.createRevision(), row.version(), row.leaseId(), row.value().size());
    state.meta().leases().attach(row.leaseId(), before == null ? key : before.key());
    boolean created = row.createRevision() == row.revision();
    return new Change(row.id(), Change.keyValue(row), created ? 0 : previousId);
  }
}
