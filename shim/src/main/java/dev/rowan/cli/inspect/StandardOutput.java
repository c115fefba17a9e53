package dev.rowan.cli.inspect;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;

/** Finds out where the process's standard output leads. */
public final class StandardOutput {
  /** The bits of a file's mode that hold its type. POSIX's S_IFMT. */
  private static final int TYPE = 0xF000;

  /** S_IFIFO, S_IFREG and S_IFSOCK. */
  private static final Set<Integer> REDIRECTED = Set.of(0x1000, 0x8000, 0xC000);

  private StandardOutput() {}

  /**
   * Whether the output is certainly a pipe, a file or a socket. {@link System#console} isn't
   * enough: it is also null if only the input is redirected.
   */
  public static boolean isRedirected() {
    try {
      return Files.getAttribute(Path.of("/dev/fd/1"), "unix:mode") instanceof Integer mode
          && REDIRECTED.contains(mode & TYPE);
    } catch (IOException | UnsupportedOperationException e) {
      return false;
    }
  }
}
