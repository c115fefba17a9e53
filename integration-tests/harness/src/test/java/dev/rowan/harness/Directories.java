package dev.rowan.harness;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.JarURLConnection;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;

/** Manages the directories for the servers and binaries that tests use. Thread-safe. */
public final class Directories {
  /** The cache directory, which preserves binaries between builds. */
  static final Path CACHE =
      Path.of(
          System.getProperty(
              "rowan.cache", System.getProperty("user.home") + "/.cache/rowan-tests"));

  private static final Path SERVERS =
      Path.of(System.getProperty("rowan.servers", "target/servers")).toAbsolutePath();

  private Directories() {}

  /** Populates an empty directory. */
  interface Filler {
    void fill(Path directory) throws IOException;
  }

  /** Creates a directory under {@code target} that is retained after the tests finish. */
  public static Path createRetained(String name) {
    try {
      return Files.createTempDirectory(Files.createDirectories(SERVERS), name + "-");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Creates a directory that is deleted when the JVM exits. Its path is short enough to contain a
   * Unix socket, because macOS limits socket paths to 104 bytes.
   */
  static Path temporary() {
    try {
      Path directory = Files.createTempDirectory("rowan-");
      AtExit.add(() -> delete(directory));
      return directory;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns a directory in the given cache. The first caller on this machine populates it, while
   * other callers wait.
   */
  static synchronized Path cached(Path cache, String name, Filler filler) {
    Path directory = cache.resolve(name);
    Path complete = cache.resolve(name + ".complete");
    try (FileChannel channel =
            FileChannel.open(
                Files.createDirectories(cache).resolve(name + ".lock"),
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE);
        FileLock _ = channel.lock()) {
      if (Files.notExists(complete) || Files.notExists(directory)) {
        Files.deleteIfExists(complete);
        delete(directory);
        filler.fill(Files.createDirectory(directory));
        Files.createFile(complete);
      }
      return directory;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the JAR that contains a resource. The JAR's file name includes its version. */
  static Path jarOf(URL resource) {
    try {
      return Path.of(((JarURLConnection) resource.openConnection()).getJarFileURL().toURI());
    } catch (IOException | URISyntaxException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Copies a directory, preserving the owners and permissions of its files. */
  public static void copy(Path from, Path to) {
    Exec.output("cp", "-RPp", from.toString(), to.toString());
  }

  public static void delete(Path directory) {
    if (Files.exists(directory)) {
      Exec.output("rm", "-rf", directory.toString());
    }
  }

  static void setPermissions(Path file, String permissions) throws IOException {
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(permissions));
  }
}
