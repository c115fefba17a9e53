package dev.rowan.quorum;

import dev.rowan.raft.OtherStoreException;
import java.nio.file.Path;

/**
 * The reason why a member cannot continue: its disk or its data. The member acknowledged nothing
 * that it could not write, and the others continue without it. The message is one line for the
 * operator.
 */
public final class MemberFailure extends Exception {
  /**
   * Describes a failure.
   *
   * @param folder of the member's log
   */
  MemberFailure(Path folder, Throwable cause) {
    super(message(folder, cause), cause);
  }

  private static String message(Path folder, Throwable cause) {
    Throwable root = cause;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    Path data = folder.toAbsolutePath().getParent();
    if (root instanceof OtherStoreException) {
      return root.getMessage()
          + ". A restart doesn't help. Keep the data directory %s, and save its store with rowan export."
              .formatted(data)
          + " If the others have the right store, replace this member. If not, stop them and"
          + " continue here with --force-new-cluster";
    }
    String reason = root.getMessage();
    return "the member cannot go on with its data directory %s, where %d bytes are free: %s. Once the"
            .formatted(data, folder.toFile().getUsableSpace(), reason == null ? root : reason)
        + " cause is gone, start it again: it gets the missing data from the others";
  }
}
