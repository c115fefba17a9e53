package dev.rowan.store.log;

import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.HeapCost;
import dev.rowan.base.memory.Reservation;
import dev.rowan.dialects.ChangesPage;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.failover.FailoverLog;
import dev.rowan.store.apply.Change;
import dev.rowan.store.apply.StoreState;
import dev.rowan.store.failover.Failover;
import dev.rowan.store.host.Host;
import dev.rowan.store.index.IndexLoader;
import dev.rowan.store.index.KeyEntry;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the batches that other instances appended to the log. Runs on the sequencer's thread,
 * unless a method says otherwise, and may block.
 */
public final class LogReader {
  private static final Logger log = LoggerFactory.getLogger(LogReader.class);

  /** The maximum number of rows per page when reading other instances' changes. */
  static final int PAGE_ROWS_MAX = 10_000;

  private final CommitLog revisionLog;
  private final StoreState state;
  private final LogHealth health;
  private final Host host;

  /** The failover handler, or null if the log cannot lose writes. */
  private final @Nullable Failover failover;

  /**
   * Rows that can't be attached to their lease yet, because the lease is on a later page of the
   * log.
   */
  private final List<LogRow> unattached = new ArrayList<>();

  LogReader(
      CommitLog revisionLog,
      StoreState state,
      @Nullable Failover failover,
      LogHealth health,
      Host host) {
    this.revisionLog = revisionLog;
    this.state = state;
    this.failover = failover;
    this.health = health;
    this.host = host;
  }

  /**
   * Queries the log's head, and returns the position that the index must reach. If the log has
   * diverged from the known head, returns the maximum value, so that the sequencer determines the
   * cause. May be called from any thread that is allowed to block.
   */
  public long queryHead(LogHealth.Call call) throws LogException {
    try {
      long position = positionToReach(state.head(), revisionLog.head());
      if (failover != null && position != Long.MAX_VALUE) {
        failover.recordResponse();
        health.found();
      }
      return position;
    } catch (LogException e) {
      if (LogFailure.of(e) == LogFailure.DISRUPTED) {
        return Long.MAX_VALUE;
      }
      health.failed(call, e);
      throw e;
    }
  }

  /**
   * Returns the position of the log's head, or the maximum value if the log has diverged.
   *
   * @param known this instance's head, which must have been read before the log's head
   */
  static long positionToReach(Head known, Head log) {
    boolean replaced = log.position() == known.position() && log.token() != known.token();
    return log.position() < known.position() || replaced ? Long.MAX_VALUE : log.position();
  }

  /** Reads and publishes the new batches, or reloads the whole log if they have been pruned. */
  void catchUp() throws LogException {
    try {
      applyFrom(revisionLog.changesSince(state.head(), PAGE_ROWS_MAX));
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
  void reload(boolean continues) throws LogException {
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
  void applyFrom(CommitLog.Changes first) throws LogException {
    apply(first);
    CommitLog.Changes read = first;
    while (read.more()) {
      read = revisionLog.changesSince(state.head(), PAGE_ROWS_MAX);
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
      health.found();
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
