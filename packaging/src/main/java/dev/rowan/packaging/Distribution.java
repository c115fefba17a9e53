package dev.rowan.packaging;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The directory that users unpack, which contains bin, lib, runtime and the documentation.
 *
 * @param directory the location where the build creates the directory
 */
record Distribution(Path directory) {
  /**
   * The kinds of class cache. A single server and a quorum member load different classes, so each
   * has its own cache.
   */
  private static final List<String> KINDS = List.of("alone", "quorum");

  private static final int TRAININGS_MAX = 3;

  /**
   * Adds the Java runtime, the SBOM, the man page and the class caches to the assembled directory.
   */
  void complete(Inputs inputs) throws IOException, InterruptedException {
    Path lib = directory.resolve("lib");
    runtime(lib);
    Files.writeString(directory.resolve("sbom.json"), Sbom.with(inputs.bom(), List.of(openJdk())));
    manual(inputs);
    // Set the timestamps before building the class caches, because a cache becomes invalid if a
    // jar's modification time changes.
    setTimes(inputs.time());
    for (String kind : KINDS) {
      train(kind);
    }
    setTimes(inputs.time());
  }

  private void runtime(Path lib) throws IOException {
    List<Path> jars;
    try (Stream<Path> files = Files.list(lib)) {
      jars = files.filter(file -> file.toString().endsWith(".jar")).sorted().toList();
    }
    RuntimeImage.build(RuntimeImage.modules(jars), directory.resolve("runtime"));
  }

  /** Returns the SBOM entry of the Java runtime, with the version from its release file. */
  private Sbom.Component openJdk() throws IOException {
    String version = RuntimeImage.property(directory.resolve("runtime"), "JAVA_VERSION");
    return new Sbom.Component(
        "platform",
        "openjdk",
        version,
        "GPL-2.0-only WITH Classpath-exception-2.0",
        "pkg:generic/openjdk@" + version);
  }

  private void manual(Inputs inputs) throws IOException, InterruptedException {
    String java = directory.resolve("runtime/bin/java").toString();
    String help =
        Command.run(
            directory,
            Map.of(),
            List.of(java, "-cp", jar(), "dev.rowan.cli.Main", "help", "flags"));
    String date = inputs.time().atZone(ZoneOffset.UTC).toLocalDate().toString();
    Path pages = Files.createDirectories(directory.resolve("share/man/man1"));
    Files.writeString(pages.resolve("rowan.1"), ManPage.of(help, inputs.version(), date));
  }

  /** Builds a cache of the classes that a server loads and links, to speed up later startups. */
  private void train(String kind) throws IOException, InterruptedException {
    Path cache = directory.resolve("lib").resolve(kind + ".aot");
    for (int attempt = 1; !Files.exists(cache); attempt++) {
      try {
        train(kind, cache);
      } catch (IOException e) {
        // Retry building the class cache, because another process may have taken the ports that the
        // temporary server needs.
        Files.deleteIfExists(cache);
        Files.deleteIfExists(cache.resolveSibling(kind + ".aot.config"));
        if (attempt == TRAININGS_MAX) {
          throw e;
        }
      }
    }
  }

  private void train(String kind, Path cache) throws IOException, InterruptedException {
    Path natives = directory.resolve("lib/native");
    Command.run(
        directory,
        Map.of("MALLOC_ARENA_MAX", "2"),
        List.of(
            directory.resolve("runtime/bin/java").toString(),
            "-XX:AOTCacheOutput=" + cache,
            "@" + directory.resolve("lib/jvm.options"),
            // Limit the heap size. Above 32 GB the JVM uses uncompressed pointers, and the
            // resulting class cache would be unusable with smaller heaps.
            "-Xmx1g",
            "-Dorg.sqlite.lib.path=" + natives,
            "-Djava.library.path=" + natives,
            "-cp",
            jar(),
            "dev.rowan.cli.warmup.Warmup",
            kind));
    if (!Files.exists(cache)) {
      throw new IOException("the JVM did not create " + cache);
    }
  }

  private String jar() {
    return directory.resolve("lib/rowan.jar").toString();
  }

  private void setTimes(Instant time) throws IOException {
    try (Stream<Path> paths = Files.walk(directory)) {
      for (Path path : paths.filter(path -> !Files.isSymbolicLink(path)).toList()) {
        Files.setLastModifiedTime(path, FileTime.from(time));
      }
    }
  }
}
