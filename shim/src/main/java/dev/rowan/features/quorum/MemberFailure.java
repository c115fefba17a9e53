package dev.rowan.features.quorum;

import dev.rowan.raft.OtherStoreException;
import dev.rowan.support.FileErrors;
import java.nio.file.Path;
import java.util.Objects;

/**
 * A disk or data problem that forces a member to stop. The failed writes were never acknowledged,
 * and the other members keep running. The message is a single line for the operator.
 */
public final class MemberFailure extends Exception {
  /**
   * Creates a failure with advice for the operator.
   *
   * @param directory the directory of the member's log
   */
  MemberFailure(Path directory, Throwable cause) {
    super(message(directory, cause), cause);
  }

  private static String message(Path directory, Throwable cause) {
    Throwable root = cause;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    Path data = directory.toAbsolutePath().getParent();
    if (root instanceof OtherStoreException) {
      return root.getMessage()
          + (". A restart will not help. Keep the data directory %s, and save its store with"
                  + " rowan export.")
              .formatted(data)
          + " If the other members have the correct store, replace this member. Otherwise, "
          + "stop them and start this member with --force-new-cluster";
    }
    String fault = FileErrors.probe(directory, 0);
    String reason =
        (fault == null ? "" : fault + ": ") + Objects.requireNonNullElse(root.getMessage(), root);
    return "the member cannot go on with its data directory %s, where %s bytes are free: %s. Once the"
            .formatted(data, directory.toFile().getUsableSpace(), reason)
        + " cause is fixed, restart the member: it will fetch the missing data from the "
        + "other members";
  }
}
