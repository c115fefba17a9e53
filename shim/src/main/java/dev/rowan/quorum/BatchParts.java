package dev.rowan.quorum;

import dev.rowan.dialects.Batch;
import dev.rowan.raft.LogPosition;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reassembles a batch that spans several entries, one batch at a time. The first entry of another
 * batch drops the collected entries. Every append drops them too, because their batch expected the
 * previous head. So no append falls between the entries of a successful batch, and a member that
 * stops in between replays them all. Used by the applier thread.
 */
final class BatchParts {
  private final List<dev.rowan.proto.rowanpb.Batch> parts = new ArrayList<>();
  private LogPosition before = LogPosition.NONE;

  /**
   * Adds an entry.
   *
   * @param applied position of the entry before it
   * @return the batch once it is whole; null if entries are missing, or if it was dropped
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

  /** Drops the collected entries, because something was appended. */
  void clear() {
    parts.clear();
  }

  /** Where the log may continue after a stop: before the first collected entry. */
  LogPosition settled(LogPosition applied) {
    return parts.isEmpty() ? applied : before;
  }
}
