package dev.rowan.features.backup.transfer;

import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.store.model.LeaseRows;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Creates the leases for imported keys, which then expire one TTL after the import. Not
 * thread-safe.
 *
 * <p>In kine, the ID of a lease is its TTL, so all of a cluster's events share one ID. They are
 * spread over several leases, because a lease's keys are deleted in one revision, which must fit in
 * memory. The first lease for each TTL keeps kine's ID, so that clients can keep using it.
 */
public final class KineLeases {
  /** The number of keys that kube-apiserver attaches to one lease by default. */
  private static final int KEYS_MAX = 1_000;

  /** The distance between the IDs of leases with the same TTL, which exceeds any valid TTL. */
  private static final long ID_STEP = 1L << 34;

  private final Map<Long, Long> keysByTtl = new HashMap<>();
  private final List<MetaRow> rows = new ArrayList<>();

  /** Returns a row of kine's table with the ID of its new lease, if it has a TTL. */
  public LogRow attach(LogRow row) {
    long seconds = row.leaseId();
    if (seconds == 0) {
      return row;
    }
    long earlierKeys = keysByTtl.merge(seconds, 1L, Long::sum) - 1;
    long id = seconds + earlierKeys / KEYS_MAX * ID_STEP;
    if (earlierKeys % KEYS_MAX == 0) {
      rows.add(new MetaRow(LeaseRows.BUCKET, LeaseRows.id(id), LeaseRows.blob(id, seconds)));
    }
    return new LogRow(row.id(), row.key(), row.value(), row.createRevision(), row.version(), id);
  }

  /** Returns the rows of the leases that keys have been attached to. */
  public List<MetaRow> rows() {
    return rows;
  }
}
