package dev.rowan.store.auth;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.proto.authpb.User;
import dev.rowan.proto.authpb.UserAddOptions;
import dev.rowan.proto.etcdserverpb.AuthDisableResponse;
import dev.rowan.proto.etcdserverpb.AuthEnableResponse;
import dev.rowan.proto.etcdserverpb.AuthStatusResponse;
import dev.rowan.proto.etcdserverpb.AuthUserAddRequest;
import dev.rowan.proto.etcdserverpb.AuthUserAddResponse;
import dev.rowan.proto.etcdserverpb.AuthUserChangePasswordRequest;
import dev.rowan.proto.etcdserverpb.AuthUserChangePasswordResponse;
import dev.rowan.proto.etcdserverpb.AuthUserDeleteRequest;
import dev.rowan.proto.etcdserverpb.AuthUserDeleteResponse;
import dev.rowan.proto.etcdserverpb.AuthUserGetRequest;
import dev.rowan.proto.etcdserverpb.AuthUserGetResponse;
import dev.rowan.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.rowan.proto.etcdserverpb.AuthUserGrantRoleResponse;
import dev.rowan.proto.etcdserverpb.AuthUserListResponse;
import dev.rowan.proto.etcdserverpb.AuthUserRevokeRoleRequest;
import dev.rowan.proto.etcdserverpb.AuthUserRevokeRoleResponse;
import dev.rowan.proto.etcdserverpb.ResponseHeader;
import dev.rowan.store.request.AuthCommand;
import dev.rowan.store.request.Caller;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/**
 * Applies commands to the auth store, as part of a pending batch. A command is fully validated
 * before it changes anything. Only the sequencer's thread may use this class.
 */
public final class AuthAdmin {
  /**
   * The maximum length of a user or role name in bytes. An index entry is limited to 2,704 bytes in
   * PostgreSQL and 3,072 bytes in MySQL.
   */
  static final int NAME_BYTES_MAX = 2_500;

  private final AuthStore store;
  private final AuthRows.Sink rows;
  private final long position;

  /**
   * Creates an instance for one batch.
   *
   * @param rows receives the meta rows to write
   * @param position the position that the log will have once the batch is appended
   */
  public AuthAdmin(AuthStore store, AuthRows.Sink rows, long position) {
    this.store = store;
    this.rows = rows;
    this.position = position;
  }

  /**
   * Applies a command and returns its response. A rejected command throws an exception and changes
   * nothing.
   */
  public Object apply(AuthCommand<?> command, Caller caller, ResponseHeader header) {
    return switch (command) {
      case AuthCommand.Status _ -> status(header);
      case AuthCommand.UserGet get -> userGet(get.request(), caller, header);
      case AuthCommand.RoleGet get -> roles().get(get.request(), caller, header);
      case AuthCommand.OfClient<?> change -> {
        store.working().requireRoot(caller);
        yield administer(change, header);
      }
      case AuthCommand.Login login -> login(login, header);
      case AuthCommand.RenewToken renew -> renew(renew.digest());
      case AuthCommand.ExpireTokens _ -> removeExpiredTokens();
    };
  }

  private Object administer(AuthCommand.OfClient<?> command, ResponseHeader header) {
    return switch (command) {
      case AuthCommand.Status _, AuthCommand.UserGet _, AuthCommand.RoleGet _ ->
          throw new IllegalArgumentException("the command does not require the root role");
      case AuthCommand.Enable _ -> enable(header);
      case AuthCommand.Disable _ -> disable(header);
      case AuthCommand.UserAdd add -> userAdd(add.request(), header);
      case AuthCommand.UserList _ -> userList(header);
      case AuthCommand.UserDelete delete -> userDelete(delete.request(), header);
      case AuthCommand.ChangePassword change -> changePassword(change.request(), header);
      case AuthCommand.UserGrantRole grant -> grantRole(grant.request(), header);
      case AuthCommand.UserRevokeRole revoke -> revokeRole(revoke.request(), header);
      case AuthCommand.RoleAdd add -> roles().add(add.request(), header);
      case AuthCommand.RoleList _ -> roles().list(header);
      case AuthCommand.RoleDelete delete -> roles().delete(delete.request(), header);
      case AuthCommand.RoleGrantPermission grant -> roles().grant(grant.request(), header);
      case AuthCommand.RoleRevokePermission revoke -> roles().revoke(revoke.request(), header);
    };
  }

  private RoleAdmin roles() {
    return new RoleAdmin(store, rows);
  }

  /** Enables auth, which requires a root user that has the root role. */
  private AuthEnableResponse enable(ResponseHeader header) {
    if (!store.working().enabled()) {
      User root = store.working().user(AuthState.ROOT);
      if (root == null) {
        throw EtcdError.ROOT_USER_MISSING.exception();
      }
      if (!AuthState.hasRoot(root)) {
        throw EtcdError.ROOT_ROLE_MISSING.exception();
      }
      store.setEnabled(true, rows);
    }
    return AuthEnableResponse.newBuilder().setHeader(header).build();
  }

  /** Disables auth and invalidates all simple tokens. */
  private AuthDisableResponse disable(ResponseHeader header) {
    if (store.working().enabled()) {
      store.setEnabled(false, rows);
      store.advanceRevision(rows);
      store.removeTokens(store.tokens().all(), rows);
    }
    return AuthDisableResponse.newBuilder().setHeader(header).build();
  }

  private AuthStatusResponse status(ResponseHeader header) {
    return AuthStatusResponse.newBuilder()
        .setHeader(header)
        .setEnabled(store.working().enabled())
        .setAuthRevision(store.working().revision())
        .build();
  }

  /** Adds a user. */
  private AuthUserAddResponse userAdd(AuthUserAddRequest request, ResponseHeader header) {
    if (request.getName().isEmpty()) {
      throw EtcdError.USER_EMPTY.exception();
    }
    if (store.working().user(request.getName()) != null) {
      throw EtcdError.USER_EXISTS.exception();
    }
    ByteString name = encodeName(request.getName());
    UserAddOptions options = request.getOptions();
    User.Builder user = User.newBuilder().setName(name).setOptions(options);
    if (!options.getNoPassword()) {
      user.setPassword(decoded(request.getHashedPassword()));
    }
    store.put(user.build(), rows);
    store.advanceRevision(rows);
    return AuthUserAddResponse.newBuilder().setHeader(header).build();
  }

  /**
   * Encodes the name of a new user or role, and rejects a name that is too long for a database to
   * store.
   */
  static ByteString encodeName(String name) {
    ByteString bytes = ByteString.copyFromUtf8(name);
    if (bytes.size() > NAME_BYTES_MAX) {
      throw EtcdError.NAME_TOO_LONG.exception();
    }
    return bytes;
  }

  private static ByteString decoded(String hashedPassword) {
    try {
      return ByteString.copyFrom(Base64.getDecoder().decode(hashedPassword));
    } catch (IllegalArgumentException e) {
      throw EtcdError.NO_PASSWORD_USER.exception();
    }
  }

  /**
   * Returns a user's roles. Users may query themselves; querying another user requires the root
   * role.
   */
  private AuthUserGetResponse userGet(
      AuthUserGetRequest request, Caller caller, ResponseHeader header) {
    String name = caller instanceof Caller.AuthenticatedUser named ? named.name() : "";
    if (!request.getName().equals(name)) {
      store.working().requireRoot(caller);
    }
    return AuthUserGetResponse.newBuilder()
        .setHeader(header)
        .addAllRoles(requireUser(request.getName()).getRolesList())
        .build();
  }

  private User requireUser(String name) {
    User user = store.working().user(name);
    if (user == null) {
      throw EtcdError.USER_NOT_FOUND.exception();
    }
    return user;
  }

  private AuthUserListResponse userList(ResponseHeader header) {
    return AuthUserListResponse.newBuilder()
        .setHeader(header)
        .addAllUsers(store.working().userNames())
        .build();
  }

  /**
   * Deletes a user and the user's tokens. The root user cannot be deleted while auth is enabled
   * (A-3, A-7).
   */
  private AuthUserDeleteResponse userDelete(AuthUserDeleteRequest request, ResponseHeader header) {
    if (store.working().enabled() && request.getName().equals(AuthState.ROOT)) {
      throw EtcdError.INVALID_AUTH_MANAGEMENT.exception();
    }
    var _ = requireUser(request.getName());
    store.removeUser(request.getName(), rows);
    store.advanceRevision(rows);
    store.removeTokens(store.tokens().ofUser(request.getName()), rows);
    return AuthUserDeleteResponse.newBuilder().setHeader(header).build();
  }

  /** Changes a user's password and invalidates the user's simple tokens. */
  private AuthUserChangePasswordResponse changePassword(
      AuthUserChangePasswordRequest request, ResponseHeader header) {
    User user = requireUser(request.getName());
    User.Builder changed = user.toBuilder().clearPassword();
    if (!user.getOptions().getNoPassword()) {
      changed.setPassword(decoded(request.getHashedPassword()));
    }
    store.put(changed.build(), rows);
    store.advanceRevision(rows);
    store.removeTokens(store.tokens().ofUser(request.getName()), rows);
    return AuthUserChangePasswordResponse.newBuilder().setHeader(header).build();
  }

  /** Grants a role to a user. The root role may be granted before it exists. */
  private AuthUserGrantRoleResponse grantRole(
      AuthUserGrantRoleRequest request, ResponseHeader header) {
    User user = requireUser(request.getUser());
    String role = request.getRole();
    if (!role.equals(AuthState.ROOT) && store.working().role(role) == null) {
      throw EtcdError.ROLE_NOT_FOUND.exception();
    }
    if (!user.getRolesList().contains(role)) {
      List<String> granted = new ArrayList<>(user.getRolesList());
      granted.add(role);
      granted.sort(AuthState.BY_BYTES);
      store.put(user.toBuilder().clearRoles().addAllRoles(granted).build(), rows);
      store.advanceRevision(rows);
    }
    return AuthUserGrantRoleResponse.newBuilder().setHeader(header).build();
  }

  /**
   * Revokes a role from a user. The root user cannot lose the root role while auth is enabled (A-4,
   *
   */
  private AuthUserRevokeRoleResponse revokeRole(
      AuthUserRevokeRoleRequest request, ResponseHeader header) {
    boolean root =
        request.getName().equals(AuthState.ROOT) && request.getRole().equals(AuthState.ROOT);
    if (store.working().enabled() && root) {
      throw EtcdError.INVALID_AUTH_MANAGEMENT.exception();
    }
    User user = requireUser(request.getName());
    if (!user.getRolesList().contains(request.getRole())) {
      throw EtcdError.ROLE_NOT_GRANTED.exception();
    }
    store.put(RoleAdmin.without(user, request.getRole()), rows);
    store.advanceRevision(rows);
    return AuthUserRevokeRoleResponse.newBuilder().setHeader(header).build();
  }

  /**
   * Completes a login whose password has already been verified: checks that the password hasn't
   * changed since, and issues a token.
   */
  private AuthCommand.LoggedIn login(AuthCommand.Login login, ResponseHeader header) {
    AuthState state = store.working();
    if (!state.enabled()) {
      throw EtcdError.AUTH_NOT_ENABLED.exception();
    }
    User user = state.user(login.user());
    if (user == null || user.getOptions().getNoPassword()) {
      throw EtcdError.AUTH_FAILED.exception();
    }
    if (!user.getPassword().equals(login.hash())) {
      return new AuthCommand.LoggedIn(header, true, state.revision(), "");
    }
    if (login.tokenPrefix().isEmpty()) {
      return new AuthCommand.LoggedIn(header, false, state.revision(), "");
    }
    if (store.tokens().size() >= SimpleTokens.TOKENS_MAX) {
      throw EtcdError.TOO_MANY_REQUESTS.exception();
    }
    String token = login.tokenPrefix() + "." + position;
    store.addToken(SimpleTokens.digest(token), login.user(), rows);
    return new AuthCommand.LoggedIn(header, false, state.revision(), token);
  }

  private Boolean renew(ByteString digest) {
    String user = store.tokens().userOf(digest);
    if (user != null) {
      store.writeToken(digest, user, rows);
    }
    return user != null;
  }

  private Integer removeExpiredTokens() {
    List<ByteString> expired = store.tokens().expired();
    store.removeTokens(expired, rows);
    return expired.size();
  }
}
