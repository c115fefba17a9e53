package dev.rowan.api.access;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The authorization that a gRPC method requires, apart from permissions on keys. Methods
 * that are missing from this table require the root role.
 */
enum CallRule {
  /** Open to all callers, unless the service restricts access based on the request. */
  CHECKED_LATER,
  /** Requires an authenticated user. */
  USER,
  /**
   * Requires the root role. A check against stale auth state is harmless, because the service
   * either repeats the check or does nothing.
   */
  ROOT,
  /**
   * Requires the root role, and no later step repeats the check. The method is served even if the
   * quorum has lost its majority.
   */
  ROOT_CHECKED_ONCE,
  /** Any user may list alarms, but changing them requires the root role. */
  ALARM;

  private static final Map<String, CallRule> BY_METHOD = new HashMap<>();

  static {
    register(
        CHECKED_LATER,
        "etcdserverpb.KV/",
        List.of("Range", "RangeStream", "Put", "DeleteRange", "Txn"));
    register(ROOT, "etcdserverpb.KV/", List.of("Compact"));
    register(CHECKED_LATER, "etcdserverpb.Watch/", List.of("Watch"));
    register(USER, "etcdserverpb.Lease/", List.of("LeaseGrant", "LeaseRevoke", "LeaseTimeToLive"));
    register(CHECKED_LATER, "etcdserverpb.Lease/", List.of("LeaseKeepAlive", "LeaseLeases"));
    register(USER, "etcdserverpb.Cluster/", List.of("MemberList"));
    register(
        ROOT,
        "etcdserverpb.Cluster/",
        List.of("MemberAdd", "MemberRemove", "MemberUpdate", "MemberPromote"));
    register(USER, "etcdserverpb.Maintenance/", List.of("Status"));
    register(ALARM, "etcdserverpb.Maintenance/", List.of("Alarm"));
    register(ROOT, "etcdserverpb.Maintenance/", List.of("MoveLeader", "Downgrade"));
    register(
        ROOT_CHECKED_ONCE,
        "etcdserverpb.Maintenance/",
        List.of("Defragment", "Hash", "HashKV", "Snapshot"));
    register(
        CHECKED_LATER,
        "etcdserverpb.Auth/",
        List.of("AuthStatus", "Authenticate", "UserGet", "RoleGet"));
    register(
        ROOT,
        "etcdserverpb.Auth/",
        List.of(
            "AuthEnable",
            "AuthDisable",
            "UserAdd",
            "UserList",
            "UserDelete",
            "UserChangePassword",
            "UserGrantRole",
            "UserRevokeRole",
            "RoleAdd",
            "RoleList",
            "RoleDelete",
            "RoleGrantPermission",
            "RoleRevokePermission"));
    register(
        CHECKED_LATER, "rowanpb.History/", List.of("Range", "Changes", "Manifests", "Resources"));
    register(USER, "rowanpb.History/", List.of("Activity"));
    register(USER, "rowanpb.Diagnostics/", List.of("Status"));
    register(ROOT_CHECKED_ONCE, "rowanpb.Takeover/", List.of("Switch"));
    // The Lock and Election services are checked later, when they call KV, Lease and Watch with
    // their caller's credentials.
    register(CHECKED_LATER, "v3lockpb.Lock/", List.of("Lock", "Unlock"));
    register(
        CHECKED_LATER,
        "v3electionpb.Election/",
        List.of("Campaign", "Proclaim", "Leader", "Observe", "Resign"));
  }

  private static void register(CallRule rule, String service, List<String> methods) {
    methods.forEach(method -> BY_METHOD.put(service + method, rule));
  }

  /**
   * Returns the rule for a method.
   *
   * @param method the full method name, such as {@code etcdserverpb.KV/Range}
   */
  static CallRule of(String method) {
    return BY_METHOD.getOrDefault(method, ROOT);
  }

  /**
   * Returns whether the caller is checked only once, in which case the check must use the latest
   * auth state.
   */
  boolean checkedOnce() {
    return this == ROOT_CHECKED_ONCE || this == ALARM;
  }

  /** Returns the names of all methods in the table. */
  static Iterable<String> methods() {
    return BY_METHOD.keySet();
  }
}
