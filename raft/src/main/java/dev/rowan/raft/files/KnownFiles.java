package dev.rowan.raft.files;

import dev.rowan.raft.RaftException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Distinguishes a member's files from those of other programs. Consul and Vault, for example, also
 * keep a directory {@code raft/snapshots}.
 */
public final class KnownFiles {
  /**
   * Matches the names of snapshots, and of the files that the state machine creates next to an open
   * snapshot.
   */
  private static final Pattern SNAPSHOT =
      Pattern.compile(
          "((to|from)-\\d+|received-\\d+-\\d+)(\\.members(\\.new)?|\\.lock|-journal|-wal|-shm)?");

  private KnownFiles() {}

  /**
   * Rejects a directory that doesn't belong to a member yet but already contains data. Doesn't
   * modify the directory.
   *
   * @param directory the directory to check, which need not exist
   */
  public static void checkUnused(Path directory) throws RaftException.WrongDirectory, IOException {
    if (!Files.exists(directory, LinkOption.NOFOLLOW_LINKS)) {
      return;
    }
    if (!Files.isDirectory(directory)) {
      throw new RaftException.WrongDirectory(
          directory + " is not a directory; it was left unchanged. Specify another data directory");
    }
    for (Path file : list(directory)) {
      boolean harmless =
          switch (String.valueOf(file.getFileName())) {
            // This entry exists if the directory is the root of a volume.
            case "lost+found" -> true;
            // These directories exist if the first startup was interrupted, or if an operator
            // created them in advance.
            case "log", "snapshots" -> Files.isDirectory(file) && list(file).isEmpty();
            case "member.new" -> IdentityFile.isUnfinished(file);
            default -> false;
          };
      if (!harmless) {
        throw new RaftException.WrongDirectory(
            ("%s may belong to another program: it contains %s, but the file %s is "
                    + "missing. It was left unchanged. Move it away, or specify another data "
                    + "directory")
                .formatted(directory, file.getFileName(), directory.resolve("member")));
      }
    }
  }

  /**
   * Deletes a member's snapshots, leaving any other files in place. Creates the directory if it is
   * missing.
   */
  static void deleteSnapshots(Path directory) throws IOException {
    // Don't follow a symbolic link. Its target may contain another program's files whose names look
    // like snapshots.
    if (Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS)) {
      for (Path file : list(directory)) {
        if (SNAPSHOT.matcher(String.valueOf(file.getFileName())).matches()
            && Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
          Files.delete(file);
        }
      }
    }
    Files.createDirectories(directory);
  }

  private static List<Path> list(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.sorted().toList();
    }
  }
}
