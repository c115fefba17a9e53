package dev.rowan.features.backup.snapshot;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The source of a restore, and its options.
 *
 * @param path a snapshot file, or the data directory of a stopped etcd server
 * @param walDir the directory of that server's write-ahead log, or null if the log is in the data
 *     directory
 * @param skipHashCheck whether to accept a file without its SHA-256
 */
public record RestoreSource(
    Path path, @Nullable Path walDir, boolean skipHashCheck, RevisionBump bump) {
  /** Creates a source with a fixed bump and no separate directory for the write-ahead log. */
  public RestoreSource(Path path, boolean skipHashCheck, long bumpRevision) {
    this(path, null, skipHashCheck, new RevisionBump.Fixed(bumpRevision, 0));
  }
}
