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
 * Programs from the packages of this machine's distribution, for which nothing is installed: the
 * packages are fetched once, unpacked, and kept in the user's cache.
 *
 * @param root the folder that has the packages' files, as / would
 */
public record DebianPackages(Path root) {
  /** A package that would be installed. */
  private static final Pattern MISSING = Pattern.compile("(?m)^Inst (\\S+)");

  private static final Pattern LIBRARY = Pattern.compile("\\.so(\\.|$)");

  /**
   * The command that runs a program: the installed one if there is one, else that of its package.
   * Ends the calling test if the package can't be downloaded.
   *
   * @param installed its path where it is installed
   */
  public static List<String> program(String name, String installed) {
    return Files.isExecutable(Path.of(installed))
        ? List.of(installed)
        : unpacked(name).command(installed);
  }

  /** Unpacks a package, installed or not. Ends the calling test if it can't be downloaded. */
  public static DebianPackages unpacked(String name) {
    try {
      return unpacked(name, List.of(name), name);
    } catch (IOException e) {
      throw Required.missing("apt-get download does not give " + name + ": " + e.getMessage());
    }
  }

  /**
   * Unpacks packages, if the cache doesn't have them yet.
   *
   * @param name of the folder in the cache
   * @param whole packages that come with all that they need and this machine lacks
   * @param alone packages that need no others beside those
   * @throws IOException if the packages can't be had; the message says why
   */
  public static DebianPackages unpacked(String name, List<String> whole, String... alone)
      throws IOException {
    Path root = Folders.CACHE.resolve(name).resolve("root");
    if (!Files.isDirectory(root)) {
      fetch(root, whole, alone);
    }
    return new DebianPackages(root);
  }

  /** Unpacks beside the final place and moves it there whole. */
  private static void fetch(Path to, List<String> whole, String... alone) throws IOException {
    Path cache = Objects.requireNonNull(to.getParent());
    Files.createDirectories(cache);
    Path folder = Files.createTempDirectory(cache, "fetching-");
    Path root = Files.createDirectory(folder.resolve("root"));
    List<String> install =
        new ArrayList<>(List.of("apt-get", "install", "--simulate", "--no-install-recommends"));
    install.addAll(whole);
    Set<String> download = new LinkedHashSet<>(List.of("apt-get", "download"));
    MISSING.matcher(run(folder, install)).results().forEach(each -> download.add(each.group(1)));
    download.addAll(Arrays.asList(alone));
    run(folder, List.copyOf(download));
    try (Stream<Path> packages = Files.list(folder)) {
      for (Path each : packages.filter(file -> file.toString().endsWith(".deb")).toList()) {
        run(folder, List.of("dpkg-deb", "--extract", each.toString(), root.toString()));
      }
    }
    try {
      Files.move(root, to);
    } catch (FileAlreadyExistsException e) {
      // Another JVM was quicker.
    }
    Folders.delete(folder);
  }

  private static String run(Path folder, List<String> command) throws IOException {
    Exec ended = Exec.run(new ProcessBuilder(command).directory(folder.toFile()), "");
    if (ended.failed()) {
      throw new IOException(command + ": " + ended.output().strip());
    }
    return ended.output();
  }

  /** A file of the packages by the path that it would be installed at. */
  public Path file(String installed) {
    Path file = root.resolve(installed.substring(1));
    // Debian 13 moved /bin and /sbin below /usr.
    return Files.exists(file) ? file : root.resolve("usr" + installed);
  }

  /** The command that runs a program with the libraries of the packages. */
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
