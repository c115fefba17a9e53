package dev.rowan.packaging;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;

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

  private static final String MAN_PAGE = "share/man/man1/rowan.1";
  private static final String BASH_COMPLETION = "share/bash-completion/completions/rowan";
  private static final String ZSH_COMPLETION = "share/zsh/vendor-completions/_rowan";

  /**
   * Adds the Java runtime, the SBOM, the man page, shell completion and the class caches to the
   * assembled directory.
   */
  void complete(Inputs inputs) throws IOException, InterruptedException {
    Path lib = directory.resolve("lib");
    RuntimeImage.build(RuntimeImage.modules(jars(lib)), directory.resolve("runtime"));
    List<Sbom.Component> unlisted = new ArrayList<>(List.of(openJdk()));
    unlisted.addAll(ShadedLibraries.in(jars(lib), inputs.repository()));
    Files.writeString(sbom(), Sbom.with(inputs.bom(), unlisted));
    manual(inputs);
    write(BASH_COMPLETION, output("completion", "bash"));
    write(ZSH_COMPLETION, output("completion", "zsh"));
    // Set the timestamps before building the class caches, because a cache becomes invalid if a
    // jar's modification time changes.
    setTimes(inputs.time());
    for (String kind : KINDS) {
      train(kind);
    }
    setTimes(inputs.time());
  }

  Path sbom() {
    return directory.resolve("sbom.json");
  }

  /** Copies the files that the Debian package installs outside /opt/rowan, laid out like /usr. */
  void copySystemFiles(Path usr) throws IOException {
    Map<String, String> targets =
        Map.of(
            BASH_COMPLETION,
            BASH_COMPLETION,
            ZSH_COMPLETION,
            ZSH_COMPLETION,
            "systemd/rowan.service",
            "lib/systemd/system/rowan.service",
            "README.md",
            "share/doc/rowan/README.md",
            "LICENSE",
            "share/doc/rowan/copyright");
    for (Map.Entry<String, String> file : targets.entrySet()) {
      Files.copy(
          directory.resolve(file.getKey()),
          withParents(usr.resolve(file.getValue())),
          StandardCopyOption.REPLACE_EXISTING);
    }
    try (var page =
        new GZIPOutputStream(Files.newOutputStream(withParents(usr.resolve(MAN_PAGE + ".gz"))))) {
      Files.copy(directory.resolve(MAN_PAGE), page);
    }
  }

  private static Path withParents(Path file) throws IOException {
    Files.createDirectories(Objects.requireNonNull(file.getParent()));
    return file;
  }

  private static List<Path> jars(Path lib) throws IOException {
    try (Stream<Path> files = Files.list(lib)) {
      return files.filter(file -> file.toString().endsWith(".jar")).sorted().toList();
    }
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
    String date = inputs.time().atZone(ZoneOffset.UTC).toLocalDate().toString();
    write(MAN_PAGE, ManPage.of(output("help", "flags"), inputs.version(), date));
  }

  private String output(String command, String argument) throws IOException, InterruptedException {
    String java = directory.resolve("runtime/bin/java").toString();
    return Command.run(
        directory, Map.of(), List.of(java, "-cp", jar(), "dev.rowan.cli.Main", command, argument));
  }

  private void write(String file, String text) throws IOException {
    Files.writeString(withParents(directory.resolve(file)), text);
  }

  /**
   * Builds a cache of the classes that a server loads and links, to speed up later startups.
   * Building it runs a real server, which may time out on a busy machine. Rowan works without the
   * cache, so a failure is only a warning.
   */
  void train(String kind) throws IOException, InterruptedException {
    Path cache = directory.resolve("lib").resolve(kind + ".aot");
    for (int attempt = 1; attempt <= TRAININGS_MAX && !Files.exists(cache); attempt++) {
      try {
        train(kind, cache);
      } catch (IOException e) {
        Files.deleteIfExists(cache);
        Files.deleteIfExists(cache.resolveSibling(kind + ".aot.config"));
        Packaging.warn(
            "attempt %s of %s to train %s failed: %s"
                .formatted(attempt, TRAININGS_MAX, cache, e.getMessage()));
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
