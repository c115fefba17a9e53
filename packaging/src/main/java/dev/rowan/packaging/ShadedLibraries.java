package dev.rowan.packaging;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Finds the libraries that are bundled inside other jars, such as Netty and BoringSSL inside Ratis.
 * Maven's dependency tree doesn't show them.
 */
final class ShadedLibraries {
  private static final String RATIS = "ratis-thirdparty-misc";

  private static final String APACHE = "Apache-2.0";

  /**
   * The licence of each Maven group ID. They are listed here because the jars don't record them.
   */
  private static final Map<String, String> LICENSES =
      Map.of(
          "com.github.stephenc.jcip",
          APACHE,
          "com.google.android",
          APACHE,
          "com.google.code.gson",
          APACHE,
          "com.google.guava",
          APACHE,
          "com.google.protobuf",
          "BSD-3-Clause",
          "io.dropwizard.metrics",
          APACHE,
          "io.grpc",
          APACHE,
          "io.netty",
          APACHE,
          "org.jctools",
          APACHE);

  private ShadedLibraries() {}

  /**
   * @param repository the local Maven repository
   */
  static List<Sbom.Component> in(List<Path> jars, Path repository) throws IOException {
    Set<Sbom.Component> found = new LinkedHashSet<>();
    for (Path jar : jars) {
      for (Properties artifact : artifacts(jar)) {
        String name = artifact.getProperty("artifactId", "");
        String version = artifact.getProperty("version", "");
        if (name.equals(RATIS)) {
          found.addAll(withoutMetadata(repository, version));
        } else if (!artifact.getProperty("groupId", "").equals("dev.rowan")
            && !String.valueOf(jar.getFileName()).startsWith(name + "-" + version)) {
          found.add(component(artifact.getProperty("groupId", ""), name, version));
        }
      }
    }
    return List.copyOf(found);
  }

  /**
   * Reads the coordinates that Maven records in a jar, for the jar itself and for each bundled one.
   */
  private static List<Properties> artifacts(Path jar) throws IOException {
    List<Properties> artifacts = new ArrayList<>();
    try (ZipFile zip = new ZipFile(jar.toFile())) {
      for (ZipEntry entry : Collections.list(zip.entries())) {
        if (entry.getName().matches("META-INF/maven/.*/pom\\.properties")) {
          try (InputStream in = zip.getInputStream(entry)) {
            artifacts.add(new Properties());
            artifacts.getLast().load(in);
          }
        }
      }
    }
    return artifacts;
  }

  /**
   * Returns Ratis' copies of gRPC and Protobuf, which aren't built with Maven. Their versions are
   * in the parent POM.
   */
  private static List<Sbom.Component> withoutMetadata(Path repository, String version)
      throws IOException {
    String pom =
        Files.readString(
            repository.resolve(
                "org/apache/ratis/ratis-thirdparty/%s/ratis-thirdparty-%s.pom"
                    .formatted(version, version)));
    String grpc = property(pom, "shaded.grpc.version");
    String protobuf = property(pom, "shaded.protobuf.version");
    return Stream.concat(
            Stream.of("api", "core", "netty", "protobuf", "stub", "util")
                .map(part -> component("io.grpc", "grpc-" + part, grpc)),
            Stream.of("protobuf-java", "protobuf-java-util")
                .map(name -> component("com.google.protobuf", name, protobuf)))
        .toList();
  }

  private static String property(String pom, String name) throws IOException {
    Matcher value = Pattern.compile("<" + Pattern.quote(name) + ">([^<]+)").matcher(pom);
    if (!value.find()) {
      throw new IOException("the parent POM of " + RATIS + " has no property " + name);
    }
    return value.group(1);
  }

  private static Sbom.Component component(String group, String name, String version) {
    String license = LICENSES.get(group);
    if (license == null) {
      throw new IllegalStateException(
          "a jar bundles " + group + ":" + name + "; add its licence to ShadedLibraries");
    }
    return new Sbom.Component(
        "library", name, version, license, "pkg:maven/%s/%s@%s".formatted(group, name, version));
  }
}
