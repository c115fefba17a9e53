package dev.rowan.store.apply;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.MetaRow;
import dev.rowan.store.alarm.AlarmStore;
import dev.rowan.store.alarm.DowngradeJob;
import dev.rowan.store.auth.AuthStore;
import dev.rowan.store.lease.Lessor;
import dev.rowan.store.model.AlarmRows;
import dev.rowan.store.model.LeaseRows;
import java.time.Duration;
import java.util.List;

/**
 * The store's state other than its keys: leases, users and roles, alarms, the downgrade. Each part
 * has meta rows in buckets of its own. Runs on the sequencer's thread.
 *
 * <p>{@link #rollback} takes back the changes since the last {@link #commit}.
 */
public record MetaState(Lessor leases, AuthStore auth, AlarmStore alarms, DowngradeJob downgrade) {

  /**
   * Loads a row at the start.
   *
   * @param leaseGrace added to every lease's time: its holder could not renew it while no instance
   *     was serving
   */
  void load(MetaRow row, Duration leaseGrace) {
    ByteString blob = row.blob();
    if (blob != null && row.bucket().equals(LeaseRows.BUCKET)) {
      leases.grant(
          LeaseRows.leaseId(row.id()), LeaseRows.ttlSeconds(blob), leaseGrace.toMillis() / 1000.0);
    } else {
      apply(row);
    }
  }

  /** Replaces everything by the log's rows. Leases get their whole time, as at a start. */
  public void replaceBy(List<MetaRow> rows) {
    leases.clear();
    alarms.clear();
    downgrade.set(null);
    auth.reset(rows);
    rows.forEach(row -> load(row, Duration.ZERO));
  }

  /** Applies a row that another instance set or removed. */
  public void apply(MetaRow row) {
    switch (row.bucket()) {
      case LeaseRows.BUCKET -> applyLease(row);
      case AlarmRows.BUCKET -> applyAlarm(row);
      case DowngradeJob.BUCKET -> {
        ByteString blob = row.blob();
        downgrade.set(blob == null ? null : blob.toStringUtf8());
      }
      default -> auth.apply(row);
    }
  }

  private void applyAlarm(MetaRow row) {
    ByteString blob = row.blob();
    if (blob == null) {
      alarms.deactivate(AlarmRows.alarm(row.id()));
    } else {
      alarms.activate(AlarmRows.alarm(row.id()));
    }
  }

  /** Another instance granted, renewed or ended a lease. */
  private void applyLease(MetaRow row) {
    long leaseId = LeaseRows.leaseId(row.id());
    Lessor.Lease lease = leases.find(leaseId);
    ByteString blob = row.blob();
    long ttlSeconds = blob == null ? 0 : LeaseRows.ttlSeconds(blob);
    if (lease != null && lease.ttlSeconds() == ttlSeconds) {
      leases.renew(lease);
      return;
    }
    if (lease != null) {
      // Revoked, or revoked and granted again with another time to live. In both cases its keys are
      // gone.
      leases.remove(lease);
    }
    if (blob != null) {
      leases.grant(leaseId, ttlSeconds, 0);
    }
  }

  /** What was changed is durable. */
  public void commit() {
    leases.commit();
    alarms.commit();
    downgrade.commit();
    auth.commit();
  }

  public void rollback() {
    leases.rollback();
    alarms.rollback();
    downgrade.rollback();
    auth.rollback();
  }
}
