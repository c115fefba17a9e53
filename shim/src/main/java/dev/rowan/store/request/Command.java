package dev.rowan.store.request;

import com.google.common.collect.Iterables;
import com.google.protobuf.Message;
import dev.rowan.dialects.MetaRow;
import dev.rowan.proto.etcdserverpb.AlarmRequest;
import dev.rowan.proto.etcdserverpb.AlarmRequest.AlarmAction;
import dev.rowan.proto.etcdserverpb.AlarmResponse;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.CompactionResponse;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.DeleteRangeResponse;
import dev.rowan.proto.etcdserverpb.DowngradeRequest.DowngradeAction;
import dev.rowan.proto.etcdserverpb.DowngradeResponse;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrantResponse;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.rowan.proto.etcdserverpb.LeaseLeasesRequest;
import dev.rowan.proto.etcdserverpb.LeaseLeasesResponse;
import dev.rowan.proto.etcdserverpb.LeaseRevokeRequest;
import dev.rowan.proto.etcdserverpb.LeaseRevokeResponse;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.PutResponse;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.etcdserverpb.TxnResponse;
import dev.rowan.proto.mvccpb.Event;
import dev.rowan.proto.rowanpb.Ownership;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A write, or any other operation that must be part of the store's total order. The sequencer
 * orders commands, and the applier applies them.
 *
 * @param <R> the response type
 */
public sealed interface Command<R> {
  /** The number of bytes that a queued command uses in addition to its request. */
  int OVERHEAD_BYTES = 128;

  /** Returns the command's size in bytes, which counts towards the queue's size limit. */
  default int sizeBytes() {
    return OVERHEAD_BYTES;
  }

  /** Returns whether a timer repeats the command. It usually changes nothing, and nobody waits. */
  static boolean isPeriodic(Command<?> command) {
    return command instanceof ExpireLeases || command instanceof Probe;
  }

  /**
   * Returns whether a command renews a lease or a token. On a shared log, a renewal requires a
   * write.
   */
  static boolean isRenewal(Command<?> command) {
    return command instanceof LeaseKeepAlive
        || (command instanceof Auth<?>(var renewal) && renewal instanceof AuthCommand.RenewToken);
  }

  /** Returns whether a command is read-only. */
  static boolean isReadOnly(Command<?> command) {
    return isIdempotent(command) && !isRenewal(command);
  }

  /**
   * Returns whether a command is idempotent, which is the case if it only reads, or if it renews a
   * lease or a token.
   */
  static boolean isIdempotent(Command<?> command) {
    return switch (command) {
      case LeaseKeepAlive _, LeaseTimeToLive _, LeaseLeases _ -> true;
      case Alarm alarm -> alarm.request().getAction() == AlarmAction.GET;
      case Auth<?> auth ->
          switch (auth.command()) {
            case AuthCommand.Status _,
                AuthCommand.UserGet _,
                AuthCommand.UserList _,
                AuthCommand.RoleGet _,
                AuthCommand.RoleList _,
                AuthCommand.RenewToken _ ->
                true;
            case AuthCommand.Enable _,
                AuthCommand.Disable _,
                AuthCommand.UserAdd _,
                AuthCommand.UserDelete _,
                AuthCommand.ChangePassword _,
                AuthCommand.UserGrantRole _,
                AuthCommand.UserRevokeRole _,
                AuthCommand.RoleAdd _,
                AuthCommand.RoleDelete _,
                AuthCommand.RoleGrantPermission _,
                AuthCommand.RoleRevokePermission _,
                AuthCommand.Login _,
                AuthCommand.ExpireTokens _ ->
                false;
          };
      case Put _,
          DeleteRange _,
          Txn _,
          Compact _,
          LeaseGrant _,
          LeaseRevoke _,
          Downgrade _,
          ExpireLeases _,
          Probe _,
          Copy _,
          ListLeases _,
          MoveOwnership _,
          PutMeta _,
          BeginTerm _ ->
          false;
    };
  }

  /** A command that wraps a client request. */
  sealed interface OfClient<R> extends Command<R> {
    Message request();

    @Override
    default int sizeBytes() {
      return OVERHEAD_BYTES + request().getSerializedSize();
    }
  }

  record Put(PutRequest request) implements OfClient<PutResponse> {}

  record DeleteRange(DeleteRangeRequest request) implements OfClient<DeleteRangeResponse> {}

  record Txn(TxnRequest request) implements OfClient<TxnResponse> {
    /** The heap for the objects of a parsed operation or compare. */
    private static final int OPERATION_BYTES = 150;

    @Override
    public int sizeBytes() {
      return OfClient.super.sizeBytes() + OPERATION_BYTES * operations(request);
    }

    private static int operations(TxnRequest txn) {
      int count = txn.getCompareCount();
      for (RequestOp op : Iterables.concat(txn.getSuccessList(), txn.getFailureList())) {
        count += 1 + (op.hasRequestTxn() ? operations(op.getRequestTxn()) : 0);
      }
      return count;
    }
  }

  record Compact(CompactionRequest request) implements OfClient<CompactionResponse> {}

  /** Grants a lease. The lease id in the request has already been assigned. */
  record LeaseGrant(LeaseGrantRequest request) implements OfClient<LeaseGrantResponse> {}

  record LeaseRevoke(LeaseRevokeRequest request) implements OfClient<LeaseRevokeResponse> {}

  record LeaseKeepAlive(LeaseKeepAliveRequest request)
      implements OfClient<LeaseKeepAliveResponse> {}

  record LeaseTimeToLive(LeaseTimeToLiveRequest request)
      implements OfClient<LeaseTimeToLiveResponse> {}

  record LeaseLeases(LeaseLeasesRequest request) implements OfClient<LeaseLeasesResponse> {}

  /** Lists, raises or disarms alarms. The request's action has already been validated. */
  record Alarm(AlarmRequest request) implements OfClient<AlarmResponse> {}

  /**
   * Validates, starts or cancels a downgrade.
   *
   * @param target the version to downgrade to, or null to cancel
   */
  record Downgrade(DowngradeAction action, @Nullable String target)
      implements Command<DowngradeResponse> {}

  /** Reads or changes the auth store. */
  record Auth<R>(AuthCommand<R> command) implements Command<R> {
    @Override
    public int sizeBytes() {
      return OVERHEAD_BYTES + command.sizeBytes();
    }
  }

  /**
   * Revokes expired leases, and returns the number revoked.
   *
   * @param leasesMax the maximum number of leases to revoke; the rest are left for the next run
   * @param overdue how long ago a lease must have expired in order to be revoked
   */
  record ExpireLeases(int leasesMax, Duration overdue) implements Command<Integer> {}

  /** Changes nothing, but makes the sequencer commit a batch. Responds with the revision. */
  record Probe() implements Command<Long> {}

  /** A command that only a mirror uses. */
  sealed interface OfMirror<R> extends Command<R> {}

  /**
   * Applies changes from the source to the mirror, in the order of the parameters below. If the
   * events refer to leases that the store doesn't have, copies nothing and returns those leases.
   *
   * <p>The command is rejected with OWNER_CHANGED if the store has stopped following its source. It
   * is rejected with CORRUPT if the events are inconsistent with the store's current state.
   *
   * @param takeovers the number of takeovers that had occurred when the changes were read
   * @param granted the TTLs of the granted leases in seconds, by lease id
   * @param events the events of complete revisions. Revisions that the store already has are
   *     skipped, except that the first is compared with the stored data
   * @param ended the leases to remove, unless they still have keys attached
   * @param compactRevision the revision to compact at, or -1 for no compaction
   */
  record Copy(
      long takeovers,
      Map<Long, Long> granted,
      List<Event> events,
      Set<Long> ended,
      long compactRevision)
      implements OfMirror<Set<Long>> {
    @Override
    public int sizeBytes() {
      long bytes = events.stream().mapToLong(Event::getSerializedSize).sum();
      return (int) Math.min(Integer.MAX_VALUE, OVERHEAD_BYTES + bytes);
    }
  }

  /** Returns the TTLs of all leases in seconds, by lease id. */
  record ListLeases() implements OfMirror<Map<Long, Long>> {}

  /**
   * Updates the record of whether the source or the mirror accepts writes, and returns the stored
   * record. The command is rejected with OWNER_CHANGED if the current record differs from {@code
   * from}.
   *
   * @param leases the leases that atomically replace the store's leases, or null to keep the
   *     existing leases
   */
  record MoveOwnership(Ownership from, Ownership to, @Nullable Map<Long, Long> leases)
      implements OfMirror<Ownership> {}

  /** Stores an opaque meta row, which no command interprets, and returns the row. */
  record PutMeta(MetaRow row) implements Command<MetaRow> {}

  /** Stores and returns the term with which an instance starts, unless the store's is higher. */
  record BeginTerm(long term) implements Command<Long> {}
}
