package dev.rowan.store.history;

import dev.rowan.base.etcd.KeyRange;
import dev.rowan.dialects.BareRow;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.LogScans;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.MetaRows;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.model.AlarmRows;
import dev.rowan.store.model.HistoryRejection;
import dev.rowan.store.model.LeaseRows;
import dev.rowan.store.model.StoreView;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A whole store at an earlier moment, as if it had been compacted there. Users, roles and leases
 * are the current ones. A lease that has expired since is granted again for a minute, as after a
 * restore. A live holder renews that lease; otherwise its keys are deleted. Alarms are left out.
 *
 * <p>Used by one thread, which blocks on the database.
 */
public final class HistoryImage {
  /** Rows that are read at a time, with their values. */
  private static final int ROWS_PER_READ = 64;

  /** The time to live of leases that have ended since. Their original one is unknown. */
  private static final long LEASE_SECONDS = 60;

  private final RevisionLog log;
  private final HistoryRows rows;
  private final KeyIndexView view;

  private HistoryImage(RevisionLog log, HistoryRows rows, KeyIndexView view) {
    this.log = log;
    this.rows = rows;
    this.view = view;
  }

  /**
   * Loads a store's keys at a moment. If the store is a file, no server may be using it.
   *
   * @throws io.grpc.StatusRuntimeException if the moment is before the history's beginning
   */
  public static HistoryImage of(RevisionLog log, Moment at) throws LogException {
    HistoryStore historyStore = HistoryStore.of(log);
    KeyIndex index = new KeyIndex();
    long revision = historyStore.revision(at);
    HistoryStore.PageVisitor loading =
        (page, _) -> {
          page.forEach(found -> load(found, index));
          return page.size();
        };
    KeysWanted left = KeysWanted.all(KeyRange.all());
    while (left != null) {
      left = historyStore.page(left, revision, loading);
    }
    index.publish(revision, revision, log.head().position());
    return new HistoryImage(log, historyStore.rows(), index.view());
  }

  private static void load(HistoryPage.Found found, KeyIndex index) {
    BareRow row = found.content();
    if (row != null && index.get(row.key().toByteArray()) == null) {
      index.load(
          row.key().toByteArray(),
          row.id(),
          row.createRevision(),
          row.version(),
          row.leaseId(),
          row.valueBytes());
    }
  }

  /** The keys, each with its one row. */
  public StoreView view() {
    return view;
  }

  /** Brings back a lease that has ended, for a minute. */
  public static MetaRow endedLease(long lease) {
    return new MetaRow(LeaseRows.BUCKET, LeaseRows.id(lease), LeaseRows.blob(lease, LEASE_SECONDS));
  }

  /** Visits the store as {@link LogScans#scan} does. */
  public void scan(LogScans.ScanVisitor visitor) throws LogException {
    Set<Long> leases = leases();
    MetaRows meta = new MetaRows();
    log.scan(0, new Settings(visitor, meta, leases));
    leases.forEach(lease -> meta.apply(endedLease(lease)));
    meta.all().forEach(visitor::meta);
    long[] ids = view.liveRows().sorted().toArray();
    boolean pruned = false;
    for (int from = 0; from < ids.length; from += ROWS_PER_READ) {
      long[] part = Arrays.copyOfRange(ids, from, Math.min(ids.length, from + ROWS_PER_READ));
      for (@Nullable LogRow row : rows.wholeOrGone(part)) {
        if (row == null) {
          pruned = true;
        } else {
          visitor.row(row);
        }
      }
    }
    if (pruned) {
      requireComplete();
    }
  }

  /**
   * Checks that the rows pruned during the scan belong to excluded keys. The image lacks those
   * keys, as it does at older revisions.
   */
  private void requireComplete() throws LogException {
    History history = log.history();
    if (history == null) {
      throw HistoryRejection.outOfRange("the store was compacted meanwhile: try again");
    }
    if (history.state().completeFrom() > view.revision()) {
      throw HistoryRejection.outOfRange(
          "the history of this moment expired meanwhile: choose a later one");
    }
  }

  private Set<Long> leases() {
    Set<Long> leases = new HashSet<>();
    view.forEachLive(
        KeyRange.all().from(),
        null,
        (entry, id) -> {
          if (entry.leaseId() != 0) {
            leases.add(entry.leaseId());
          }
          return true;
        });
    return leases;
  }

  /** Passes on the current head, and the current meta rows that belong to the image. */
  private final class Settings implements LogScans.ScanVisitor {
    private final LogScans.ScanVisitor visitor;

    /** The leases of the image's keys. The scan passes on each live lease and removes it here. */
    private final Set<Long> leases;

    private final MetaRows meta;

    Settings(LogScans.ScanVisitor visitor, MetaRows meta, Set<Long> leases) {
      this.meta = meta;
      this.visitor = visitor;
      this.leases = leases;
    }

    @Override
    public boolean head(Head head) {
      return visitor.head(
          new Head(
              head.position(), view.revision(), view.revision(), head.token(), head.clusterId()));
    }

    @Override
    public void meta(MetaRow row) {
      boolean lease = row.bucket().equals(LeaseRows.BUCKET);
      boolean wanted =
          lease
              ? leases.remove(LeaseRows.leaseId(row.id()))
              : !row.bucket().equals(AlarmRows.BUCKET);
      if (wanted) {
        meta.apply(row);
      }
    }

    @Override
    public void row(LogRow row) {
      throw new IllegalStateException("no row has the id 0");
    }
  }
}
