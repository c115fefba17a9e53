package dev.rowan.it.linearizability;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the process that opened a connection, using Linux's {@code /proc}. */
final class Sockets {
  /**
   * The number of lookup attempts. A read can miss a line if the kernel's socket table changes
   * concurrently.
   */
  private static final int ATTEMPTS = 3;

  private static final int LOCAL = 1;
  private static final int REMOTE = 2;
  private static final int INODE = 9;

  private Sockets() {}

  /**
   * Returns the name of the client's socket as it appears in {@code /proc/PID/fd}, or empty if the
   * socket is closed.
   */
  static Optional<String> otherEnd(Socket accepted) {
    String local = ":%04X".formatted(accepted.getPort());
    String remote = ":%04X".formatted(accepted.getLocalPort());
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
      for (String table : List.of("/proc/net/tcp", "/proc/net/tcp6")) {
        Optional<String> found =
            lines(Path.of(table))
                // The table also lists thousands of closed sockets. Skip them before parsing.
                .filter(line -> line.contains(local) && line.contains(remote))
                .map(line -> line.strip().split("\\s+"))
                .filter(line -> line[LOCAL].endsWith(local) && line[REMOTE].endsWith(remote))
                .map(line -> "socket:[" + line[INODE] + "]")
                .findAny();
        if (found.isPresent()) {
          return found;
        }
      }
    }
    return Optional.empty();
  }

  private static Stream<String> lines(Path table) {
    try {
      return Files.readAllLines(table).stream().skip(1);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns whether any of the process's open file descriptors links to the given name. */
  static boolean hasOpen(long pid, String name) {
    try (Stream<Path> files = Files.list(Path.of("/proc", Long.toString(pid), "fd"))) {
      return files.anyMatch(file -> linksTo(file, name));
    } catch (NoSuchFileException e) {
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static boolean linksTo(Path file, String name) {
    try {
      return Files.readSymbolicLink(file).toString().equals(name);
    } catch (IOException e) {
      // The file descriptor was closed in the meantime.
      return false;
    }
  }
}
