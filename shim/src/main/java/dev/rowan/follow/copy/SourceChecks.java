package dev.rowan.follow.copy;

import dev.rowan.backup.snapshot.CommandException;
import dev.rowan.backup.snapshot.TempFile;
import dev.rowan.backup.transfer.LiveEtcd;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.follow.source.Member;
import dev.rowan.proto.etcdserverpb.AlarmMember;
import dev.rowan.proto.etcdserverpb.AlarmType;
import dev.rowan.proto.etcdserverpb.AuthStatusRequest;
import dev.rowan.proto.etcdserverpb.AuthStatusResponse;
import dev.rowan.proto.etcdserverpb.StatusResponse;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.store.RequestChecks;
import dev.rowan.store.model.FollowRows;
import dev.rowan.store.request.AuthCommand;
import dev.rowan.store.request.Command;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Refuses a source that Rowan cannot follow or take over from, and names the way round. Blocks. */
public final class SourceChecks {
  /** Earlier versions can't say whether they authenticate their clients. */
  private static final Pattern TOO_OLD = Pattern.compile("([0-2]\\.|3\\.[0-4]\\.).*");

  /** Time for a request that tests a limit, which may be megabytes over a slow link. */
  private static final Duration PROBE_MAX = Duration.ofMinutes(1);

  /** Larger limits of Rowan aren't compared, because the request would burden the source. */
  private static final int PROBED_BYTES_MAX = 32 << 20;

  private static final int PROBED_OPS_MAX = 100_000;

  private SourceChecks() {}

  /**
   * Checks the version, the authentication, the ownership and the size. Returns the member's
   * status.
   */
  public static StatusResponse checkServable(Member member, long quotaBytes)
      throws CommandException {
    StatusResponse status;
    try {
      status = member.status();
      if (TOO_OLD.matcher(status.getVersion()).matches()) {
        throw new CommandException(
            "%s is etcd %s. Upgrade it to 3.5 or newer, or stop the clients and use rowan import"
                .formatted(member, status.getVersion()));
      }
      if (member.auth().getEnabled()) {
        throw authenticationIsOn(member);
      }
    } catch (StatusRuntimeException e) {
      if (Member.needsLogin(e)) {
        throw authenticationIsOn(member);
      }
      if (LiveEtcd.notServed(e.getStatus())) {
        throw new CommandException(
            member + " is neither etcd nor Rowan. If it is kine, stop it and use rowan import", e);
      }
      throw e;
    }
    if (member.follows()) {
      throw new CommandException(member + " doesn't own its store. Follow the store that does");
    }
    if (quotaBytes >= 0 && status.getDbSizeInUse() > quotaBytes) {
      throw new CommandException(
          ("%s holds %d bytes, and Rowan's quota is %d. Raise Rowan's --quota-backend-bytes, or"
                  + " compact the source")
              .formatted(member, status.getDbSizeInUse(), quotaBytes));
    }
    return status;
  }

  private static CommandException authenticationIsOn(Member member) {
    return new CommandException(
        member
            + " has authentication on, and a relayed write would lose its user. Run etcdctl auth"
            + " disable there, and etcdctl auth enable at Rowan after the switch: users and roles"
            + " are copied. Or stop the clients and use rowan import");
  }

  static boolean authenticates(Member member) {
    try {
      return member.auth().getEnabled();
    } catch (StatusRuntimeException e) {
      if (Member.needsLogin(e)) {
        return true;
      }
      throw e;
    }
  }

  /**
   * Refuses a first copy that the local disk has no space for, before the source is asked for it.
   */
  static void checkSpace(StatusResponse status, Endpoint target) throws CommandException {
    // SQLite holds the rows twice for a moment: in its write-ahead log, and in the file.
    long storeBytes = target instanceof Endpoint.Sqlite ? 2 * status.getDbSizeInUse() : 0;
    try {
      TempFile.checkSpace(TempFile.existing(target.spoolFolder()), status.getDbSize() + storeBytes);
    } catch (IOException e) {
      throw new CommandException(
          ("no space for the first copy: %s. The source's snapshot has %d bytes. Enlarge the volume,"
                  + " or compact and defragment the source")
              .formatted(e.getMessage(), status.getDbSize()),
          e);
    }
  }

  /** Describes the problem if the source accepts larger requests than Rowan; else null. */
  public static @Nullable String largerRequests(Member member, RequestChecks limits) {
    // The probe has some more bytes than its value, so equal limits reject it.
    return limits.requestBytesMax() <= PROBED_BYTES_MAX
            && member.within(PROBE_MAX).acceptsBytes(limits.requestBytesMax())
        ? ("%s accepts requests of more than %d bytes, which Rowan rejects. Give Rowan the source's"
                + " --max-request-bytes")
            .formatted(member, limits.requestBytesMax())
        : null;
  }

  /** Describes the problem if the source accepts longer transactions than Rowan; else null. */
  public static @Nullable String longerTransactions(Member member, RequestChecks limits) {
    return limits.txnOpsMax() <= PROBED_OPS_MAX
            && member.within(PROBE_MAX).acceptsOperations(limits.txnOpsMax() + 1)
        ? ("%s accepts transactions of more than %d operations, which Rowan rejects. Give Rowan the"
                + " source's --max-txn-ops")
            .formatted(member, limits.txnOpsMax())
        : null;
  }

  /** Refuses any alarm, except the fences that belong to an ownership. */
  public static void checkAlarms(Member member, Ownership own) throws CommandException {
    for (AlarmMember alarm : member.alarms()) {
      if (own.getPhase() == Ownership.Phase.FROZEN && alarm.getMemberID() == own.getFence()) {
        throw new CommandException(
            member
                + " is the former source, with this store's fence. Restore Rowan's snapshot into a new etcd, and name that");
      }
      boolean ownFence =
          own.getPhase() == Ownership.Phase.SWITCHING && alarm.getMemberID() == own.getFence();
      if (!ownFence && !FollowRows.isAbandoned(alarm, own)) {
        throw new CommandException(
            "%s has the alarm %s. %s"
                .formatted(
                    member,
                    alarm.getAlarm(),
                    alarm.getAlarm() == AlarmType.CORRUPT
                        ? "If another Rowan has taken over from it, follow that Rowan. Otherwise"
                            + " repair the source, and run etcdctl alarm disarm there"
                        : "Compact and defragment it, and run etcdctl alarm disarm there"));
      }
    }
  }

  /** Refuses users and roles that differ from the copy's. Their changes have no events. */
  public static void checkUsers(Member member, LocalCopy copy)
      throws CommandException, InterruptedException {
    AuthStatusResponse there = member.auth();
    AuthStatusResponse here =
        copy.run(
            new Command.Auth<>(new AuthCommand.Status(AuthStatusRequest.getDefaultInstance())));
    if (there.getEnabled()) {
      throw authenticationIsOn(member);
    }
    if (there.getAuthRevision() != here.getAuthRevision()) {
      throw new CommandException(
          "the users or roles of "
              + member
              + " have changed since the copy, or authentication was on meanwhile. Point the clients at the source, delete Rowan's store, and follow again");
    }
  }
}
