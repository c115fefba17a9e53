package dev.rowan.store.auth;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.proto.authpb.Permission;
import dev.rowan.proto.authpb.Role;
import dev.rowan.proto.authpb.User;
import dev.rowan.store.request.Caller;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The auth state at one auth revision: all users and roles, whether auth is enabled, and each
 * user's permissions. Only the {@link AuthStore} modifies a state, and only before
 * publishing it. Any thread may read a published state.
 */
public final class AuthState {
  /** The name of both the user and the role that have all permissions. */
  static final String ROOT = "root";

  /** Orders names by their bytes, as etcd does. */
  static final Comparator<String> BY_BYTES =
      Comparator.comparing(
          ByteString::copyFromUtf8, ByteString.unsignedLexicographicalComparator());

  private final Map<String, User> users;
  private final Map<String, Role> roles;
  private boolean enabled;
  private long revision;

  /** The keys that each user may read and write, computed at the user's first request. */
  private final Map<String, Grants> grants = new ConcurrentHashMap<>();

  private record Grants(KeyIntervals reads, KeyIntervals writes) {}

  private AuthState(
      Map<String, User> users, Map<String, Role> roles, boolean enabled, long revision) {
    this.users = users;
    this.roles = roles;
    this.enabled = enabled;
    this.revision = revision;
  }

  /** Returns the state of a new store. */
  static AuthState initial() {
    return new AuthState(new HashMap<>(), new HashMap<>(), false, 1);
  }

  /** Returns a copy that can be modified. */
  AuthState copy() {
    return new AuthState(new HashMap<>(users), new HashMap<>(roles), enabled, revision);
  }

  public boolean enabled() {
    return enabled;
  }

  public long revision() {
    return revision;
  }

  public @Nullable User user(String name) {
    return users.get(name);
  }

  @Nullable Role role(String name) {
    return roles.get(name);
  }

  List<String> userNames() {
    return sorted(users.keySet());
  }

  List<String> roleNames() {
    return sorted(roles.keySet());
  }

  private static List<String> sorted(Set<String> names) {
    List<String> sorted = new ArrayList<>(names);
    sorted.sort(BY_BYTES);
    return sorted;
  }

  void setEnabled(boolean enabled) {
    this.enabled = enabled;
  }

  void setRevision(long revision) {
    this.revision = revision;
  }

  void put(User user) {
    users.put(user.getName().toStringUtf8(), user);
    grants.clear();
  }

  void removeUser(String name) {
    users.remove(name);
    grants.clear();
  }

  void put(Role role) {
    roles.put(role.getName().toStringUtf8(), role);
    grants.clear();
  }

  void removeRole(String name) {
    roles.remove(name);
    grants.clear();
  }

  /**
   * Rejects a caller whose signed token has an older auth revision. The user may have been deleted,
   * or the password changed, since the token was issued.
   */
  public void requireRevision(Caller caller) {
    if (enabled
        && caller instanceof Caller.AuthenticatedUser(_, long of, Caller.Proof proof)
        && proof.equals(Caller.Proof.SIGNED)
        && of < revision) {
      throw EtcdError.AUTH_OLD_REVISION.exception();
    }
  }

  /** Rejects a caller that isn't an existing user. */
  public void requireUser(Caller caller) {
    if (!enabled) {
      return;
    }
    switch (caller) {
      case Caller.Unnamed.INTERNAL -> {}
      case Caller.Unnamed.NOBODY -> throw EtcdError.USER_EMPTY.exception();
      case Caller.AuthenticatedUser(String name, _, _) -> {
        if (!users.containsKey(name)) {
          throw missingUserError(name).exception();
        }
      }
    }
  }

  private static EtcdError missingUserError(String name) {
    return name.isEmpty() ? EtcdError.USER_EMPTY : EtcdError.USER_NOT_FOUND;
  }

  /** Rejects a caller that doesn't have root privileges. */
  public void requireRoot(Caller caller) {
    EtcdError rejection = rootRejection(caller);
    if (rejection != null) {
      throw rejection.exception();
    }
  }

  /** Returns whether the caller has root privileges. */
  public boolean isRoot(Caller caller) {
    return rootRejection(caller) == null;
  }

  private @Nullable EtcdError rootRejection(Caller caller) {
    if (!enabled) {
      return null;
    }
    return switch (caller) {
      case Caller.Unnamed.INTERNAL -> null;
      case Caller.Unnamed.NOBODY -> EtcdError.USER_EMPTY;
      case Caller.AuthenticatedUser(String name, _, _) -> {
        User user = users.get(name);
        if (user == null) {
          yield missingUserError(name);
        }
        yield hasRoot(user) ? null : EtcdError.PERMISSION_DENIED;
      }
    };
  }

  static boolean hasRoot(User user) {
    return user.getRolesList().contains(ROOT);
  }

  /** Returns whether the caller has been granted the role. */
  boolean hasRole(Caller caller, String role) {
    User user =
        caller instanceof Caller.AuthenticatedUser(String name, _, _) ? users.get(name) : null;
    return user != null && user.getRolesList().contains(role);
  }

  /** Rejects the caller unless it has permission to read every key in the range. */
  public void requireRead(Caller caller, KeyRange range) {
    require(caller, range, false);
  }

  /** Returns whether the caller has permission to read every key in the range. */
  public boolean mayRead(Caller caller, KeyRange range) {
    try {
      requireRead(caller, range);
      return true;
    } catch (EtcdException rejection) {
      return false;
    }
  }

  /** Rejects the caller unless it has permission to write every key in the range. */
  public void requireWrite(Caller caller, KeyRange range) {
    require(caller, range, true);
  }

  private void require(Caller caller, KeyRange range, boolean write) {
    if (!enabled) {
      return;
    }
    switch (caller) {
      case Caller.Unnamed.INTERNAL -> {}
      case Caller.Unnamed.NOBODY -> throw EtcdError.USER_EMPTY.exception();
      case Caller.AuthenticatedUser(String name, long authRevision, _) -> {
        if (authRevision < revision) {
          throw EtcdError.AUTH_OLD_REVISION.exception();
        }
        User user = users.get(name);
        if (user == null || !(hasRoot(user) || granted(name, user, range, write))) {
          throw EtcdError.PERMISSION_DENIED.exception();
        }
      }
    }
  }

  private boolean granted(String name, User user, KeyRange range, boolean write) {
    Grants of = grants.computeIfAbsent(name, _ -> grants(user));
    return (write ? of.writes : of.reads).covers(range);
  }

  private Grants grants(User user) {
    List<KeyRange> reads = new ArrayList<>();
    List<KeyRange> writes = new ArrayList<>();
    for (String roleName : user.getRolesList()) {
      Role role = roles.get(roleName);
      List<Permission> permissions = role == null ? List.of() : role.getKeyPermissionList();
      for (Permission permission : permissions) {
        KeyRange range = KeyRange.of(permission.getKey(), permission.getRangeEnd());
        switch (permission.getPermType()) {
          case READ -> reads.add(range);
          case WRITE -> writes.add(range);
          case READWRITE -> {
            reads.add(range);
            writes.add(range);
          }
          case UNRECOGNIZED -> {}
        }
      }
    }
    return new Grants(KeyIntervals.union(reads), KeyIntervals.union(writes));
  }
}
