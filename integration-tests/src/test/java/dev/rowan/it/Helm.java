package dev.rowan.it;

import dev.rowan.harness.CondaPackages;
import java.nio.file.Path;

/** Helm, from conda-forge. */
public final class Helm {
  private static final String VERSION = "4.2.0";

  private Helm() {}

  /** The program. The first call on this machine installs it. */
  public static Path program() {
    return CondaPackages.bin("helm-" + VERSION, "--no-deps", "kubernetes-helm=" + VERSION)
        .resolve("helm");
  }
}
