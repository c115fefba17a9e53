package dev.rowan.store.request;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.rowan.proto.etcdserverpb.AuthDisableRequest;
import dev.rowan.proto.etcdserverpb.AuthDisableResponse;
import dev.rowan.proto.etcdserverpb.AuthEnableRequest;
import dev.rowan.proto.etcdserverpb.AuthEnableResponse;
import dev.rowan.proto.etcdserverpb.AuthRoleAddRequest;
import dev.rowan.proto.etcdserverpb.AuthRoleAddResponse;
import dev.rowan.proto.etcdserverpb.AuthRoleDeleteRequest;
import dev.rowan.proto.etcdserverpb.AuthRoleDeleteResponse;
import dev.rowan.proto.etcdserverpb.AuthRoleGetRequest;
import dev.rowan.proto.etcdserverpb.AuthRoleGetResponse;
import dev.rowan.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.rowan.proto.etcdserverpb.AuthRoleGrantPermissionResponse;
import dev.rowan.proto.etcdserverpb.AuthRoleListRequest;
import dev.rowan.proto.etcdserverpb.AuthRoleListResponse;
import dev.rowan.proto.etcdserverpb.AuthRoleRevokePermissionRequest;
import dev.rowan.proto.etcdserverpb.AuthRoleRevokePermissionResponse;
import dev.rowan.proto.etcdserverpb.AuthStatusRequest;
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
import dev.rowan.proto.etcdserverpb.AuthUserListRequest;
import dev.rowan.proto.etcdserverpb.AuthUserListResponse;
import dev.rowan.proto.etcdserverpb.AuthUserRevokeRoleRequest;
import dev.rowan.proto.etcdserverpb.AuthUserRevokeRoleResponse;
import dev.rowan.proto.etcdserverpb.ResponseHeader;

/**
 * A command that reads or modifies the auth store. It is ordered together with all other commands.
 *
 * @param <R> the response type
 */
public sealed interface AuthCommand<R> {
  /** Returns the memory that the command uses while it is queued, in bytes. */
  default int sizeBytes() {
    return this instanceof OfClient<?> call ? call.request().getSerializedSize() : 0;
  }

  /**
   * A request to the Auth service. It may contain a password hash, but never a plaintext password.
   */
  sealed interface OfClient<R> extends AuthCommand<R> {
    Message request();
  }

  record Enable(AuthEnableRequest request) implements OfClient<AuthEnableResponse> {}

  record Disable(AuthDisableRequest request) implements OfClient<AuthDisableResponse> {}

  record Status(AuthStatusRequest request) implements OfClient<AuthStatusResponse> {}

  record UserAdd(AuthUserAddRequest request) implements OfClient<AuthUserAddResponse> {}

  record UserGet(AuthUserGetRequest request) implements OfClient<AuthUserGetResponse> {}

  record UserList(AuthUserListRequest request) implements OfClient<AuthUserListResponse> {}

  record UserDelete(AuthUserDeleteRequest request) implements OfClient<AuthUserDeleteResponse> {}

  record ChangePassword(AuthUserChangePasswordRequest request)
      implements OfClient<AuthUserChangePasswordResponse> {}

  record UserGrantRole(AuthUserGrantRoleRequest request)
      implements OfClient<AuthUserGrantRoleResponse> {}

  record UserRevokeRole(AuthUserRevokeRoleRequest request)
      implements OfClient<AuthUserRevokeRoleResponse> {}

  record RoleAdd(AuthRoleAddRequest request) implements OfClient<AuthRoleAddResponse> {}

  record RoleGet(AuthRoleGetRequest request) implements OfClient<AuthRoleGetResponse> {}

  record RoleList(AuthRoleListRequest request) implements OfClient<AuthRoleListResponse> {}

  record RoleDelete(AuthRoleDeleteRequest request) implements OfClient<AuthRoleDeleteResponse> {}

  record RoleGrantPermission(AuthRoleGrantPermissionRequest request)
      implements OfClient<AuthRoleGrantPermissionResponse> {}

  record RoleRevokePermission(AuthRoleRevokePermissionRequest request)
      implements OfClient<AuthRoleRevokePermissionResponse> {}

  /**
   * Logs in a user whose password has been verified.
   *
   * @param hash the hash against which the password was checked; the login has no effect if the
   *     user's hash has changed since
   * @param tokenPrefix the random prefix of the new simple token, or empty if simple tokens are not
   *     in use
   */
  record Login(String user, ByteString hash, String tokenPrefix) implements AuthCommand<LoggedIn> {}

  /**
   * The result of a login.
   *
   * @param passwordChanged true if the password has changed since it was verified, so that it must
   *     be verified again
   * @param token the simple token, or empty if simple tokens are not in use
   */
  record LoggedIn(
      ResponseHeader header, boolean passwordChanged, long authRevision, String token) {}

  /** Extends an active token's lifetime on all instances. */
  record RenewToken(ByteString digest) implements AuthCommand<Boolean> {}

  /** Removes expired tokens. The response is the number of tokens removed. */
  record ExpireTokens() implements AuthCommand<Integer> {}
}
