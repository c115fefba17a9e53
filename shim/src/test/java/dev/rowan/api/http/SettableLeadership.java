package dev.rowan.api.http;

import dev.rowan.store.model.Leadership;
import java.util.concurrent.CompletableFuture;

/** A fake leadership state that tests can set. Initially, this member is the leader. */
final class SettableLeadership implements Leadership {
  private volatile Place place = new Place(2, 1, false, 5, 5);

  void set(long leaderId, boolean learner) {
    place = new Place(place.term(), leaderId, learner, place.index(), place.appliedIndex());
  }

  @Override
  public Place place() {
    return place;
  }

  @Override
  public boolean leads() {
    return place.leaderId() == 1;
  }

  @Override
  public Seen seen() {
    return new Seen(3, 4);
  }

  @Override
  public CompletableFuture<Void> moveTo(long memberId) {
    return CompletableFuture.completedFuture(null);
  }
}
