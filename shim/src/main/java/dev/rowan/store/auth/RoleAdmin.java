package dev.rowan.store.auth;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.proto.authpb.Permission;
import dev.rowan.proto.authpb.Role;
import dev.rowan.proto.authpb.User;
import dev.rowan.proto.etcdserverpb.AuthRoleAddRequest;
import dev.rowan.proto.etcdserverpb.AuthRoleAddResponse;
import dev.rowan.proto.etcdserverpb.AuthRoleDeleteRequest;
import dev.rowan.proto.etcdserverpb.AuthRoleDeleteResponse;
import dev.rowan.proto.etcdserverpb.AuthRoleGetRequest;
import dev.rowan.proto.etcdserverpb.AuthRoleGetResponse;
import dev.rowan.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.rowan.proto.etcdserverpb.AuthRoleGrantPermissionResponse;
import dev.rowan.proto.etcdserverpb.AuthRoleListResponse;
import dev.rowan.proto.etcdserverpb.AuthRoleRevokePermissionRequest;
import dev.rowan.proto.etcdserverpb.AuthRoleRevokePermissionResponse;
import dev.rowan.proto.etcdserverpb.ResponseHeader;
import dev.rowan.store.request.Caller;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Applies the commands that manage roles and their permissions, on behalf of {@link AuthAdmin}
 * (A-5, A-6).
 */
final class RoleAdmin {
  /** The permission that RoleGet reports for the root role. */
  private static final Permission EVERYTHING =
      Permission.newBuilder()
          .setPermType(Permission.Type.READWRITE)
          .setRangeEnd(ByteString.copyFrom(new byte[] {0}))
          .build();

  private static final Comparator<Permission> BY_KEY =
      Comparator.comparing(Permission::getKey, ByteString.unsignedLexicographicalComparator());

  private final AuthStore store;
  private final AuthRows.Sink rows;

  RoleAdmin(AuthStore store, AuthRows.Sink rows) {
    this.store = store;
    this.rows = rows;
  }

  private Role requireRole(String name) {
    Role role = store.working().role(name);
    if (role == null) {
      throw EtcdError.ROLE_NOT_FOUND.exception();
    }
    return role;
  }

  AuthRoleAddResponse add(AuthRoleAddRequest request, ResponseHeader header) {
    if (request.getName().isEmpty()) {
      throw EtcdError.ROLE_EMPTY.exception();
    }
    if (store.working().role(request.getName()) != null) {
      throw EtcdError.ROLE_EXISTS.exception();
    }
    store.put(Role.newBuilder().setName(AuthAdmin.encodeName(request.getName())).build(), rows);
    store.advanceRevision(rows);
    return AuthRoleAddResponse.newBuilder().setHeader(header).build();
  }

  /** Returns a role's permissions. Users may query their own roles. */
  AuthRoleGetResponse get(AuthRoleGetRequest request, Caller caller, ResponseHeader header) {
    if (!store.working().hasRole(caller, request.getRole())) {
      store.working().requireRoot(caller);
    }
    Role role = requireRole(request.getRole());
    AuthRoleGetResponse.Builder response = AuthRoleGetResponse.newBuilder().setHeader(header);
    return request.getRole().equals(AuthState.ROOT)
        ? response.addPerm(EVERYTHING).build()
        : response.addAllPerm(role.getKeyPermissionList()).build();
  }

  AuthRoleListResponse list(ResponseHeader header) {
    return AuthRoleListResponse.newBuilder()
        .setHeader(header)
        .addAllRoles(store.working().roleNames())
        .build();
  }

  /** Deletes a role and revokes it from all users. */
  AuthRoleDeleteResponse delete(AuthRoleDeleteRequest request, ResponseHeader header) {
    if (store.working().enabled() && request.getRole().equals(AuthState.ROOT)) {
      throw EtcdError.INVALID_AUTH_MANAGEMENT.exception();
    }
    var _ = requireRole(request.getRole());
    store.removeRole(request.getRole(), rows);
    for (String name : store.working().userNames()) {
      User user = store.working().user(name);
      if (user != null && user.getRolesList().contains(request.getRole())) {
        store.put(without(user, request.getRole()), rows);
      }
    }
    store.advanceRevision(rows);
    return AuthRoleDeleteResponse.newBuilder().setHeader(header).build();
  }

  static User without(User user, String role) {
    List<String> roles = new ArrayList<>(user.getRolesList());
    roles.removeIf(role::equals);
    return user.toBuilder().clearRoles().addAllRoles(roles).build();
  }

  AuthRoleGrantPermissionResponse grant(
      AuthRoleGrantPermissionRequest request, ResponseHeader header) {
    if (!request.hasPerm()) {
      throw EtcdError.PERMISSION_NOT_GIVEN.exception();
    }
    Permission wanted = request.getPerm();
    if (wanted.getKey().isEmpty() || KeyRange.of(wanted.getKey(), wanted.getRangeEnd()).empty()) {
      throw EtcdError.INVALID_AUTH_MANAGEMENT.exception();
    }
    Role role = requireRole(request.getName());
    List<Permission> permissions = new ArrayList<>(role.getKeyPermissionList());
    boolean replaced = false;
    for (int i = 0; i < permissions.size(); i++) {
      if (sameRange(permissions.get(i), wanted.getKey(), wanted.getRangeEnd())) {
        permissions.set(i, wanted);
        replaced = true;
      }
    }
    if (!replaced) {
      permissions.add(wanted);
      permissions.sort(BY_KEY);
    }
    store.put(role.toBuilder().clearKeyPermission().addAllKeyPermission(permissions).build(), rows);
    store.advanceRevision(rows);
    return AuthRoleGrantPermissionResponse.newBuilder().setHeader(header).build();
  }

  AuthRoleRevokePermissionResponse revoke(
      AuthRoleRevokePermissionRequest request, ResponseHeader header) {
    Role role = requireRole(request.getRole());
    List<Permission> permissions = new ArrayList<>(role.getKeyPermissionList());
    if (!permissions.removeIf(held -> sameRange(held, request.getKey(), request.getRangeEnd()))) {
      throw EtcdError.PERMISSION_NOT_GRANTED.exception();
    }
    store.put(role.toBuilder().clearKeyPermission().addAllKeyPermission(permissions).build(), rows);
    store.advanceRevision(rows);
    return AuthRoleRevokePermissionResponse.newBuilder().setHeader(header).build();
  }

  private static boolean sameRange(Permission held, ByteString key, ByteString rangeEnd) {
    return held.getKey().equals(key) && held.getRangeEnd().equals(rangeEnd);
  }
}
