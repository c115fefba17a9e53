package dev.rowan.follow.takeover;

import dev.rowan.follow.copy.LocalCopy;
import dev.rowan.follow.copy.Timing;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.store.host.Deadline;
import dev.rowan.store.model.FollowRows;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Does the store's part of a follower's upkeep. It abandons a switch that doesn't finish, keeps the
 * format's mark, and answers the question of a check. {@link #step} runs on the thread {@code
 * rowan-follow-ownership}, and never waits for the source.
 */
public final class OwnershipKeeper {
  private final LocalCopy copy;
  private final DirectWrites directWrites;
  private final Timing timing;

  /** The ownership of the last step that stored the mark. */
  private @Nullable Ownership marked;

  /** The last unfinished switch, and when this instance is to abandon it. */
  private long fence;

  private Deadline abandonAt;

  public OwnershipKeeper(LocalCopy copy, DirectWrites directWrites, Timing timing) {
    this.copy = copy;
    this.directWrites = directWrites;
    this.timing = timing;
    abandonAt = timing.clock().after(Duration.ZERO);
    if (!copy.store.isShared()) {
      // No other process can finish a switch that was running at the last stop.
      fence = copy.ownership().getFence();
    }
  }

  public Duration step() throws InterruptedException {
    Ownership ownership = copy.ownership();
    boolean switching = ownership.getPhase() == Ownership.Phase.SWITCHING;
    if (switching && ownership.getFence() != fence) {
      fence = ownership.getFence();
      abandonAt = timing.clock().after(timing.switchMax());
    }
    if (switching && abandonAt.hasPassed()) {
      Switch.abandon(copy, ownership);
    }
    if (!ownership.equals(marked)) {
      copy.mark(!FollowRows.owns(ownership));
      marked = ownership;
    }
    return directWrites.answer() || switching ? timing.retry() : timing.compare();
  }
}
