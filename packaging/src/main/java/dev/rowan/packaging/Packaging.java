package dev.rowan.packaging;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.stream.Stream;

/**
 * Completes the distribution directory that the assembly plugin created, and builds the container
 * image from it.
 */
final class Packaging {
  private Packaging() {}

  static void warn(String message) {
    System.err.println("[WARNING] " + message);
  }

  /**
   * Builds the packages. The working directory must be this module's directory.
   *
   * @param args the distribution's directory, the project's version, the modification time of all
   *     files, the local Maven repository, and whether to fail the build if the image can't be
   *     built
   */
  public static void main(String[] args) throws IOException, InterruptedException {
    Path directory = Path.of(args[0]);
    Architecture machine =
        Architecture.current()
            .orElseThrow(() ->
                new IllegalStateException("packages need Linux with glibc, on amd64 or arm64"));
    Inputs inputs =
        new Inputs(
            Path.of("tools").toAbsolutePath(),
            directory.resolveSibling("bom.json"),
            args[1],
            Instant.parse(args[2]),
            machine,
            Path.of(args[3]),
            new Downloads(Path.of(args[3], ".cache", "rowan-packaging")));
    Distribution distribution = new Distribution(directory);
    distribution.complete(inputs);
    distribution.copySystemFiles(Path.of(directory + "-usr"));

    boolean required = Boolean.parseBoolean(args[4]) || "true".equals(System.getenv("CI"));
    Path image = Path.of(directory + "-image.tar");
    Files.deleteIfExists(image);
    if (!hasGo()) {
      skipImage("Go is not on the PATH", required);
      return;
    }
    try {
      new Image(distribution, Path.of(directory + "-image")).build(inputs, image);
    } catch (Downloads.Unreachable e) {
      skipImage(String.valueOf(e.getMessage()), required);
    }
  }

  private static void skipImage(String reason, boolean required) {
    if (required) {
      throw new IllegalStateException("cannot build the image: " + reason);
    }
    warn("cannot build the image: " + reason);
  }

  private static boolean hasGo() {
    return Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
        .anyMatch(directory -> Files.isExecutable(Path.of(directory, "go")));
  }
}
