package dev.rowan.base.etcd;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Checks the target version of a downgrade as etcd does (M-8). */
public final class DowngradeVersion {
  /** The cluster version, which is the etcd version whose API Rowan serves. */
  public static final String CLUSTER = "3.7";

  /** The only valid downgrade target, which is the previous minor version. */
  private static final String TARGET = "3.6";

  private static final Pattern MAJOR_MINOR = Pattern.compile("([0-9]{1,18})\\.([0-9]{1,18})");
  private static final Pattern FULL_VERSION =
      Pattern.compile(MAJOR_MINOR + "\\.[0-9]{1,18}(?:-[0-9A-Za-z.-]*)?(?:\\+[0-9A-Za-z.-]*)?");

  private DowngradeVersion() {}

  /**
   * Checks a target of the form X.Y or X.Y.Z.
   *
   * @return the target as etcd stores it, X.Y.0
   */
  public static String target(String version) {
    Matcher three = FULL_VERSION.matcher(version);
    Matcher found = three.matches() ? three : MAJOR_MINOR.matcher(version);
    if (!found.matches()) {
      throw EtcdError.DOWNGRADE_FORMAT.exception();
    }
    String target = Long.parseLong(found.group(1)) + "." + Long.parseLong(found.group(2));
    if (!target.equals(TARGET)) {
      throw EtcdError.DOWNGRADE_TARGET.exception();
    }
    return target + ".0";
  }
}
