package dev.rowan.harness;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Runs binaries from Debian packages without installing the packages. They are downloaded once and
 * unpacked into the user's cache.
 *
 * @param root the directory that contains the packages' files, laid out like {@code /}
 */
public record DebianPackages(Path root) {
  /** Matches a line of apt's output that names a package to be installed. */
  private static final Pattern MISSING = Pattern.compile("(?m)^Inst (\\S+)");

  private static final Pattern LIBRARY = Pattern.compile("\\.so(\\.|$)");

  /**
   * Returns the command that runs a binary, preferring an installed copy to the unpacked package.
   * Aborts the calling test if the download fails.
   *
   * @param installed the path that the binary has when it is installed
   */
  public static List<String> program(String name, String installed) {
    return Files.isExecutable(Path.of(installed))
        ? List.of(installed)
        : unpacked(name).command(installed);
  }

  /** Unpacks a package, even if it is installed. Aborts the calling test if the download fails. */
  public static DebianPackages unpacked(String name) {
    try {
      return unpacked(name, List.of(name), name);
    } catch (IOException e) {
      throw RequiredPrograms.missing(
          "apt-get download does not give " + name + ": " + e.getMessage());
    }
  }

  /**
   * Unpacks packages, if the cache doesn't have them yet.
   *
   * @param name the directory's name in the cache
   * @param whole packages to unpack together with their missing dependencies
   * @param alone packages to unpack without dependencies
   * @throws IOException if the download fails; the message gives the reason
   */
  public static DebianPackages unpacked(String name, List<String> whole, String... alone)
      throws IOException {
    Path root = Directories.CACHE.resolve(name).resolve("root");
    if (!Files.isDirectory(root)) {
      fetch(root, whole, alone);
    }
    return new DebianPackages(root);
  }

  /** Unpacks into a temporary directory, then renames that directory. */
  private static void fetch(Path to, List<String> whole, String... alone) throws IOException {
    Path cache = Objects.requireNonNull(to.getParent());
    Files.createDirectories(cache);
    Path directory = Files.createTempDirectory(cache, "fetching-");
    Path root = Files.createDirectory(directory.resolve("root"));
    List<String> install =
        new ArrayList<>(List.of("apt-get", "install", "--simulate", "--no-install-recommends"));
    install.addAll(whole);
    Set<String> download = new LinkedHashSet<>(List.of("apt-get", "download"));
    MISSING.matcher(run(directory, install)).results().forEach(each -> download.add(each.group(1)));
    download.addAll(Arrays.asList(alone));
    run(directory, List.copyOf(download));
    try (Stream<Path> packages = Files.list(directory)) {
      for (Path each : packages.filter(file -> file.toString().endsWith(".deb")).toList()) {
        run(directory, List.of("dpkg-deb", "--extract", each.toString(), root.toString()));
      }
    }
    try {
      Files.move(root, to);
    } catch (FileAlreadyExistsException e) {
      // Another JVM unpacked the packages first.
    }
    Directories.delete(directory);
  }

  private static String run(Path directory, List<String> command) throws IOException {
    Exec ended = Exec.run(new ProcessBuilder(command).directory(directory.toFile()), "");
    if (ended.failed()) {
      throw new IOException(command + ": " + ended.output().strip());
    }
    return ended.output();
  }

  /** Returns the unpacked file that corresponds to the given installed path. */
  public Path file(String installed) {
    Path file = root.resolve(installed.substring(1));
    // Debian 13 moved /bin and /sbin into /usr.
    return Files.exists(file) ? file : root.resolve("usr" + installed);
  }

  /**
   * Returns the command that runs a binary with the shared libraries from the unpacked packages.
   */
  public List<String> command(String installed) {
    try (Stream<Path> files = Files.walk(root)) {
      List<String> libraries =
          files
              .filter(file -> LIBRARY.matcher(file.getFileName().toString()).find())
              .map(file -> Objects.requireNonNull(file.getParent()).toString())
              .distinct()
              .toList();
      return List.of(
          "env", "LD_LIBRARY_PATH=" + String.join(":", libraries), file(installed).toString());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
