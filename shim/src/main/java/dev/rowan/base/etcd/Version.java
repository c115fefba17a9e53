package dev.rowan.base.etcd;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;

/** The version of Rowan, and those of the etcd that it imitates. */
public final class Version {
  /** The etcd whose API and behaviour Rowan has. Status and /version report it. */
  public static final String ETCD = "3.7.3";

  /** etcd's cluster version. /version reports it. */
  public static final String ETCD_CLUSTER = "3.7.0";

  /** etcd's storage version. Status reports it. */
  public static final String ETCD_STORAGE = "3.7.0";

  private static final String RESOURCE = "version.properties";

  private Version() {}

  /** Rowan's version, from the build. */
  public static String rowan() {
    return build().getProperty("version", "unknown");
  }

  public static String text() {
    return "rowan Version: "
        + rowan()
        + "\netcd API version: "
        + ETCD
        // Installers such as Kubespray look for etcd's own line.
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
