package dev.rowan.packaging;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * An architecture that packages are built for. Go, Debian and images call it by {@link #name}.
 * Java, Linux and Netty have other names for it.
 */
enum Machine {
  AMD64(
      "amd64",
      "amd64|x86_64",
      "x86_64",
      "x86_64",
      "x86_64-linux-gnu",
      "lib64/ld-linux-x86-64.so.2"),
  ARM64(
      "arm64",
      "aarch64|arm64",
      "aarch64",
      "aarch_64",
      "aarch64-linux-gnu",
      "lib/ld-linux-aarch64.so.1");

  final String name;

  /** Matches Java's names. */
  private final String java;

  /** The name in Linux, and in the folders of SQLite's libraries. */
  final String linux;

  private final String netty;

  /** The folder of Debian's libraries in lib. */
  final String triplet;

  /** Path of glibc's program loader, without the leading slash. */
  final String loader;

  Machine(String name, String java, String linux, String netty, String triplet, String loader) {
    this.name = name;
    this.java = java;
    this.linux = linux;
    this.netty = netty;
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

  /** Whether a jar has only libraries for another architecture. */
  boolean isForAnother(String jar) {
    return jar.contains("-linux-") && !jar.contains("-linux-" + netty);
  }

  /** The native libraries among those that the build has unpacked. */
  List<Path> libraries(Path unpacked) {
    return List.of(
        unpacked.resolve("org/sqlite/native/Linux").resolve(linux).resolve("libsqlitejdbc.so"),
        unpacked
            .resolve("META-INF/native")
            .resolve("libnetty_transport_native_epoll_" + netty + ".so"));
  }
}
