package dev.rowan.server.config;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Flags that existed in etcd 3.5 or 3.6 but were removed in 3.7. Manifests and unit files written
 * for those versions still contain them.
 */
final class FormerFlags {
  /**
   * The prefix of etcd's experimental flags. Most of these flags were renamed by dropping the
   * prefix.
   */
  private static final String EXPERIMENTAL = "experimental-";

  private static final String PROXY = "proxy";

  /** Boolean flags for features that are either always on in Rowan or don't exist. */
  private static final Pattern SWITCH =
      Pattern.compile(
          "enable-v2|(experimental-)?initial-corrupt-check|experimental-(compact-hash-check-enabled"
              + "|enable-lease-checkpoint(-persist)?|txn-mode-write-with-shared-buffer)");

  /**
   * Removed etcd flags that take a value. Most of them belong to features that Rowan doesn't have.
   */
  private static final Pattern VALUED =
      Pattern.compile(
          "(discovery-)?proxy|proxy-(failure-wait|refresh-interval|(dial|read|write)-timeout)"
              + "|experimental-(enable-v2v3|wait-cluster-ready-timeout)");

  private FormerFlags() {}

  /** Returns the current name of a flag, which is the given name if the flag wasn't renamed. */
  static String successor(String name) {
    String bare = name.startsWith(EXPERIMENTAL) ? name.substring(EXPERIMENTAL.length()) : name;
    return FlagNames.find(bare) == null ? name : bare;
  }

  /**
   * Returns the type of a removed flag that has no successor, or null if there was no such flag.
   */
  static @Nullable FlagType type(String name) {
    if (SWITCH.matcher(name).matches()) {
      return FlagType.BOOL;
    }
    return VALUED.matcher(name).matches() ? FlagType.ANY : null;
  }

  /**
   * Returns whether a flag that etcd has removed should be reported as ignored. The only exception
   * is --proxy=off, which matches Rowan's behavior because Rowan never acts as a proxy.
   *
   * @throws UsageException if the flag requests proxy mode, because Rowan would start an empty
   *     store instead of a proxy
   */
  static boolean hasNoEffect(String name, FlagValue value) throws UsageException {
    if (!name.equals(PROXY)) {
      return true;
    }
    if (!value.text().equals("off")) {
      throw value.error(" is not supported by this version of Rowan: remove it, or set it to off");
    }
    return false;
  }
}
