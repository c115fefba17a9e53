package dev.rowan.features.quorum;

import dev.rowan.dialects.Batch;
import dev.rowan.raft.LogPosition;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reassembles a batch that spans several entries, one batch at a time. Used by the applier thread.
 *
 * <p>An incomplete batch is discarded when another batch starts. It is also discarded on every
 * append, because the log head that it expects is then stale. No append can therefore fall between
 * the entries of a successful batch. If a member stops in the middle of a batch, it can thus replay
 * the whole batch after a restart.
 */
final class BatchParts {
  private final List<dev.rowan.proto.rowanpb.Batch> parts = new ArrayList<>();
  private LogPosition before = LogPosition.NONE;

  /**
   * Adds an entry.
   *
   * @param applied the position of the preceding entry
   * @return the batch if it is complete; null if entries are still missing or the batch was
   *     discarded
   */
  @Nullable Batch add(dev.rowan.proto.rowanpb.Batch entry, LogPosition applied) {
    if (entry.getParts() == 0) {
      return BatchCodec.decode(List.of(entry));
    }
    if (entry.getPart() == 1) {
      parts.clear();
      before = applied;
    } else if (parts.size() != entry.getPart() - 1
        || parts.getFirst().getToken() != entry.getToken()) {
      return null;
    }
    parts.add(entry);
    if (parts.size() < entry.getParts()) {
      return null;
    }
    Batch whole = BatchCodec.decode(parts);
    parts.clear();
    return whole;
  }

  /** Discards the collected entries. Called after every append. */
  void clear() {
    parts.clear();
  }

  /**
   * Returns the position from which replay must resume after a restart. While a batch is
   * incomplete, that is the position before its first entry.
   */
  LogPosition resumePosition(LogPosition applied) {
    return parts.isEmpty() ? applied : before;
  }
}
