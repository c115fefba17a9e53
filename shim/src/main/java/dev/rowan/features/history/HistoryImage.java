package dev.rowan.features.history;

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
import dev.rowan.proto.rowanpb.SnapshotScope;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.model.AlarmRows;
import dev.rowan.store.model.HistoryExclusions;
import dev.rowan.store.model.LeaseRows;
import dev.rowan.store.model.StoreView;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An image of the whole store at an earlier revision, as if it had been compacted there. Users,
 * roles and leases are taken from the current state, and alarms are omitted. As after a restore, a
 * lease that has since expired is granted again for one minute. Its keys are then deleted unless
 * its holder renews it.
 *
 * <p>Used by one thread, which blocks on the database.
 */
public final class HistoryImage {
  /** The number of rows, including their values, to read at a time. */
  private static final int ROWS_PER_READ = 64;

  /** The TTL given to leases that no longer exist, because their original TTL is unknown. */
  public static final long LEASE_SECONDS = 60;

  private final RevisionLog log;
  private final HistoryRows rows;
  private final KeyIndexView view;

  private HistoryImage(RevisionLog log, HistoryRows rows, KeyIndexView view) {
    this.log = log;
    this.rows = rows;
    this.view = view;
  }

  /**
   * Loads the store's keys as of a point in time. If the store is a file, no server may be using
   * it.
   *
   * @throws io.grpc.StatusRuntimeException if the point in time precedes the start of the history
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
    RequestedKeys left = RequestedKeys.all(KeyRange.all());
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

  /** Returns a view of the keys, with exactly one row per key. */
  public StoreView view() {
    return view;
  }

  /** Returns the record of which keys the image may lack, or null if it has them all. */
  public @Nullable SnapshotScope scope() throws LogException {
    History history = log.history();
    return history == null || view.revision() >= log.head().compactRevision()
        ? null
        : SnapshotScope.newBuilder()
            .setRevision(view.revision())
            .setExcluded(HistoryExclusions.of(history, view.revision(), KeyRange.all()).message())
            .build();
  }

  /** Returns a meta row that recreates an expired lease with a TTL of one minute. */
  public static MetaRow recreatedLease(long lease) {
    return new MetaRow(LeaseRows.BUCKET, LeaseRows.id(lease), LeaseRows.blob(lease, LEASE_SECONDS));
  }

  /** Visits the store as {@link LogScans#scan} does. */
  public void scan(LogScans.ScanVisitor visitor) throws LogException {
    Set<Long> leases = leases();
    MetaRows meta = new MetaRows();
    log.scan(0, new Settings(visitor, meta, leases));
    leases.forEach(lease -> meta.apply(recreatedLease(lease)));
    meta.all().forEach(visitor::meta);
    long[] ids = view.liveRows().sorted().toArray();
    boolean pruned = false;
    for (int from = 0; from < ids.length; from += ROWS_PER_READ) {
      long[] part = Arrays.copyOfRange(ids, from, Math.min(ids.length, from + ROWS_PER_READ));
      for (@Nullable LogRow row : rows.readWithValuesOrNull(part)) {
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
   * Verifies that pruning during the scan removed no rows that the image needs. Keys that are
   * excluded from the history may be missing, as at any older revision.
   */
  private void requireComplete() throws LogException {
    History history = log.history();
    if (history == null) {
      throw HistoryRejection.outOfRange(
          "the store was compacted while it was being read: try again");
    }
    if (history.state().unshortenedFrom() > view.revision()) {
      throw HistoryRejection.outOfRange(
          "the history for this point in time expired while it was being read: choose a "
              + "later one");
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

  /**
   * A scan visitor that passes on only the current head and those meta rows that belong in the
   * image.
   */
  private final class Settings implements LogScans.ScanVisitor {
    private final LogScans.ScanVisitor visitor;

    /**
     * The leases that the image's keys are attached to. Each lease is removed from this set when
     * the scan finds that it still exists.
     */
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
