package dev.rowan.store.apply;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.Identity;
import dev.rowan.proto.etcdserverpb.AlarmMember;
import dev.rowan.proto.etcdserverpb.AlarmRequest;
import dev.rowan.proto.etcdserverpb.AlarmRequest.AlarmAction;
import dev.rowan.proto.etcdserverpb.AlarmResponse;
import dev.rowan.proto.etcdserverpb.AlarmType;
import dev.rowan.proto.etcdserverpb.DowngradeRequest.DowngradeAction;
import dev.rowan.proto.etcdserverpb.DowngradeResponse;
import dev.rowan.store.alarm.AlarmRows;
import dev.rowan.store.alarm.Alarms;
import dev.rowan.store.alarm.DowngradeJob;
import dev.rowan.store.alarm.DowngradeVersion;
import org.jspecify.annotations.Nullable;

/** Applies commands that concern the whole store, and refuses commands that its alarms forbid. */
final class MaintenanceApplier {
  private final PendingBatch pending;
  private final MetaState meta;
  private final Identity identity;

  MaintenanceApplier(PendingBatch pending, Identity identity) {
    this.pending = pending;
    this.meta = pending.metaState();
    this.identity = identity;
  }

  /**
   * M-11, M-12. Checked before permissions and before everything that a request refers to (C-11).
   */
  void checkAlarms(Command<?> command) {
    Alarms alarms = meta.alarms().current();
    if (alarms.isEmpty()) {
      return;
    }
    if (alarms.raised(AlarmType.CORRUPT) && writes(command)) {
      throw EtcdError.CORRUPT.exception();
    }
    if (alarms.raised(AlarmType.NOSPACE) && grows(command)) {
      throw EtcdError.NO_SPACE.exception();
    }
  }

  /** Includes expired leases, which etcd revokes by the same command. */
  private static boolean writes(Command<?> command) {
    return switch (command) {
      case Command.Put _ -> true;
      case Command.DeleteRange _ -> true;
      case Command.Txn _ -> true;
      case Command.Compact _ -> true;
      case Command.LeaseGrant _ -> true;
      case Command.LeaseRevoke _ -> true;
      case Command.ExpireLeases _ -> true;
      default -> false;
    };
  }

  /** Whether expired leases may be revoked (M-12). */
  boolean leasesEnd() {
    return !meta.alarms().current().raised(AlarmType.CORRUPT);
  }

  private static boolean grows(Command<?> command) {
    return switch (command) {
      case Command.Put _ -> true;
      case Command.Txn txn -> WriteCost.of(txn.request()) > 0;
      case Command.LeaseGrant _ -> true;
      default -> false;
    };
  }

  /** M-2. A list needs a place in the order too, so that it shows every earlier change. */
  AlarmResponse alarm(AlarmRequest request) {
    AlarmResponse.Builder response =
        AlarmResponse.newBuilder().setHeader(identity.header(pending.revision()));
    if (request.getAction() == AlarmAction.GET) {
      return response.addAllAlarms(meta.alarms().current().listedBy(request)).build();
    }
    AlarmMember alarm =
        AlarmMember.newBuilder()
            .setMemberID(request.getMemberID())
            .setAlarmValue(request.getAlarmValue())
            .build();
    if (alarm.getAlarm() == AlarmType.NONE) {
      return response.build();
    }
    if (request.getAction() == AlarmAction.ACTIVATE) {
      if (meta.alarms().activate(alarm)) {
        store(alarm, AlarmRows.blob());
      }
      return response.addAlarms(alarm).build();
    }
    if (meta.alarms().deactivate(alarm)) {
      store(alarm, null);
      response.addAlarms(alarm);
    }
    return response.build();
  }

  private void store(AlarmMember alarm, @Nullable ByteString blob) {
    pending.setMeta(AlarmRows.BUCKET, AlarmRows.id(alarm), blob);
  }

  /**
   * M-8.
   *
   * @param target a valid version; null to cancel
   */
  DowngradeResponse downgrade(DowngradeAction action, @Nullable String target) {
    DowngradeJob job = meta.downgrade();
    if (target != null && job.target() != null) {
      throw EtcdError.DOWNGRADE_IN_PROGRESS.exception();
    }
    if (action != DowngradeAction.VALIDATE && (target != null || job.target() != null)) {
      job.set(target);
      ByteString blob = target == null ? null : ByteString.copyFromUtf8(target);
      pending.setMeta(DowngradeJob.BUCKET, DowngradeJob.ID, blob);
    }
    return DowngradeResponse.newBuilder()
        .setHeader(identity.header(pending.revision()))
        .setVersion(DowngradeVersion.CLUSTER)
        .build();
  }
}
