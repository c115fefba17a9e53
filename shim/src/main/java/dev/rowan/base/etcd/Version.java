package dev.rowan.base.etcd;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;

/** Rowan's own version, and the versions of the etcd release that it emulates. */
public final class Version {
  /**
   * The etcd version whose API and behaviour Rowan implements, as reported by Status and /version.
   */
  public static final String ETCD = "3.7.3";

  /** The etcd cluster version, as reported by /version. */
  public static final String ETCD_CLUSTER = "3.7.0";

  /** The etcd storage version, as reported by Status. */
  public static final String ETCD_STORAGE = "3.7.0";

  private static final String RESOURCE = "version.properties";

  private Version() {}

  /** Returns Rowan's version, as recorded by the build. */
  public static String rowan() {
    return build().getProperty("version", "unknown");
  }

  public static String text() {
    return "rowan Version: "
        + rowan()
        + "\netcd API version: "
        + ETCD
        // Installers such as Kubespray look for the version line that etcd prints.
        + "\netcd Version: "
        + ETCD
        + "\nJava: "
        + Runtime.version()
        + "\nOS/Arch: "
        + System.getProperty("os.name")
        + "/"
        + System.getProperty("os.arch")
        + "\n";
  }

  private static Properties build() {
    var build = new Properties();
    try (InputStream in = Version.class.getResourceAsStream(RESOURCE)) {
      if (in != null) {
        build.load(in);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return build;
  }
}
