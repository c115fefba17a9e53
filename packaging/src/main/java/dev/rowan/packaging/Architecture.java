package dev.rowan.packaging;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * An architecture that packages are built for. Go, Debian and container images identify it by
 * {@link #name}, whereas Java uses different names.
 */
enum Architecture {
  AMD64("amd64", "amd64|x86_64", "x86_64-linux-gnu", "lib64/ld-linux-x86-64.so.2"),
  ARM64("arm64", "aarch64|arm64", "aarch64-linux-gnu", "lib/ld-linux-aarch64.so.1");

  final String name;

  /** A regular expression that matches Java's names for the architecture. */
  private final String java;

  /** Debian's multiarch triplet, which is the name of the library directory under lib. */
  final String triplet;

  /** The path of glibc's dynamic loader, without the leading slash. */
  final String loader;

  Architecture(String name, String java, String triplet, String loader) {
    this.name = name;
    this.java = java;
    this.triplet = triplet;
    this.loader = loader;
  }

  /**
   * Returns the architecture of this process, or empty if packages can't be built on this platform.
   */
  static Optional<Architecture> current() {
    String architecture = System.getProperty("os.arch", "");
    return Stream.of(values())
        .filter(machine -> architecture.matches(machine.java))
        .filter(machine -> System.getProperty("os.name", "").equals("Linux"))
        .filter(machine -> Files.exists(Path.of("/", machine.loader)))
        .findFirst();
  }

  String loaderName() {
    return Path.of(loader).getFileName().toString();
  }
}
