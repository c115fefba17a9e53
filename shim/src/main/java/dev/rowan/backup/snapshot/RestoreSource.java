package dev.rowan.backup.snapshot;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * What to restore, and how.
 *
 * @param path a snapshot file, or the data directory of a stopped etcd
 * @param walDir the log of that etcd; null if it is in the data directory
 * @param skipHashCheck whether the file may lack its SHA-256
 * @param bumpRevision by how much the newest revision increases. Above 0, the store is compacted
 *     there, so that clients which have seen later revisions read everything again
 */
public record RestoreSource(
    Path path, @Nullable Path walDir, boolean skipHashCheck, long bumpRevision) {

  /** A source that is in one place. */
  public RestoreSource(Path path, boolean skipHashCheck, long bumpRevision) {
    this(path, null, skipHashCheck, bumpRevision);
  }
}
