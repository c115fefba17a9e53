package dev.rowan.features.history.inspect;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;

/** Detects whether the process's standard output is redirected. */
public final class StandardOutput {
  /** The mask for the file type bits of a file mode (S_IFMT in POSIX). */
  private static final int TYPE = 0xF000;

  /** The file types of a pipe, a regular file and a socket (S_IFIFO, S_IFREG and S_IFSOCK). */
  private static final Set<Integer> REDIRECTED = Set.of(0x1000, 0x8000, 0xC000);

  private StandardOutput() {}

  /**
   * Returns whether standard output is known to be a pipe, a file or a socket. Checking {@link
   * System#console} isn't enough, because it is also null when only the input is redirected.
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
