package dev.rowan.store;

import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.LogScans;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.maintenance.KvHasher;
import dev.rowan.store.model.KvHash;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Computes the HashKV result for a log that is being imported, without opening a store. Not thread
 * safe.
 */
public final class ImportHash implements LogScans.ScanVisitor {
  private final KeyIndex index = new KeyIndex();
  private KvHasher.@Nullable Scan scan;

  /** Records a row that the import has written. */
  public void add(LogRow row) {
    index.load(
        row.key().toByteArray(),
        row.id(),
        row.createRevision(),
        row.version(),
        row.leaseId(),
        row.value().size());
  }

  /**
   * Records the head that the import has written. The caller must then scan the log with this
   * visitor.
   */
  public void finish(Head head) {
    index.publish(head.revision(), head.compactRevision(), head.position());
    scan = KvHasher.scan(index.view(), head.revision());
  }

  @Override
  public boolean head(Head head) {
    return Objects.requireNonNull(scan).head(head);
  }

  @Override
  public void row(LogRow row) {
    Objects.requireNonNull(scan).row(row);
  }

  /** Returns the hash, or an empty result if rows were missing from the scan. */
  public Optional<KvHash> hash() {
    return Objects.requireNonNull(scan).hash();
  }
}
