package dev.rowan.packaging;

import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.module.ModuleFinder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Builds a Java runtime with jlink, containing only the modules that Rowan needs. */
final class RuntimeImage {
  /**
   * The modules that jdeps doesn't find, because they are used through reflection, as services or
   * by name.
   */
  private static final Set<String> UNDETECTED_MODULES =
      Set.of(
          // These modules provide Kerberos, which a database may require.
          "jdk.security.auth",
          "jdk.security.jgss",
          // Some JDKs need this separate module for TLS with elliptic curves.
          "jdk.crypto.ec",
          // Netty and Protobuf need this module to access direct memory.
          "jdk.unsupported",
          // This module provides the Linux-specific socket options.
          "jdk.net",
          // Monitoring tools need these modules to attach as Java agents.
          "java.instrument",
          "jdk.management",
          "jdk.management.agent",
          // jOOQ needs these modules, but jdeps doesn't analyze jOOQ.
          "java.sql",
          "java.xml",
          // Flyway needs this module to read its scripts from the jar.
          "jdk.zipfs");

  /**
   * A module to omit. Only the PostgreSQL driver's geometric types need it, and Rowan doesn't use
   * those types.
   */
  private static final String UNUSED = "java.desktop";

  private RuntimeImage() {}

  /** Returns the JDK modules that the given jars need. */
  static Set<String> modules(List<Path> jars) {
    List<String> arguments =
        Stream.concat(
                Stream.of(
                    "--ignore-missing-deps",
                    "--multi-release",
                    Integer.toString(Runtime.version().feature()),
                    "--print-module-deps"),
                // jOOQ is skipped because jdeps fails on it: its module requires a jar that isn't a
                // module.
                jars.stream().map(Path::toString).filter(jar -> !jar.matches(".*/jooq-[^/]*")))
            .toList();
    // The last line lists the modules. Any earlier lines are warnings about packages that are split
    // across jars.
    String found = run("jdeps", arguments).lines().reduce("", (before, line) -> line);
    Set<String> modules =
        Arrays.stream(found.split(",", -1)).collect(Collectors.toCollection(TreeSet::new));
    modules.addAll(UNDETECTED_MODULES);
    modules.remove(UNUSED);
    modules.removeIf(module -> ModuleFinder.ofSystem().find(module).isEmpty());
    return modules;
  }

  /** Builds a runtime in a new directory. */
  static void build(Set<String> modules, Path directory) {
    run(
        "jlink",
        List.of(
            "--add-modules",
            String.join(",", modules),
            "--strip-java-debug-attributes",
            "--no-man-pages",
            "--no-header-files",
            "--output",
            directory.toString()));
  }

  /** Reads a property, such as JAVA_VERSION or MODULES, from a runtime's release file. */
  static String property(Path runtime, String name) throws IOException {
    Properties release = new Properties();
    try (InputStream in = Files.newInputStream(runtime.resolve("release"))) {
      release.load(in);
    }
    return release.getProperty(name, "").replace("\"", "");
  }

  private static String run(String tool, List<String> arguments) {
    var out = new StringWriter();
    var err = new StringWriter();
    int status =
        ToolProvider.findFirst(tool)
            .orElseThrow(() -> new IllegalStateException("the JDK has no " + tool))
            .run(new PrintWriter(out), new PrintWriter(err), arguments.toArray(String[]::new));
    if (status != 0) {
      throw new IllegalStateException(tool + " " + arguments + " failed\n" + out + err);
    }
    return out.toString();
  }
}
