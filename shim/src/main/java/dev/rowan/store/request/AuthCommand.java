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
 * A command on the auth store. It has its place in the order of all commands.
 *
 * @param <R> the response
 */
public sealed interface AuthCommand<R> {
  /** The memory that the command takes while it waits, in bytes. */
  default int sizeBytes() {
    return this instanceof OfClient<?> call ? call.request().getSerializedSize() : 0;
  }

  /** A request to the Auth service. It may hold the hash of a password, but never the password. */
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
   * Logs in a user whose password was right.
   *
   * @param hash with which the password was checked. The login does nothing if the user has another
   *     one by now
   * @param letters of the new simple token; empty if tokens aren't simple
   */
  record Login(String user, ByteString hash, String letters) implements AuthCommand<LoggedIn> {}

  /**
   * The outcome of a login.
   *
   * @param again whether the password has changed since: check it again
   * @param token the simple token, empty if tokens aren't simple
   */
  record LoggedIn(ResponseHeader header, boolean again, long authRevision, String token) {}

  /** Extends a token on all instances, because it is in use. */
  record RenewToken(ByteString digest) implements AuthCommand<Boolean> {}

  /** Removes expired tokens. The response is their number. */
  record EndTokens() implements AuthCommand<Integer> {}
}
