package dev.rowan.store.request;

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
 * A write, or another step that needs a place in the one order. The sequencer orders commands and
 * the applier applies them.
 *
 * @param <R> the response
 */
public sealed interface Command<R> {
  /** Bytes that a command takes in the queue in addition to its request. */
  int OVERHEAD_BYTES = 128;

  /** Bytes that the command counts for while it waits. */
  default int sizeBytes() {
    return OVERHEAD_BYTES;
  }

  /** Whether a command renews a lease or a token. Over a shared log, that is a write. */
  static boolean renews(Command<?> command) {
    return command instanceof LeaseKeepAlive
        || (command instanceof Auth<?>(var renewal) && renewal instanceof AuthCommand.RenewToken);
  }

  /** Whether a command changes nothing. */
  static boolean reads(Command<?> command) {
    return repeatable(command) && !renews(command);
  }

  /**
   * Whether carrying out a command twice has the same effect as once: it reads, or it renews a
   * lease or a token.
   */
  static boolean repeatable(Command<?> command) {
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
            default -> false;
          };
      default -> false;
    };
  }

  /** A client's request. */
  sealed interface OfClient<R> extends Command<R> {
    Message request();

    @Override
    default int sizeBytes() {
      return OVERHEAD_BYTES + request().getSerializedSize();
    }
  }

  record Put(PutRequest request) implements OfClient<PutResponse> {}

  record DeleteRange(DeleteRangeRequest request) implements OfClient<DeleteRangeResponse> {}

  record Txn(TxnRequest request) implements OfClient<TxnResponse> {}

  record Compact(CompactionRequest request) implements OfClient<CompactionResponse> {}

  /** The request's id is set. */
  record LeaseGrant(LeaseGrantRequest request) implements OfClient<LeaseGrantResponse> {}

  record LeaseRevoke(LeaseRevokeRequest request) implements OfClient<LeaseRevokeResponse> {}

  record LeaseKeepAlive(LeaseKeepAliveRequest request)
      implements OfClient<LeaseKeepAliveResponse> {}

  record LeaseTimeToLive(LeaseTimeToLiveRequest request)
      implements OfClient<LeaseTimeToLiveResponse> {}

  record LeaseLeases(LeaseLeasesRequest request) implements OfClient<LeaseLeasesResponse> {}

  /** Lists, raises or disarms alarms; the action is a known one. */
  record Alarm(AlarmRequest request) implements OfClient<AlarmResponse> {}

  /**
   * Checks, begins or cancels a downgrade.
   *
   * @param target the version to go down to; null to cancel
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
   * Revokes expired leases. Returns how many.
   *
   * @param leasesMax leases revoked at most. The others follow next time
   * @param overdue how long a lease must have been expired
   * @param newLeader whether this member has just become the quorum's leader. Then each lease first
   *     gets its whole time again, as in etcd, because renewals may have found no leader (L-8)
   */
  record ExpireLeases(int leasesMax, Duration overdue, boolean newLeader)
      implements Command<Integer> {
    public ExpireLeases(int leasesMax, Duration overdue) {
      this(leasesMax, overdue, false);
    }
  }

  /** A command of a store that follows another one. */
  sealed interface OfFollower<R> extends Command<R> {}

  /**
   * Copies changes of the source, in the order of the parameters. Returns the leases that the
   * events name and the store lacks; if there are any, nothing was copied.
   *
   * <p>It is rejected with OWNER_CHANGED unless the store still follows, and with CORRUPT if the
   * events don't continue the store.
   *
   * @param takeovers that of the ownership under which the changes were read
   * @param granted the times to live of leases by their ids, in seconds
   * @param events whole revisions. Known ones are skipped, except that the first is compared
   * @param ended leases that are removed unless they have keys
   * @param compactRevision -1 for none
   */
  record Copy(
      long takeovers,
      Map<Long, Long> granted,
      List<Event> events,
      Set<Long> ended,
      long compactRevision)
      implements OfFollower<Set<Long>> {
    @Override
    public int sizeBytes() {
      long bytes = events.stream().mapToLong(Event::getSerializedSize).sum();
      return (int) Math.min(Integer.MAX_VALUE, OVERHEAD_BYTES + bytes);
    }
  }

  /** Returns the times to live of all leases by their ids, in seconds. */
  record ListLeases() implements OfFollower<Map<Long, Long>> {}

  /**
   * Replaces the ownership if it is still {@code from}, and returns the stored one. It is rejected
   * with OWNER_CHANGED otherwise.
   *
   * @param leases replace the store's in the same step; null to keep those
   */
  record MoveOwnership(Ownership from, Ownership to, @Nullable Map<Long, Long> leases)
      implements OfFollower<Ownership> {}

  /** Stores a meta row that no command interprets, and returns it. */
  record PutMeta(MetaRow row) implements Command<MetaRow> {}

  /** Stores the term of an instance that has just opened the store, and returns it. */
  record BeginTerm(long term) implements Command<Long> {}
}
