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
import dev.rowan.store.quota.FairQuota;
import dev.rowan.store.request.Caller;
import dev.rowan.store.request.Command;
import io.grpc.stub.StreamObserver;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the size of the store (M-10). Every put, transaction and lease is checked, which costs two
 * reads of memory. With the fair policy, {@link FairQuota} decides instead. Safe for any thread.
 *
 * <p>The quota applies to the space in use, because databases reuse freed space: a compaction makes
 * room without defragmenting. The measured size is a second old at most, and later commits are
 * added. Concurrent requests may exceed the quota together.
 */
public final class Quota {
  /** etcd's default. */
  private static final long DEFAULT_BYTES = 2L << 30;

  /** The size of a lease, as etcd counts it. */
  private static final int LEASE_BYTES = 64;

  private static final Logger log = LoggerFactory.getLogger(Quota.class);

  private final long configuredBytes;
  private final boolean raisesAlarm;
  private final StoreSize size;
  private final AlarmStore alarms;
  private final Sequencer sequencer;
  private final AlarmMember ownAlarm;

  /**
   * Creates a quota.
   *
   * @param configuredBytes 0 for the default, negative for no limit
   * @param raisesAlarm false with the fair policy
   * @param memberId the member that raises the alarm
   */
  public Quota(
      long configuredBytes,
      boolean raisesAlarm,
      StoreSize size,
      AlarmStore alarms,
      Sequencer sequencer,
      long memberId) {
    this.configuredBytes = bytes(configuredBytes);
    this.raisesAlarm = raisesAlarm;
    this.size = size;
    this.alarms = alarms;
    this.sequencer = sequencer;
    this.ownAlarm =
        AlarmMember.newBuilder().setMemberID(memberId).setAlarm(AlarmType.NOSPACE).build();
  }

  /** The quota that a setting stands for; negative for no limit. */
  public static long bytes(long configuredBytes) {
    return configuredBytes == 0 ? DEFAULT_BYTES : configuredBytes;
  }

  /** The quota as Status reports it; negative for no limit. */
  public long bytes() {
    return configuredBytes;
  }

  /** Whether four fifths of the quota are in use. */
  public boolean isNear() {
    return !fits(Math.max(1, configuredBytes / 5));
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
    return !raisesAlarm || fits(cost);
  }

  private boolean fits(long cost) {
    return cost == 0 || configuredBytes < 0 || size.bytesInUse() + cost < configuredBytes;
  }

  /**
   * Disarms the NOSPACE alarms of a store that raises none itself. An earlier version or an import
   * may have left one, which would reject writes indefinitely.
   */
  public void disarmUnwanted(Consumer<Command<?>> submit) {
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

  /** Rejects a request that doesn't fit. The alarm is raised first. */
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
