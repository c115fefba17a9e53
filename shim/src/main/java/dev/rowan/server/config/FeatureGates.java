package dev.rowan.server.config;

import java.util.Set;

/**
 * Validates etcd's feature gates, such as {@code InitialCorruptCheck=true}. None of them affects
 * Rowan's behavior.
 */
final class FeatureGates {
  /**
   * Feature gates that are ignored, because Rowan either doesn't have the feature or always enables
   * it.
   */
  private static final Set<String> IGNORED_GATES =
      Set.of(
          "AllAlpha",
          "AllBeta",
          "CompactHashCheck",
          "FastLeaseKeepAlive",
          "InitialCorruptCheck",
          "LeaseCheckpoint",
          "LeaseCheckpointPersist",
          "PriorityRequest",
          "StopGRPCServiceOnDefrag",
          "TxnModeWriteWithSharedBuffer");

  /**
   * The feature gate that selects the source address for connections to other members. Rowan leaves
   * that choice to the operating system.
   */
  private static final String LOCAL_ADDRESS = "SetMemberLocalAddr";

  private FeatureGates() {}

  static void check(FlagValue gates) throws UsageException {
    for (String gate : gates.names()) {
      int equals = gate.indexOf('=');
      if (equals < 0) {
        throw gates.error(": missing bool value for " + gate + ", such as " + gate + "=true");
      }
      String name = gate.substring(0, equals).strip();
      String value = gate.substring(equals + 1).strip();
      boolean on = new FlagValue(FlagType.BOOL, value, gates.label() + ": " + name).bool();
      if (name.equals(LOCAL_ADDRESS)) {
        if (on) {
          throw gates.error(": " + name + " is not supported: remove it");
        }
      } else if (!IGNORED_GATES.contains(name)) {
        throw gates.error(": unrecognized feature gate: " + name);
      }
    }
  }
}
