package dev.rowan.store.apply;

import com.google.common.collect.Lists;
import com.google.common.collect.Ordering;
import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.DowngradeVersion;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.Identity;
import dev.rowan.base.memory.HeapCost;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.proto.etcdserverpb.AlarmMember;
import dev.rowan.proto.etcdserverpb.AlarmRequest;
import dev.rowan.proto.etcdserverpb.AlarmRequest.AlarmAction;
import dev.rowan.proto.etcdserverpb.AlarmResponse;
import dev.rowan.proto.etcdserverpb.AlarmType;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.CompactionResponse;
import dev.rowan.proto.etcdserverpb.DowngradeRequest.DowngradeAction;
import dev.rowan.proto.etcdserverpb.DowngradeResponse;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrantResponse;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.rowan.proto.etcdserverpb.LeaseLeasesResponse;
import dev.rowan.proto.etcdserverpb.LeaseRevokeRequest;
import dev.rowan.proto.etcdserverpb.LeaseRevokeResponse;
import dev.rowan.proto.etcdserverpb.LeaseStatus;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.rowan.proto.etcdserverpb.ResponseHeader;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.etcdserverpb.TxnResponse;
import dev.rowan.store.alarm.Alarms;
import dev.rowan.store.alarm.DowngradeJob;
import dev.rowan.store.auth.AuthAdmin;
import dev.rowan.store.index.KeyEntry;
import dev.rowan.store.lease.Lessor;
import dev.rowan.store.lease.Lessor.Lease;
import dev.rowan.store.model.AlarmRows;
import dev.rowan.store.model.LeaseExpiries;
import dev.rowan.store.model.LeaseRows;
import dev.rowan.store.model.MirrorRows;
import dev.rowan.store.model.Term;
import dev.rowan.store.quota.FairQuota;
import dev.rowan.store.request.Caller;
import dev.rowan.store.request.Command;
import dev.rowan.telemetry.metrics.Metrics;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies commands to a pending batch, like etcd's apply layer. Only one instance applies a
 * command, and the others read its rows, so the result may depend on that instance's free memory.
 */
public final class Applier {
  private static final Logger log = LoggerFactory.getLogger(Applier.class);

  /**
   * The maximum number of keys in each part of a lease that expires in parts. Small parts leave
   * room for the lease's remaining keys, and delay other writes only briefly.
   */
  private static final int EXPIRY_PART_KEYS_MAX = 10_000;

  private final PendingBatch pending;
  private final Lessor leases;
  private final TxnApplier txns;
  private final MirrorApplier mirror;
  private final MetaState meta;
  private final CommandAccess access;
  private final AuthAdmin auth;
  private final Identity identity;
  private final Renewals renewals;
  private final @Nullable FairQuota quota;
  private final long expiryKeysMax;
  private final List<Consumer<Metrics>> metricUpdates = new ArrayList<>();
  private LeaseExpiries expiries = LeaseExpiries.NONE;

  /**
   * How other instances learn of a lease renewal. They need to know because each instance expires
   * leases by its own clock.
   */
  public enum Renewals {
    /** There are no other instances, or they reset all leases before they expire any. */
    PRIVATE,
    /** The lease's row is written again. */
    ROW,
    /** The batch includes a renewal notice, which costs a database server less than an update. */
    NOTICE
  }

  /**
   * Creates an applier for one batch.
   *
   * @param quota null unless the quota policy is fair
   * @param expiryKeysMax the number of keys that an expiry may delete in one database transaction
   */
  public Applier(
      PendingBatch pending,
      Identity identity,
      Renewals renewals,
      @Nullable FairQuota quota,
      long expiryKeysMax) {
    this.expiryKeysMax = expiryKeysMax;
    this.quota = quota;
    this.pending = pending;
    this.leases = pending.leases();
    this.txns = new TxnApplier(pending, identity, quota);
    this.mirror = new MirrorApplier(pending);
    this.meta = pending.metaState();
    this.access = new CommandAccess(pending.auth(), pending.leases());
    this.auth = new AuthAdmin(pending.auth(), pending::setMeta, pending.position());
    this.identity = identity;
    this.renewals = renewals;
  }

  /**
   * Applies a command and returns its response. A rejected command throws an exception and changes
   * nothing.
   *
   * @param caller the caller on whose behalf the command runs. Permissions are checked before
   *     everything else except alarms (C-11)
   */
  @SuppressWarnings("unchecked") // Each case returns its command's response type.
  public <R> R apply(Command<R> command, Caller caller) throws LogException {
    mirror.checkOwner(command);
    checkAlarms(command);
    checkMemory(command);
    access.check(command, caller);
    Object response =
        switch (command) {
          case Command.Txn(var request) -> txn(request);
          case Command.Put(var request) -> txns.put(request);
          case Command.DeleteRange(var request) -> txns.deleteRange(request);
          case Command.Compact(var request) -> compact(request);
          case Command.LeaseGrant(var request) -> grant(request);
          case Command.LeaseRevoke(var request) -> revoke(request);
          case Command.LeaseKeepAlive(var request) -> keepAlive(request);
          case Command.LeaseTimeToLive(var request) -> timeToLive(request);
          case Command.LeaseLeases _ -> leases();
          case Command.ExpireLeases expiry -> expire(expiry);
          case Command.Probe _ -> pending.revision();
          case Command.Alarm(var request) -> alarm(request);
          case Command.Downgrade change -> downgrade(change.action(), change.target());
          case Command.Auth<?> change -> auth.apply(change.command(), caller, header());
          case Command.OfMirror<?> step -> mirror.apply(step);
          case Command.PutMeta(var row) -> putMeta(row);
          case Command.BeginTerm(var term) -> beginTerm(term);
        };
    return (R) response;
  }

  /** Updates the metrics for the applied commands. Called once the batch is committed. */
  public void count(Metrics metrics) {
    metricUpdates.forEach(count -> count.accept(metrics));
  }

  /**
   * Returns the batch's latest range of revisions created by lease expiry rather than by a client.
   */
  public LeaseExpiries expiries() {
    return expiries;
  }

  private TxnResponse txn(TxnRequest request) throws LogException {
    TxnResponse response = txns.txn(request);
    if (response.getResponsesCount() > 1) {
      metricUpdates.add(Metrics::multiOpTxn);
    }
    return response;
  }

  private ResponseHeader header() {
    return identity.header(pending.revision());
  }

  private CompactionResponse compact(CompactionRequest request) {
    if (request.getRevision() <= pending.compactRevision()) {
      throw EtcdError.COMPACTED.exception();
    }
    if (request.getRevision() > pending.revision()) {
      throw EtcdError.FUTURE_REVISION.exception();
    }
    pending.compact(request.getRevision());
    return CompactionResponse.newBuilder().setHeader(header()).build();
  }

  private LeaseGrantResponse grant(LeaseGrantRequest request) {
    if (request.getTTL() > Lessor.TTL_SECONDS_MAX) {
      throw EtcdError.LEASE_TTL_TOO_LARGE.exception();
    }
    if (leases.find(request.getID()) != null) {
      throw EtcdError.LEASE_EXISTS.exception();
    }
    if (quota != null) {
      quota.admitLease(leases.size(), pending);
    }
    leases.grant(request.getID(), request.getTTL(), 0);
    store(request.getID(), request.getTTL());
    metricUpdates.add(metrics -> metrics.leaseGranted(request.getTTL()));
    return LeaseGrantResponse.newBuilder()
        .setHeader(header())
        .setID(request.getID())
        .setTTL(request.getTTL())
        .build();
  }

  private void store(long leaseId, long ttlSeconds) {
    pending.setMeta(LeaseRows.BUCKET, LeaseRows.id(leaseId), LeaseRows.blob(leaseId, ttlSeconds));
  }

  private LeaseRevokeResponse revoke(LeaseRevokeRequest request) {
    Lease lease = leases.require(request.getID());
    pending.reserveDeletion(lease.keys().size(), lease.keyBytes());
    revokeLease(lease);
    metricUpdates.add(Metrics::leaseRevoked);
    return LeaseRevokeResponse.newBuilder().setHeader(header()).build();
  }

  /**
   * Deletes a lease's keys in key order under one revision (L-2, L-3), and then deletes the lease.
   * If the keys don't fit into one revision, several revisions are used.
   */
  private void revokeLease(Lease lease) {
    deleteFirstKeys(lease, lease.keys().size());
    leases.remove(lease);
    pending.setMeta(LeaseRows.BUCKET, LeaseRows.id(lease.id()), null);
  }

  /**
   * Revokes an expired lease, or deletes only some of its keys if all of them are too many for the
   * heap or the database, because that failure would recur after every restart. The lease is then
   * stored as expired, so that no client can renew it with keys missing, and later checks delete
   * the rest.
   *
   * @return whether the lease was revoked
   */
  private boolean revokeExpired(Lease lease) {
    int keys = lease.keys().size();
    long fitting =
        keys * pending.freeBytes() / Math.max(1, HeapCost.ofRevision(keys, lease.keyBytes(), 0));
    int partKeys = Math.clamp(Math.min(fitting, expiryKeysMax), 1, EXPIRY_PART_KEYS_MAX);
    // Only a lease that still has all its keys is worth a large transaction.
    long keysMax = lease.ttlSeconds() == Lessor.EXPIRED_TTL_SECONDS ? partKeys : expiryKeysMax;
    if (keys <= keysMax
        && (pending.tryReserveDeletion(keys, lease.keyBytes()) || keys <= partKeys)) {
      revokeLease(lease);
      return true;
    }
    deleteFirstKeys(lease, partKeys);
    leases.set(lease.id(), Lessor.EXPIRED_TTL_SECONDS);
    store(lease.id(), Lessor.EXPIRED_TTL_SECONDS);
    return false;
  }

  private void deleteFirstKeys(Lease lease, int count) {
    List<ByteString> keys =
        Ordering.from(ByteString.unsignedLexicographicalComparator()).leastOf(lease.keys(), count);
    for (List<ByteString> part : Lists.partition(keys, RowId.SUB_MAX)) {
      pending.begin();
      for (ByteString key : part) {
        KeyEntry entry = pending.live(key.toByteArray());
        if (entry != null && entry.leaseId() == lease.id()) {
          pending.delete(entry, key);
        }
      }
      pending.end();
    }
  }

  /** Renews a lease, or revokes it if it has expired (L-4). */
  private LeaseKeepAliveResponse keepAlive(LeaseKeepAliveRequest request) {
    LeaseKeepAliveResponse.Builder response =
        LeaseKeepAliveResponse.newBuilder().setHeader(header()).setID(request.getID());
    Lease lease = leases.find(request.getID());
    if (lease == null) {
      return response.build();
    }
    if (leases.expired(lease)) {
      if (mayRevokeExpiredLeases()) {
        var _ = revokeExpired(lease);
      }
      return response.build();
    }
    leases.renew(lease);
    metricUpdates.add(Metrics::leaseRenewed);
    switch (renewals) {
      case PRIVATE -> {}
      case ROW -> store(lease.id(), lease.ttlSeconds());
      case NOTICE -> pending.noteRenewal(lease.id());
    }
    return response.setTTL(lease.ttlSeconds()).build();
  }

  private LeaseTimeToLiveResponse timeToLive(LeaseTimeToLiveRequest request) {
    LeaseTimeToLiveResponse.Builder response =
        LeaseTimeToLiveResponse.newBuilder().setHeader(header()).setID(request.getID());
    @Nullable Lease lease = leases.find(request.getID());
    if (lease == null || leases.expired(lease)) {
      return response.setTTL(-1).build();
    }
    response.setTTL(leases.remainingSeconds(lease)).setGrantedTTL(lease.ttlSeconds());
    if (request.getKeys()) {
      response.addAllKeys(lease.keys());
    }
    return response.build();
  }

  private LeaseLeasesResponse leases() {
    LeaseLeasesResponse.Builder response = LeaseLeasesResponse.newBuilder().setHeader(header());
    for (Lease lease : leases.byRemainingTime()) {
      response.addLeases(LeaseStatus.newBuilder().setID(lease.id()));
    }
    return response.build();
  }

  private Integer expire(Command.ExpireLeases expire) {
    List<Lease> ended = leases.expired(expire.leasesMax(), expire.overdue());
    if (!mirror.owns()) {
      // Don't expire these leases. A mirror's leases expire at its source, and no leases expire
      // while the store is frozen (neither it nor its source accepts writes).
      ended.forEach(leases::renew);
      return 0;
    }
    long before = pending.revision();
    List<Lease> revoked = new ArrayList<>();
    for (Lease lease : ended) {
      // The next check for expired leases finds those that don't fit next to the first.
      if (pending.revision() > before && !fitsBesideOthers(lease)) {
        break;
      }
      if (revokeExpired(lease)) {
        revoked.add(lease);
      }
    }
    expiries = expiries.plus(new LeaseExpiries(before, pending.revision()));
    metricUpdates.add(metrics -> metrics.leasesExpired(revoked.size()));
    return revoked.size();
  }

  private boolean fitsBesideOthers(Lease lease) {
    int keys = lease.keys().size();
    return pending.changes().size() + (long) keys <= expiryKeysMax
        && HeapCost.ofRevision(keys, lease.keyBytes(), 0) <= pending.freeBytes();
  }

  private MetaRow putMeta(MetaRow row) {
    if (row.bucket().equals(MirrorRows.BUCKET)) {
      mirror.store(row);
    } else {
      pending.setMeta(row.bucket(), row.id(), row.blob());
    }
    return row;
  }

  private Long beginTerm(long term) {
    Term own = meta.term();
    own.raiseTo(term);
    pending.setMeta(Term.BUCKET, Term.ID, Term.row(own.value()).blob());
    return own.value();
  }

  /**
   * Rejects a command that an active alarm forbids (M-11, M-12). This check runs before the
   * permission check and before any lookups (C-11).
   */
  private void checkAlarms(Command<?> command) {
    Alarms alarms = meta.alarms().current();
    if (alarms.isEmpty()) {
      return;
    }
    if (alarms.raised(AlarmType.CORRUPT) && writes(command)) {
      throw EtcdError.CORRUPT.exception();
    }
    if (alarms.raised(AlarmType.NOSPACE) && consumesSpace(command)) {
      throw EtcdError.NO_SPACE.exception();
    }
  }

  /**
   * Raises the NOSPACE alarm if a command would grow a full index. Unlike the quota, this is
   * checked for each command in turn, because the queued ones could add more than the heap has
   * left.
   */
  private void checkMemory(Command<?> command) {
    if (quota == null && pending.isIndexFull() && consumesSpace(command)) {
      var _ =
          alarm(
              AlarmRequest.newBuilder()
                  .setAction(AlarmAction.ACTIVATE)
                  .setMemberID(identity.memberId())
                  .setAlarm(AlarmType.NOSPACE)
                  .build());
      log.error(
          "the key index has filled its memory, so the store takes no more puts. Delete keys and "
              + "compact, or give the server more memory. Then run etcdctl alarm disarm");
      throw EtcdError.NO_SPACE.exception();
    }
  }

  /**
   * Returns whether a command counts as a write. Lease expiry counts too, because etcd implements
   * it with an ordinary revoke command.
   */
  private static boolean writes(Command<?> command) {
    return switch (command) {
      case Command.Put _,
          Command.DeleteRange _,
          Command.Txn _,
          Command.Compact _,
          Command.LeaseGrant _,
          Command.LeaseRevoke _,
          Command.ExpireLeases _ ->
          true;
      case Command.LeaseKeepAlive _,
          Command.LeaseTimeToLive _,
          Command.LeaseLeases _,
          Command.Alarm _,
          Command.Downgrade _,
          Command.Auth<?> _,
          Command.Copy _,
          Command.ListLeases _,
          Command.MoveOwnership _,
          Command.PutMeta _,
          Command.Probe _,
          Command.BeginTerm _ ->
          false;
    };
  }

  /** Returns whether expired leases may be revoked (M-12). */
  private boolean mayRevokeExpiredLeases() {
    return !meta.alarms().current().raised(AlarmType.CORRUPT);
  }

  private static boolean consumesSpace(Command<?> command) {
    return switch (command) {
      case Command.Put _ -> true;
      case Command.Txn txn -> WriteCost.of(txn.request()) > 0;
      case Command.LeaseGrant _ -> true;
      case Command.DeleteRange _,
          Command.Compact _,
          Command.LeaseRevoke _,
          Command.ExpireLeases _,
          Command.LeaseKeepAlive _,
          Command.LeaseTimeToLive _,
          Command.LeaseLeases _,
          Command.Alarm _,
          Command.Downgrade _,
          Command.Auth<?> _,
          Command.Copy _,
          Command.ListLeases _,
          Command.MoveOwnership _,
          Command.PutMeta _,
          Command.Probe _,
          Command.BeginTerm _ ->
          false;
    };
  }

  /**
   * Lists, raises or disarms alarms (M-2). List requests are also ordered with the writes, so that
   * the result reflects every earlier change.
   */
  private AlarmResponse alarm(AlarmRequest request) {
    AlarmResponse.Builder response = AlarmResponse.newBuilder().setHeader(header());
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
   * Validates, enables or cancels a downgrade (M-8).
   *
   * @param target a valid version, or null to cancel the downgrade
   */
  private DowngradeResponse downgrade(DowngradeAction action, @Nullable String target) {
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
        .setHeader(header())
        .setVersion(DowngradeVersion.CLUSTER)
        .build();
  }
}
