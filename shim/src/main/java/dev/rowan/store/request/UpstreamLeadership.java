package dev.rowan.store.request;

import dev.rowan.store.model.Leadership;
import java.util.concurrent.CompletableFuture;

/**
 * The leadership state of a mirror. It reports no leader while the source is unreachable. This
 * class is thread-safe.
 */
public record UpstreamLeadership(Leadership own, Upstream upstream) implements Leadership {
  @Override
  public LeaderStatus progress() {
    LeaderStatus progress = own.progress();
    return upstream.hasLeader()
        ? progress
        : new LeaderStatus(0, progress.learner(), progress.index(), progress.appliedIndex());
  }

  /**
   * Returns whether this instance leads, even if the source is unreachable. The backup and the
   * leader's other tasks don't depend on the source.
   */
  @Override
  public boolean isLeader() {
    return own.isLeader();
  }

  @Override
  public Counters eventCounts() {
    return own.eventCounts();
  }

  @Override
  public CompletableFuture<Void> moveTo(long memberId) {
    return own.moveTo(memberId);
  }
}
