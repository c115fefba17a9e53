package dev.rowan.it;

import dev.rowan.harness.CondaPackages;
import java.nio.file.Path;

/** Provides the Helm binary from conda-forge. */
public final class Helm {
  private static final String VERSION = "4.2.0";

  private Helm() {}

  /**
   * Returns the path of the Helm binary, installing it if this is the first use on this machine.
   */
  public static Path program() {
    return CondaPackages.bin("helm-" + VERSION, "--no-deps", "kubernetes-helm=" + VERSION)
        .resolve("helm");
  }
}
