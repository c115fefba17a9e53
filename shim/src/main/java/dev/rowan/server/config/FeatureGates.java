package dev.rowan.server.config;

import java.util.Set;

/** Checks etcd's feature gates, such as {@code InitialCorruptCheck=true}. None changes Rowan. */
final class FeatureGates {
  /** Gates for parts of etcd that Rowan does not have, or that it always does. */
  private static final Set<String> WITHOUT_MEANING =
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

  /** Chooses the address from which a member calls the others. Rowan leaves that to the system. */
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
          throw gates.error(": " + name + " is not supported: leave it out");
        }
      } else if (!WITHOUT_MEANING.contains(name)) {
        throw gates.error(": unrecognized feature gate: " + name);
      }
    }
  }
}
