package dev.rowan.follow.takeover;

import dev.rowan.follow.copy.LocalCopy;
import dev.rowan.follow.copy.Timing;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.store.host.Deadline;
import dev.rowan.store.model.FollowRows;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Performs the mirror's maintenance tasks that involve only the local store. It abandons stalled
 * switches, keeps the format marker up to date, and replies to direct-write checks. {@link #step}
 * runs on the thread {@code rowan-follow-ownership}, and never waits for the source.
 */
public final class OwnershipKeeper {
  private final LocalCopy copy;
  private final DirectWrites directWrites;
  private final Timing timing;

  /** The ownership for which the format marker was last written. */
  private @Nullable Ownership marked;

  /**
   * The fence of the last unfinished switch, and the time at which this instance will abandon that
   * switch.
   */
  private long fence;

  private Deadline abandonAt;

  public OwnershipKeeper(LocalCopy copy, DirectWrites directWrites, Timing timing) {
    this.copy = copy;
    this.directWrites = directWrites;
    this.timing = timing;
    abandonAt = timing.clock().after(Duration.ZERO);
    if (!copy.store.isShared()) {
      // A switch that was in progress at the last shutdown is abandoned immediately, because no
      // other process can finish it.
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
