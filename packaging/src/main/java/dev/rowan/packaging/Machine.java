package dev.rowan.packaging;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * An architecture that packages are built for. Go, Debian and images call it by {@link #name}. Java
 * has other names for it.
 */
enum Machine {
  AMD64("amd64", "amd64|x86_64", "x86_64-linux-gnu", "lib64/ld-linux-x86-64.so.2"),
  ARM64("arm64", "aarch64|arm64", "aarch64-linux-gnu", "lib/ld-linux-aarch64.so.1");

  final String name;

  /** Matches Java's names. */
  private final String java;

  /** The directory of Debian's libraries in lib. */
  final String triplet;

  /** Path of glibc's program loader, without the leading slash. */
  final String loader;

  Machine(String name, String java, String triplet, String loader) {
    this.name = name;
    this.java = java;
    this.triplet = triplet;
    this.loader = loader;
  }

  /** The architecture of this process; empty if it can't build packages. */
  static Optional<Machine> here() {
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
