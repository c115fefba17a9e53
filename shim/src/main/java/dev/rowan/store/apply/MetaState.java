package dev.rowan.store.apply;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.failover.FailoverLog;
import dev.rowan.store.alarm.AlarmStore;
import dev.rowan.store.alarm.DowngradeJob;
import dev.rowan.store.auth.AuthStore;
import dev.rowan.store.index.Measure;
import dev.rowan.store.lease.Lessor;
import dev.rowan.store.model.AlarmRows;
import dev.rowan.store.model.LeaseRows;
import dev.rowan.store.model.MirrorRows;
import dev.rowan.store.model.Term;
import dev.rowan.store.quota.Baseline;
import java.time.Duration;
import java.util.List;

/**
 * The store's state other than its keys: leases, users and roles, alarms, the downgrade target, a
 * mirror's ownership, the term and the fair quota policy's {@link Baseline}. Each component stores
 * meta rows in its own buckets. Runs on the sequencer's thread.
 *
 * <p>{@link #rollback} undoes the changes since the last {@link #commit}.
 */
public record MetaState(
    Lessor leases,
    AuthStore auth,
    AlarmStore alarms,
    DowngradeJob downgrade,
    OwnershipStore ownership,
    Baseline baseline,
    Term term) {

  /**
   * Loads a row at startup.
   *
   * @param leaseGrace extra time added to every lease, because its client could not renew it while
   *     no instance was serving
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

  /**
   * Replaces the entire state with the given rows from the log. Each lease is reset to its full
   * TTL, as at startup.
   */
  public void replaceWith(List<MetaRow> rows) {
    leases.clear();
    alarms.clear();
    downgrade.set(null);
    ownership.clear();
    baseline.clear();
    auth.reset(rows);
    rows.forEach(row -> load(row, Duration.ZERO));
  }

  /** Applies a row that another instance set or removed. */
  public void apply(MetaRow row) {
    switch (row.bucket()) {
      case LeaseRows.BUCKET -> applyLease(row);
      case FailoverLog.NOTICE_BUCKET -> applyRenewals(row);
      case AlarmRows.BUCKET -> applyAlarm(row);
      case DowngradeJob.BUCKET -> {
        ByteString blob = row.blob();
        downgrade.set(blob == null ? null : blob.toStringUtf8());
      }
      case MirrorRows.BUCKET -> applyFollow(row);
      case Baseline.BUCKET -> baseline.set(Measure.STORAGE, row.blob());
      case Baseline.MEMORY_BUCKET -> baseline.set(Measure.MEMORY, row.blob());
      case Term.BUCKET -> term.raiseTo(Term.of(row));
      default -> auth.apply(row);
    }
  }

  /**
   * Applies one of the {@link MirrorRows}. When the mirror takes over from its source, each lease
   * is reset to its full TTL, because the mirror didn't see the renewals.
   */
  private void applyFollow(MetaRow row) {
    ownership.apply(row);
    if (row.id().equals(MirrorRows.OWNERSHIP) && MirrorRows.owns(ownership.current())) {
      leases.renewAll();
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

  private void applyRenewals(MetaRow notice) {
    for (long leaseId : LeaseRows.renewed(notice.id())) {
      Lessor.Lease lease = leases.find(leaseId);
      if (lease != null) {
        leases.renew(lease);
      }
    }
  }

  /**
   * Applies a lease row that another instance wrote when it granted, renewed or revoked the lease.
   */
  private void applyLease(MetaRow row) {
    long leaseId = LeaseRows.leaseId(row.id());
    Lessor.Lease lease = leases.find(leaseId);
    ByteString blob = row.blob();
    if (blob == null) {
      if (lease != null) {
        leases.remove(lease);
      }
    } else if (lease != null && lease.ttlSeconds() == LeaseRows.ttlSeconds(blob)) {
      leases.renew(lease);
    } else {
      // The lease is new, or was revoked and granted again. In the second case, its old keys are
      // deleted in a later step.
      leases.set(leaseId, LeaseRows.ttlSeconds(blob));
    }
  }

  /** Marks the pending changes as durable. */
  public void commit() {
    leases.commit();
    alarms.commit();
    downgrade.commit();
    ownership.commit();
    baseline.commit();
    auth.commit();
  }

  public void rollback() {
    leases.rollback();
    alarms.rollback();
    downgrade.rollback();
    ownership.rollback();
    baseline.rollback();
    auth.rollback();
  }
}
