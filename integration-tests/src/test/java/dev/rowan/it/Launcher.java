package dev.rowan.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Exec;
import dev.rowan.harness.Ports;
import dev.rowan.harness.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Runs Rowan's launcher script, as users do. The script runs in a separate directory that contains
 * only the packaged server, because inside the repository it would start another Maven build. All
 * test JVMs share that directory and its AOT class caches.
 */
public final class Launcher {
  private static final Path DIST =
      Path.of(System.getProperty("rowan.dist", "../shim/target/dist")).toAbsolutePath().normalize();

  private static final Path ROOT = DIST.resolve("../../..").normalize();

  private static final String JDK_SCRIPT = ".mvn/jdk.sh";

  private static final List<String> DIST_FILES =
      List.of("rowan.jar", "launch.sh", "jvm.options", "small.options");

  private static final Path DIRECTORIES = Path.of("target", "launcher").toAbsolutePath();

  private Launcher() {}

  /** Starts a server on a new SQLite file, and waits until it is ready. */
  public static Server start() {
    return start(Once.SCRIPT);
  }

  /**
   * Uses the given script to start a server on a new SQLite file, and waits until the server is
   * ready.
   */
  public static Server start(Path script) {
    Path directory = Server.newDirectory("launcher");
    int port = Ports.free();
    List<String> command =
        List.of(
            script.toString(),
            "--data-dir=" + directory.resolve("data"),
            "--listen-client-urls=http://127.0.0.1:" + port);
    ServerProcess process = ServerProcess.start(command, directory.resolve("log"));
    return new Server("launcher", process.awaitReady(), port, directory);
  }

  /** Returns the path of the launcher script in the directory that contains the packaged server. */
  public static Path script() {
    return Once.SCRIPT;
  }

  /**
   * Copies the launcher script to another directory, with a symbolic link to the packaged server.
   * The caller may add source files.
   */
  public static Path copy(Path directory) throws IOException {
    Path built = Once.SCRIPT.resolveSibling("shim/target/dist");
    Files.createSymbolicLink(
        Files.createDirectories(directory.resolve("shim/target")).resolve("dist"), built);
    Files.createSymbolicLink(directory.resolve(".mvn"), Once.SCRIPT.resolveSibling(".mvn"));
    return Files.copy(Once.SCRIPT, directory.resolve("rowan"), StandardCopyOption.COPY_ATTRIBUTES);
  }

  /**
   * Copies the launcher script and the packaged server to another directory, without the AOT class
   * caches. Returns the path of the copied script.
   */
  public static Path untrained(Path directory) throws IOException {
    Path copy = Files.createDirectories(directory.resolve("shim/target/dist"));
    for (String file : DIST_FILES) {
      Files.copy(DIST.resolve(file), copy.resolve(file));
    }
    Files.createSymbolicLink(copy.resolve("lib"), DIST.resolve("lib"));
    Files.createSymbolicLink(copy.resolve("native"), DIST.resolve("native"));
    Files.createDirectory(directory.resolve(".mvn"));
    Files.copy(ROOT.resolve(JDK_SCRIPT), directory.resolve(JDK_SCRIPT));
    Files.createFile(copy.resolve("built"));
    return Files.copy(
        ROOT.resolve("rowan"), directory.resolve("rowan"), StandardCopyOption.COPY_ATTRIBUTES);
  }

  /**
   * Copies the repository's files to an existing directory, without any build output. Returns the
   * path of the copied script.
   */
  public static Path unbuilt(Path directory) {
    String copy =
        "git ls-files -z -co --exclude-standard | tar -c --null --ignore-failed-read -T - | tar -x -C \"$0\"";
    var _ =
        Exec.output(
            new ProcessBuilder("sh", "-c", copy, directory.toString()).directory(ROOT.toFile()));
    return directory.resolve("rowan");
  }

  /** Returns the command that starts Rowan with additional JVM flags. */
  public static List<String> command(List<String> jvm, List<String> arguments) {
    List<String> command = new ArrayList<>();
    if (!jvm.isEmpty()) {
      command.addAll(List.of("env", "ROWAN_JAVA_OPTS=" + String.join(" ", jvm)));
    }
    command.add(Once.SCRIPT.toString());
    command.addAll(arguments);
    return command;
  }

  /** Prepares the launcher's directory once per JVM. */
  private static final class Once {
    static final Path SCRIPT = make();

    private static Path make() {
      if (!Files.exists(DIST.resolve("rowan.jar"))) {
        throw new IllegalStateException("the server is not packaged: " + DIST);
      }
      try {
        Files.createDirectories(DIRECTORIES);
        try (FileChannel channel =
                FileChannel.open(
                    DIRECTORIES.resolve("lock"),
                    StandardOpenOption.CREATE,
                    StandardOpenOption.WRITE);
            FileLock _ = channel.lock()) {
          Path directory = DIRECTORIES.resolve(Long.toString(built()));
          if (!Files.exists(directory)) {
            fill(directory);
          }
          train(directory);
          return directory.resolve("rowan");
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    /**
     * Returns the latest modification time of the jars and scripts, so that each build gets its own
     * directory.
     */
    private static long built() throws IOException {
      List<Path> parts = new ArrayList<>(List.of(ROOT.resolve("rowan"), ROOT.resolve(JDK_SCRIPT)));
      DIST_FILES.forEach(file -> parts.add(DIST.resolve(file)));
      try (Stream<Path> libraries = Files.list(DIST.resolve("lib"))) {
        libraries.forEach(parts::add);
      }
      long newest = 0;
      for (Path part : parts) {
        newest = Math.max(newest, Files.getLastModifiedTime(part).toMillis());
      }
      return newest;
    }

    private static void fill(Path directory) throws IOException {
      Path staging = Files.createTempDirectory(DIRECTORIES, "staging");
      untrained(staging);
      Files.move(staging, directory, StandardCopyOption.ATOMIC_MOVE);
    }

    /**
     * Builds the AOT class caches listed in {@code -Drowan.caches}. The other caches are marked as
     * failed, so that the launcher doesn't build them during a test. Building a cache pays off
     * after about 50 server starts.
     */
    private static void train(Path directory) throws IOException {
      List<String> wanted = List.of(System.getProperty("rowan.caches", "").split(",", -1));
      // Compute the same key that the launcher uses in the file names of its class caches.
      String key =
          Exec.output(
                  "sh",
                  "-c",
                  "{ cat \"$0/release\"; uname -nm; } | cksum | cut -d' ' -f1",
                  System.getProperty("java.home"))
              .strip();
      for (String kind : List.of("alone", "quorum")) {
        Path cache = directory.resolve("shim/target/dist/" + kind + "-" + key + ".aot");
        Path failed = Path.of(cache + ".failed");
        if (!wanted.contains(kind)) {
          Files.writeString(failed, "");
        } else if (!Files.exists(cache)) {
          Files.deleteIfExists(failed);
          String flag = kind.equals("quorum") ? "--initial-cluster=" : "--name=alone";
          Exec.output(directory.resolve("rowan").toString(), "--version", flag);
          assertThat(cache).as("see %s.log", cache).exists();
        }
      }
    }
  }
}
