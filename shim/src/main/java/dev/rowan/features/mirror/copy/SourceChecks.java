package dev.rowan.features.mirror.copy;

import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.TempFile;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.mirror.source.SourceClient;
import dev.rowan.net.client.LiveEtcd;
import dev.rowan.proto.etcdserverpb.AlarmMember;
import dev.rowan.proto.etcdserverpb.AlarmType;
import dev.rowan.proto.etcdserverpb.AuthStatusRequest;
import dev.rowan.proto.etcdserverpb.AuthStatusResponse;
import dev.rowan.proto.etcdserverpb.StatusResponse;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.store.access.RequestChecks;
import dev.rowan.store.model.MirrorRows;
import dev.rowan.store.request.AuthCommand;
import dev.rowan.store.request.Command;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Checks that Rowan can follow and take over from a source, and suggests a remedy if it can't. All
 * methods block.
 */
public final class SourceChecks {
  /** Matches etcd versions before 3.5, which can't report whether authentication is enabled. */
  private static final Pattern TOO_OLD = Pattern.compile("([0-2]\\.|3\\.[0-4]\\.).*");

  /**
   * The timeout for a request that tests the source's limits. Such a request may send megabytes
   * over a slow link.
   */
  private static final Duration PROBE_MAX = Duration.ofMinutes(1);

  /**
   * The largest request size and operation count that are sent to the source to test its limits. If
   * Rowan's own limit is higher, the test is skipped, because it would put too much load on the
   * source.
   */
  private static final int PROBED_BYTES_MAX = 32 << 20;

  private static final int PROBED_OPS_MAX = 100_000;

  private SourceChecks() {}

  /**
   * Checks the source's version, authentication, ownership and size, and returns the member's
   * status.
   */
  public static StatusResponse checkServable(SourceClient member, long quotaBytes)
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
      if (SourceClient.needsLogin(e)) {
        throw authenticationIsOn(member);
      }
      if (LiveEtcd.isUnsupported(e.getStatus())) {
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
          ("%s contains %s bytes, but Rowan's quota is %s. Raise Rowan's "
                  + "--quota-backend-bytes, or compact the source")
              .formatted(member, status.getDbSizeInUse(), quotaBytes));
    }
    return status;
  }

  private static CommandException authenticationIsOn(SourceClient member) {
    return new CommandException(
        member
            + " has authentication on, and a relayed write would lose its user identity. "
            + "Run etcdctl auth disable there, and run etcdctl auth enable on Rowan after "
            + "the switch; users and roles are copied. Or stop the clients and use rowan "
            + "import");
  }

  static boolean authenticates(SourceClient member) {
    try {
      return member.auth().getEnabled();
    } catch (StatusRuntimeException e) {
      if (SourceClient.needsLogin(e)) {
        return true;
      }
      throw e;
    }
  }

  /**
   * Checks that the local disk has enough space for the initial copy, before a snapshot is
   * requested from the source.
   */
  static void checkSpace(StatusResponse status, Endpoint target) throws CommandException {
    // SQLite briefly stores the rows twice: in its write-ahead log and in the database file.
    long storeBytes = target instanceof Endpoint.Sqlite ? 2 * status.getDbSizeInUse() : 0;
    try {
      TempFile.checkSpace(
          TempFile.nearestExistingDirectory(target.spoolDirectory()),
          status.getDbSize() + storeBytes);
    } catch (IOException e) {
      throw new CommandException(
          ("no space for the initial copy: %s. The source's snapshot has %s bytes. Enlarge"
                  + " the volume, or compact and defragment the source")
              .formatted(e.getMessage(), status.getDbSize()),
          e);
    }
  }

  /**
   * Returns a description of the problem if the source accepts larger requests than Rowan, or null
   * otherwise.
   */
  public static @Nullable String largerRequests(SourceClient member, RequestChecks limits) {
    // The probe's value is exactly as large as Rowan's limit. The whole request is a few bytes
    // larger, so a source with the same limit rejects it.
    return limits.requestBytesMax() <= PROBED_BYTES_MAX
            && member.withTimeout(PROBE_MAX).acceptsBytes(limits.requestBytesMax())
        ? ("%s accepts requests of more than %s bytes, which Rowan rejects. Give Rowan the source's"
                + " --max-request-bytes")
            .formatted(member, limits.requestBytesMax())
        : null;
  }

  /**
   * Returns a description of the problem if the source accepts transactions with more operations
   * than Rowan does, or null otherwise.
   */
  public static @Nullable String longerTransactions(SourceClient member, RequestChecks limits) {
    return limits.txnOpsMax() <= PROBED_OPS_MAX
            && member.withTimeout(PROBE_MAX).acceptsOperations(limits.txnOpsMax() + 1)
        ? ("%s accepts transactions of more than %s operations, which Rowan rejects. Give Rowan the"
                + " source's --max-txn-ops")
            .formatted(member, limits.txnOpsMax())
        : null;
  }

  /** Fails if the source has any alarm other than those that this store raised to fence it. */
  public static void checkAlarms(SourceClient member, Ownership own) throws CommandException {
    for (AlarmMember alarm : member.alarms()) {
      if (own.getPhase() == Ownership.Phase.FROZEN && alarm.getMemberID() == own.getFence()) {
        throw new CommandException(
            member
                + " is the former source, which this store has fenced. Restore Rowan's "
                + "snapshot into a new etcd cluster, and specify that cluster");
      }
      boolean ownFence =
          own.getPhase() == Ownership.Phase.SWITCHING && alarm.getMemberID() == own.getFence();
      if (!ownFence && !MirrorRows.isAbandoned(alarm, own)) {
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

  /**
   * Fails if the source's users and roles differ from the mirror's. Changes to them produce no
   * watch events, so they aren't mirrored.
   */
  public static void checkUsers(SourceClient member, LocalCopy copy)
      throws CommandException, InterruptedException {
    AuthStatusResponse remote = member.auth();
    AuthStatusResponse local =
        copy.run(
            new Command.Auth<>(new AuthCommand.Status(AuthStatusRequest.getDefaultInstance())));
    if (remote.getEnabled()) {
      throw authenticationIsOn(member);
    }
    if (remote.getAuthRevision() != local.getAuthRevision()) {
      throw new CommandException(
          "the users or roles of "
              + member
              + " have changed since they were copied, or authentication was enabled in the"
              + " meantime. Point the clients at the source, delete Rowan's store, and restart"
              + " Rowan to create a new mirror");
    }
  }
}
