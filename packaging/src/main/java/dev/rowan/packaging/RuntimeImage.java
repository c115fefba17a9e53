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

/** Makes a Java runtime with jlink, from the modules that Rowan needs. */
final class RuntimeImage {
  /**
   * Modules that are used by reflection, as services or by name, so that jdeps doesn't find them.
   */
  private static final Set<String> UNSEEN =
      Set.of(
          // Kerberos, if a database requires it.
          "jdk.security.auth",
          "jdk.security.jgss",
          // TLS with elliptic curves, on JDKs that have them in a separate module.
          "jdk.crypto.ec",
          // Netty and Protobuf use direct memory.
          "jdk.unsupported",
          // Linux's socket options.
          "jdk.net",
          // Monitoring programs attach as agents.
          "java.instrument",
          "jdk.management",
          "jdk.management.agent",
          // jOOQ, which jdeps doesn't read.
          "java.sql",
          "java.xml",
          // Flyway reads its scripts from the jar.
          "jdk.zipfs");

  /** Needed only by the geometric types of PostgreSQL's driver, which Rowan doesn't use. */
  private static final String UNUSED = "java.desktop";

  private RuntimeImage() {}

  /** Lists the modules that jars need. */
  static Set<String> modules(List<Path> jars) {
    List<String> arguments =
        Stream.concat(
                Stream.of(
                    "--ignore-missing-deps",
                    "--multi-release",
                    Integer.toString(Runtime.version().feature()),
                    "--print-module-deps"),
                // jdeps fails on jOOQ, whose module requires a jar that is no module.
                jars.stream().map(Path::toString).filter(jar -> !jar.matches(".*/jooq-[^/]*")))
            .toList();
    // The last line has the modules. Warnings about packages in several jars come before it.
    String found = run("jdeps", arguments).lines().reduce("", (before, line) -> line);
    Set<String> modules =
        Arrays.stream(found.split(",", -1)).collect(Collectors.toCollection(TreeSet::new));
    modules.addAll(UNSEEN);
    modules.remove(UNUSED);
    modules.removeIf(module -> ModuleFinder.ofSystem().find(module).isEmpty());
    return modules;
  }

  /** Makes a runtime in a new directory. */
  static void make(Set<String> modules, Path folder) {
    run(
        "jlink",
        List.of(
            "--add-modules",
            String.join(",", modules),
            "--strip-java-debug-attributes",
            "--no-man-pages",
            "--no-header-files",
            "--output",
            folder.toString()));
  }

  /** Reads a property of a runtime's release file, such as JAVA_VERSION or MODULES. */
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
