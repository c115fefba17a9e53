package dev.rowan.features.backup.snapshot;

import dev.rowan.dialects.Head;
import dev.rowan.store.model.KvHash;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A summary of a store that has just been loaded.
 *
 * @param target the endpoint, without passwords
 * @param rows the number of key changes
 * @param meta the number of meta rows of each kind, such as leases or users
 * @param hash the HashKV of the keys at the latest revision; null if it wasn't requested, or if
 *     rows were skipped, so that it wouldn't match the source's hash
 * @param oversized up to 1,000 keys that are too large for a request
 */
public record RestoreReport(
    String target,
    Head head,
    long rows,
    Map<SnapshotBucket, Long> meta,
    @Nullable KvHash hash,
    List<String> oversized) {
  public RestoreReport {
    meta = Map.copyOf(meta);
    oversized = List.copyOf(oversized);
  }

  RestoreReport withoutHash() {
    return new RestoreReport(target, head, rows, meta, null, oversized);
  }

  /**
   * Formats the report as one line, followed by the keys that are too large.
   *
   * @param done the verb that starts the line, such as {@code restored}
   */
  public String text(String done) {
    return done
        + " into "
        + target
        + ": revision "
        + head.revision()
        + ", compact revision "
        + head.compactRevision()
        + ", "
        + rows
        + " changes of keys, "
        + meta.getOrDefault(SnapshotBucket.LEASE, 0L)
        + " leases, "
        + meta.getOrDefault(SnapshotBucket.USER, 0L)
        + " users, "
        + meta.getOrDefault(SnapshotBucket.ROLE, 0L)
        + " roles, "
        + meta.getOrDefault(SnapshotBucket.ALARM, 0L)
        + " alarms; cluster id "
        + Long.toHexString(head.clusterId())
        + "\n"
        + (oversized.isEmpty()
            ? ""
            : "These keys exceed the default of --max-request-bytes. Raise that flag, or clients"
                + " cannot update them:\n  "
                + String.join("\n  ", oversized)
                + "\n");
  }
}
