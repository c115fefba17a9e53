package dev.rowan.store;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.proto.rowanpb.CopyGap;
import dev.rowan.store.apply.ValueCache;
import dev.rowan.store.commit.Sequencer;
import dev.rowan.store.host.Host;
import dev.rowan.store.host.Threads;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.model.MirrorRows;
import java.util.List;

/** The parts of a running {@link Store} that its history needs. Thread-safe. */
public final class HistoryAccess {
  private final StoreParts parts;

  public HistoryAccess(Store store) {
    parts = store.parts;
  }

  public RevisionLog log() {
    return parts.log;
  }

  public KeyIndex index() {
    return parts.state.index();
  }

  public ValueCache values() {
    return parts.state.values();
  }

  public Sequencer sequencer() {
    return parts.sequencer;
  }

  public Threads threads() {
    return parts.threads;
  }

  public Host host() {
    return parts.host;
  }

  /**
   * Waits until every row is in either the index or the history, as it may not be after a failover.
   */
  public void awaitPruningRepair() throws LogException {
    parts.removal.repair().await();
  }

  /** Returns the ranges of revisions that a mirror has missed. */
  public List<CopyGap> gaps() {
    return MirrorRows.gaps(parts.state.ownership().committed().all().get(MirrorRows.GAPS));
  }

  /** Returns whether an append has run out of space since the last call. */
  public boolean foundNoSpace() {
    return parts.health.foundNoSpace();
  }

  /** Returns whether this process is the one that deletes expired rows. */
  public boolean expiresRows() {
    return parts.cluster.expiresHistory();
  }
}
