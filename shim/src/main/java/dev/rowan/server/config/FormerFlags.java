package dev.rowan.server.config;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Flags that etcd 3.5 or 3.6 had, and that 3.7 dropped. The manifests and unit files of their time
 * still have them.
 */
final class FormerFlags {
  /** Most flags with this prefix are now called the same without it. */
  private static final String EXPERIMENTAL = "experimental-";

  private static final String PROXY = "proxy";

  /** Switches for features that Rowan always has, or never. */
  private static final Pattern SWITCH =
      Pattern.compile(
          "enable-v2|(experimental-)?initial-corrupt-check|experimental-(compact-hash-check-enabled"
              + "|enable-lease-checkpoint(-persist)?|txn-mode-write-with-shared-buffer)");

  /** Flags with a value, most of them for features that Rowan lacks. */
  private static final Pattern VALUED =
      Pattern.compile(
          "(discovery-)?proxy|proxy-(failure-wait|refresh-interval|(dial|read|write)-timeout)"
              + "|experimental-(enable-v2v3|wait-cluster-ready-timeout)");

  private FormerFlags() {}

  /** The name that a flag has now; the same name if it has no other. */
  static String successor(String name) {
    String bare = name.startsWith(EXPERIMENTAL) ? name.substring(EXPERIMENTAL.length()) : name;
    return FlagNames.find(bare) == null ? name : bare;
  }

  /** The type of a flag without a successor; null if there was no such flag. */
  static @Nullable FlagType type(String name) {
    if (SWITCH.matcher(name).matches()) {
      return FlagType.BOOL;
    }
    return VALUED.matcher(name).matches() ? FlagType.ANY : null;
  }

  /**
   * Whether a flag without a successor asks for something that Rowan doesn't do.
   *
   * @throws UsageException for a proxy, in whose place an empty store would begin
   */
  static boolean hasNoEffect(String name, FlagValue value) throws UsageException {
    if (!name.equals(PROXY)) {
      return true;
    }
    if (!value.text().equals("off")) {
      throw value.error(
          " is not supported by this version of Rowan: leave it out, or set it to off");
    }
    return false;
  }
}
