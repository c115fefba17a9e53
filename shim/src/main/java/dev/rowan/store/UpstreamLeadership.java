package dev.rowan.store;

import dev.rowan.store.model.Leadership;
import dev.rowan.store.request.Upstream;
import java.util.concurrent.CompletableFuture;

/**
 * The leadership state of a mirror. It reports no leader while the source is unreachable. This
 * class is thread-safe.
 */
record UpstreamLeadership(Leadership own, Upstream upstream) implements Leadership {
  @Override
  public Place place() {
    Place place = own.place();
    return upstream.hasLeader()
        ? place
        : new Place(place.term(), 0, place.learner(), place.index(), place.appliedIndex());
  }

  /**
   * Ignores the state of the source, because the backup and the leader's other tasks don't depend
   * on the source.
   */
  @Override
  public boolean leads() {
    return own.leads();
  }

  @Override
  public Seen seen() {
    return own.seen();
  }

  @Override
  public CompletableFuture<Void> moveTo(long memberId) {
    return own.moveTo(memberId);
  }
}
