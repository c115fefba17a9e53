package dev.rowan.backup.snapshot;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The source of a restore, and its options.
 *
 * @param path a snapshot file, or the data directory of a stopped etcd server
 * @param walDir the directory of that server's write-ahead log, or null if the log is in the data
 *     directory
 * @param skipHashCheck whether to accept a file without its SHA-256
 * @param bumpRevision the amount to add to the latest revision. If it is positive, the store is
 *     also compacted at the new revision. This forces clients that have seen later revisions to
 *     reload everything
 */
public record RestoreSource(
    Path path, @Nullable Path walDir, boolean skipHashCheck, long bumpRevision) {

  /** Creates a source that has no separate directory for the write-ahead log. */
  public RestoreSource(Path path, boolean skipHashCheck, long bumpRevision) {
    this(path, null, skipHashCheck, bumpRevision);
  }
}
