package dev.rowan.api.http;

import dev.rowan.store.model.Leadership;
import java.util.concurrent.CompletableFuture;

/** A fake leadership state that tests can set. Initially, this member is the leader. */
final class SettableLeadership implements Leadership {
  private volatile LeaderStatus progress = new LeaderStatus(1, false, 5, 5);

  void set(long leaderId, boolean learner) {
    progress = new LeaderStatus(leaderId, learner, progress.index(), progress.appliedIndex());
  }

  @Override
  public LeaderStatus progress() {
    return progress;
  }

  @Override
  public boolean isLeader() {
    return progress.leaderId() == 1;
  }

  @Override
  public Counters eventCounts() {
    return new Counters(3, 4);
  }

  @Override
  public CompletableFuture<Void> moveTo(long memberId) {
    return CompletableFuture.completedFuture(null);
  }
}
