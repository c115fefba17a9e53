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
public final class OwnFiles {
  /** Snapshots, and the files that the state machine keeps next to an open snapshot. */
  private static final Pattern SNAPSHOT =
      Pattern.compile(
          "((to|from)-\\d+|received-\\d+-\\d+)(\\.members(\\.new)?|\\.lock|-journal|-wal|-shm)?");

  private OwnFiles() {}

  /**
   * Rejects a directory that names no member yet and holds data. Changes nothing.
   *
   * @param folder need not exist
   */
  public static void checkUnused(Path folder) throws RaftException.WrongFolder, IOException {
    if (!Files.exists(folder, LinkOption.NOFOLLOW_LINKS)) {
      return;
    }
    if (!Files.isDirectory(folder)) {
      throw new RaftException.WrongFolder(
          folder + " is not a directory; it was left as it is. Name another data directory");
    }
    for (Path file : list(folder)) {
      boolean harmless =
          switch (String.valueOf(file.getFileName())) {
            // The directory is the root of a volume.
            case "lost+found" -> true;
            // A first start was interrupted, or an operator has prepared the directories.
            case "log", "snapshots" -> Files.isDirectory(file) && list(file).isEmpty();
            case "member.new" -> IdentityFile.isUnfinished(file);
            default -> false;
          };
      if (!harmless) {
        throw new RaftException.WrongFolder(
            ("%s may be another program's: it holds %s, but the file %s is missing. It was left as"
                    + " it is. Move it away, or name another data directory")
                .formatted(folder, file.getFileName(), folder.resolve("member")));
      }
    }
  }

  /** Deletes a member's snapshots, and nothing else. Creates the directory if it is missing. */
  static void deleteSnapshots(Path folder) throws IOException {
    // A link leads out of the member's directory, where a name proves nothing.
    if (Files.isDirectory(folder, LinkOption.NOFOLLOW_LINKS)) {
      for (Path file : list(folder)) {
        if (SNAPSHOT.matcher(String.valueOf(file.getFileName())).matches()
            && Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
          Files.delete(file);
        }
      }
    }
    Files.createDirectories(folder);
  }

  private static List<Path> list(Path folder) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files.sorted().toList();
    }
  }
}
