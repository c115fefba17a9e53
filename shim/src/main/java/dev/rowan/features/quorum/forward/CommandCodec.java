package dev.rowan.features.quorum.forward;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.rowan.proto.rowanpb.Downgrade;
import dev.rowan.proto.rowanpb.Login;
import dev.rowan.proto.rowanpb.RenewToken;
import dev.rowan.proto.rowanpb.User;
import dev.rowan.store.request.AuthCommand;
import dev.rowan.store.request.Caller;
import dev.rowan.store.request.Command;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Encodes a command and the identity of its caller for forwarding, and decodes both on the leader.
 */
final class CommandCodec {
  private static final Map<Descriptor, FieldDescriptor> FIELDS =
      dev.rowan.proto.rowanpb.Command.getDescriptor().getFields().stream()
          .filter(field -> field.getJavaType() == FieldDescriptor.JavaType.MESSAGE)
          .collect(Collectors.toUnmodifiableMap(FieldDescriptor::getMessageType, field -> field));

  private CommandCodec() {}

  /**
   * Returns whether a follower must forward this command to the leader. Internal commands, such as
   * lease expiry, are never forwarded.
   */
  static boolean runsOnLeader(Command<?> command) {
    return switch (command) {
      case Command.ExpireLeases _,
          Command.Probe _,
          Command.BeginTerm _,
          Command.PutMeta _,
          Command.OfMirror<?> _ ->
          false;
      case Command.Auth<?> auth -> !(auth.command() instanceof AuthCommand.ExpireTokens);
      case Command.OfClient<?> _, Command.Downgrade _ -> true;
    };
  }

  /**
   * Encodes a command and its caller.
   *
   * @throws IllegalArgumentException if the command is of a kind that is never forwarded
   */
  static dev.rowan.proto.rowanpb.Command encode(Command<?> command, Caller caller) {
    dev.rowan.proto.rowanpb.Command.Builder to = dev.rowan.proto.rowanpb.Command.newBuilder();
    if (!caller.equals(Caller.NOBODY)) {
      to.setCaller(encode(caller));
    }
    switch (command) {
      case Command.OfClient<?> c -> encode(c.request(), to);
      case Command.Downgrade c -> to.setDowngrade(encode(c));
      case Command.Auth<?> c -> encode(c.command(), to);
      case Command.ExpireLeases _,
          Command.Probe _,
          Command.BeginTerm _,
          Command.PutMeta _,
          Command.OfMirror<?> _ ->
          throw new IllegalArgumentException("each member executes " + command + " locally");
    }
    return to.build();
  }

  private static void encode(AuthCommand<?> command, dev.rowan.proto.rowanpb.Command.Builder to) {
    switch (command) {
      case AuthCommand.OfClient<?> c -> encode(c.request(), to);
      case AuthCommand.Login c ->
          to.setLogin(
              Login.newBuilder().setUser(c.user()).setHash(c.hash()).setLetters(c.tokenPrefix()));
      case AuthCommand.RenewToken c ->
          to.setRenewToken(RenewToken.newBuilder().setDigest(c.digest()));
      case AuthCommand.ExpireTokens _ ->
          throw new IllegalArgumentException(
              "token expiry is never forwarded; the leader expires tokens itself");
    }
  }

  /** Stores a request in the field for its type. Each request type has exactly one field. */
  private static void encode(Message request, dev.rowan.proto.rowanpb.Command.Builder to) {
    to.setField(FIELDS.get(request.getDescriptorForType()), request);
  }

  private static Downgrade encode(Command.Downgrade command) {
    Downgrade.Builder to = Downgrade.newBuilder().setAction(command.action());
    String target = command.target();
    if (target != null) {
      to.setTarget(target);
    }
    return to.build();
  }

  private static dev.rowan.proto.rowanpb.Caller encode(Caller caller) {
    dev.rowan.proto.rowanpb.Caller.Builder to = dev.rowan.proto.rowanpb.Caller.newBuilder();
    switch (caller) {
      case Caller.AuthenticatedUser named -> to.setUser(encode(named));
      case Caller.Unnamed unnamed -> to.setServer(unnamed == Caller.Unnamed.INTERNAL);
    }
    return to.build();
  }

  private static User.Builder encode(Caller.AuthenticatedUser named) {
    User.Builder to = User.newBuilder().setName(named.name()).setAuthRevision(named.authRevision());
    return switch (named.proof()) {
      case Caller.Proof.Token token -> to.setToken(token.digest());
      case Caller.Proof.Stateless.CERTIFICATE -> to.setCertificate(true);
      case Caller.Proof.Stateless.SIGNED -> to;
    };
  }

  private static Caller.Proof proof(User user) {
    return switch (user.getProofCase()) {
      case TOKEN -> new Caller.Proof.Token(user.getToken());
      case CERTIFICATE -> Caller.Proof.CERTIFICATE;
      case PROOF_NOT_SET -> Caller.Proof.SIGNED;
    };
  }

  /** Decodes the caller of a command. */
  static Caller caller(dev.rowan.proto.rowanpb.Command from) {
    dev.rowan.proto.rowanpb.Caller caller = from.getCaller();
    return switch (caller.getWhoCase()) {
      case USER ->
          new Caller.AuthenticatedUser(
              caller.getUser().getName(),
              caller.getUser().getAuthRevision(),
              proof(caller.getUser()));
      case SERVER -> caller.getServer() ? Caller.INTERNAL : Caller.NOBODY;
      case WHO_NOT_SET -> Caller.NOBODY;
    };
  }

  /**
   * Decodes a command.
   *
   * @throws IllegalStateException if the command is unknown to this version of Rowan
   */
  static Command<?> decode(dev.rowan.proto.rowanpb.Command from) {
    return switch (from.getCommandCase()) {
      case PUT -> new Command.Put(from.getPut());
      case DELETE_RANGE -> new Command.DeleteRange(from.getDeleteRange());
      case TXN -> new Command.Txn(from.getTxn());
      case COMPACT -> new Command.Compact(from.getCompact());
      case LEASE_GRANT -> new Command.LeaseGrant(from.getLeaseGrant());
      case LEASE_REVOKE -> new Command.LeaseRevoke(from.getLeaseRevoke());
      case LEASE_KEEP_ALIVE -> new Command.LeaseKeepAlive(from.getLeaseKeepAlive());
      case LEASE_TIME_TO_LIVE -> new Command.LeaseTimeToLive(from.getLeaseTimeToLive());
      case LEASE_LEASES -> new Command.LeaseLeases(from.getLeaseLeases());
      case ALARM -> new Command.Alarm(from.getAlarm());
      case DOWNGRADE ->
          new Command.Downgrade(
              from.getDowngrade().getAction(),
              from.getDowngrade().hasTarget() ? from.getDowngrade().getTarget() : null);
      case COMMAND_NOT_SET ->
          throw new IllegalStateException("received a command from a newer version of Rowan");
      default -> new Command.Auth<>(decodeAuth(from));
    };
  }

  private static AuthCommand<?> decodeAuth(dev.rowan.proto.rowanpb.Command from) {
    return switch (from.getCommandCase()) {
      case AUTH_ENABLE -> new AuthCommand.Enable(from.getAuthEnable());
      case AUTH_DISABLE -> new AuthCommand.Disable(from.getAuthDisable());
      case AUTH_STATUS -> new AuthCommand.Status(from.getAuthStatus());
      case USER_ADD -> new AuthCommand.UserAdd(from.getUserAdd());
      case USER_GET -> new AuthCommand.UserGet(from.getUserGet());
      case USER_LIST -> new AuthCommand.UserList(from.getUserList());
      case USER_DELETE -> new AuthCommand.UserDelete(from.getUserDelete());
      case CHANGE_PASSWORD -> new AuthCommand.ChangePassword(from.getChangePassword());
      case USER_GRANT_ROLE -> new AuthCommand.UserGrantRole(from.getUserGrantRole());
      case USER_REVOKE_ROLE -> new AuthCommand.UserRevokeRole(from.getUserRevokeRole());
      case ROLE_ADD -> new AuthCommand.RoleAdd(from.getRoleAdd());
      case ROLE_GET -> new AuthCommand.RoleGet(from.getRoleGet());
      case ROLE_LIST -> new AuthCommand.RoleList(from.getRoleList());
      case ROLE_DELETE -> new AuthCommand.RoleDelete(from.getRoleDelete());
      case ROLE_GRANT_PERMISSION ->
          new AuthCommand.RoleGrantPermission(from.getRoleGrantPermission());
      case ROLE_REVOKE_PERMISSION ->
          new AuthCommand.RoleRevokePermission(from.getRoleRevokePermission());
      case LOGIN ->
          new AuthCommand.Login(
              from.getLogin().getUser(), from.getLogin().getHash(), from.getLogin().getLetters());
      case RENEW_TOKEN -> new AuthCommand.RenewToken(from.getRenewToken().getDigest());
      default ->
          throw new IllegalArgumentException(from.getCommandCase() + " is not an auth command");
    };
  }
}
