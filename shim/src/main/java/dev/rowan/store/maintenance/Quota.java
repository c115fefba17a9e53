package dev.rowan.store.maintenance;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.Replies;
import dev.rowan.proto.etcdserverpb.AlarmMember;
import dev.rowan.proto.etcdserverpb.AlarmRequest;
import dev.rowan.proto.etcdserverpb.AlarmRequest.AlarmAction;
import dev.rowan.proto.etcdserverpb.AlarmType;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.store.alarm.AlarmStore;
import dev.rowan.store.apply.WriteCost;
import dev.rowan.store.commit.Sequencer;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.index.Measure;
import dev.rowan.store.quota.FairQuota;
import dev.rowan.store.request.Caller;
import dev.rowan.store.request.Command;
import io.grpc.stub.StreamObserver;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the size of the store (M-10). Every put, transaction and lease grant is checked, at a cost
 * of two memory reads. With the fair policy, {@link FairQuota} makes the decision instead.
 * Thread-safe.
 *
 * <p>The quota applies to the space in use, because databases reuse freed space, so a compaction
 * makes room even without defragmentation. {@link StoreSize} measures that space once per second
 * while there are writes, and adds the commits made since then. Concurrent requests may together
 * exceed the quota.
 */
public final class Quota {
  /** The default quota, which is the same as etcd's. */
  private static final long DEFAULT_BYTES = 2L << 30;

  /** The size that etcd charges against the quota for a lease. */
  private static final int LEASE_BYTES = 64;

  private static final Logger log = LoggerFactory.getLogger(Quota.class);

  private final long configuredBytes;
  private final boolean raisesAlarm;
  private final BooleanSupplier enforced;
  private final StoreSize size;
  private final LongSupplier freeIndexBytes;
  private final long indexBytesMax;
  private final AlarmStore alarms;
  private final Sequencer sequencer;
  private final AlarmMember ownAlarm;

  /**
   * Creates a quota.
   *
   * @param configuredBytes the quota in bytes; 0 for the default, or negative for no limit
   * @param raisesAlarm whether exceeding the quota raises the NOSPACE alarm; false with the fair
   *     policy
   * @param enforced false while the store is a mirror, because the source then enforces its own
   *     quota
   * @param memberId the member that raises the alarm
   */
  public Quota(
      long configuredBytes,
      boolean raisesAlarm,
      BooleanSupplier enforced,
      StoreSize size,
      LongSupplier indexBytes,
      long indexBytesMax,
      AlarmStore alarms,
      Sequencer sequencer,
      long memberId) {
    this.configuredBytes = bytes(configuredBytes);
    this.raisesAlarm = raisesAlarm;
    this.enforced = enforced;
    this.size = size;
    this.freeIndexBytes = () -> indexBytesMax - indexBytes.getAsLong();
    this.indexBytesMax = indexBytesMax;
    this.alarms = alarms;
    this.sequencer = sequencer;
    this.ownAlarm =
        AlarmMember.newBuilder().setMemberID(memberId).setAlarm(AlarmType.NOSPACE).build();
  }

  /** Returns the effective quota for a configured value. A negative result means no limit. */
  public static long bytes(long configuredBytes) {
    return configuredBytes == 0 ? DEFAULT_BYTES : configuredBytes;
  }

  /** Returns the quota that the Status RPC reports. A negative result means no limit. */
  public long bytes() {
    return configuredBytes;
  }

  /** Returns whether at least 80% of the quota or of the index's memory is in use. */
  public boolean isNearlyFull() {
    return lacksStorage(Long.MAX_VALUE) || lacksMemory(Long.MAX_VALUE);
  }

  /**
   * Returns whether the store is nearly full, and its old revisions are larger than the remaining
   * space. A large store that rarely changes can therefore still wait for a slow backup.
   */
  public boolean needsPruning(KeyIndexView.Bytes bytes) {
    return lacksStorage(Measure.STORAGE.reclaimable(bytes))
        || lacksMemory(Measure.MEMORY.reclaimable(bytes));
  }

  /** Returns whether less is free than these bytes, and than a fifth of the quota. */
  private boolean lacksStorage(long bytes) {
    return !fits(Math.min(bytes, Math.max(1, configuredBytes / 5)));
  }

  private boolean lacksMemory(long bytes) {
    return bytes > 0 && freeIndexBytes.getAsLong() < Math.min(bytes, indexBytesMax / 5);
  }

  public boolean allows(PutRequest put) {
    return allows(WriteCost.of(put));
  }

  public boolean allows(TxnRequest txn) {
    return allows(WriteCost.of(txn));
  }

  public boolean allowsLease() {
    return allows(LEASE_BYTES);
  }

  private boolean allows(long cost) {
    return !raisesAlarm || fits(cost) || !enforced.getAsBoolean();
  }

  private boolean fits(long cost) {
    return cost == 0 || configuredBytes < 0 || size.bytesInUse() + cost < configuredBytes;
  }

  /**
   * Disarms any NOSPACE alarms if this store's policy never raises them. An earlier version or an
   * import may have left such an alarm behind, which would cause writes to be rejected
   * indefinitely.
   */
  public void disarmLeftoverAlarms(Consumer<Command<?>> submit) {
    if (raisesAlarm) {
      return;
    }
    for (AlarmMember alarm : alarms.committed().all()) {
      if (alarm.getAlarm() == AlarmType.NOSPACE) {
        submit.accept(command(AlarmAction.DEACTIVATE, alarm));
      }
    }
  }

  private static Command.Alarm command(AlarmAction action, AlarmMember alarm) {
    return new Command.Alarm(
        AlarmRequest.newBuilder()
            .setAction(action)
            .setMemberID(alarm.getMemberID())
            .setAlarm(alarm.getAlarm())
            .build());
  }

  /** Raises the NOSPACE alarm, and then rejects a request that would exceed the quota. */
  public void reject(StreamObserver<?> reply) {
    EtcdException rejection = EtcdError.NO_SPACE.exception();
    if (alarms.committed().contains(ownAlarm)) {
      reply.onError(rejection);
      return;
    }
    sequencer.submit(
        command(AlarmAction.ACTIVATE, ownAlarm),
        Caller.INTERNAL,
        Replies.of(
            _ -> {
              log.atError()
                  .addKeyValue("bytesInUse", size.bytesInUse())
                  .addKeyValue("quotaBytes", configuredBytes)
                  .log("the database has reached its quota; it takes no more puts");
              reply.onError(rejection);
            },
            _ -> reply.onError(rejection)));
  }
}
