package dev.rowan.features.mirror.takeover;

import dev.rowan.features.mirror.copy.LocalCopy;
import dev.rowan.features.mirror.copy.MirrorTiming;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.store.host.Deadline;
import dev.rowan.store.model.MirrorRows;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Performs the mirror's maintenance tasks that involve only the local store. It abandons stalled
 * switches, updates the marker that keeps older versions from opening a mirror, and replies to
 * {@link DirectWrites} checks. {@link #step} runs on the thread {@code rowan-follow-ownership}, and
 * never waits for the source.
 */
public final class OwnershipMonitor {
  private final LocalCopy copy;
  private final DirectWrites directWrites;
  private final MirrorTiming timing;

  /** The ownership that was in effect when the store's mirror marker was last set or cleared. */
  private @Nullable Ownership marked;

  /**
   * The last unfinished switch, identified by the ID of its fence, and the time at which this
   * instance will abandon it.
   */
  private long fence;

  private Deadline abandonAt;

  public OwnershipMonitor(LocalCopy copy, DirectWrites directWrites, MirrorTiming timing) {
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
      copy.mark(!MirrorRows.owns(ownership));
      marked = ownership;
    }
    return directWrites.answer() || switching ? timing.retry() : timing.compare();
  }
}
