package dev.rowan.store.maintenance;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogUpkeep;
import dev.rowan.store.apply.StoreState;
import dev.rowan.store.host.PacedJob;
import dev.rowan.store.host.Threads;
import dev.rowan.store.index.KeyEntry;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The size that the fair quota policy limits. That policy reacts within a second, so it corrects a
 * database server's lagging estimate with the bytes of the key index. Safe for any thread.
 */
public final class ChargedSize {
  private static final Logger log = LoggerFactory.getLogger(ChargedSize.class);

  private final LogUpkeep revisionLog;
  private final StoreState state;
  private final StoreSize size;
  private final PacedJob refresh;

  /** Whether rows were pruned after the last refresh began. */
  private volatile boolean outdated;

  public ChargedSize(LogUpkeep revisionLog, StoreState state, StoreSize size, Threads threads) {
    this.revisionLog = revisionLog;
    this.state = state;
    this.size = size;
    this.refresh = new PacedJob(this::refresh, threads.defragmenting, threads.timer);
  }

  public long bytes() {
    return switch (revisionLog.sizing()) {
      case EXACT -> size.bytesInUse();
      case ESTIMATED -> rowBytes();
      case COMPRESSED -> Math.min(size.bytesInUse(), rowBytes());
    };
  }

  private long rowBytes() {
    return state.index().view().bytes().kept() + (long) state.leases() * KeyEntry.ROW_BYTES;
  }

  /** Makes the size show a pruning soon. Never waits. */
  public void pruned() {
    outdated = true;
    refresh.start();
  }

  private @Nullable Duration refresh() {
    outdated = false;
    if (revisionLog.sizing() == LogUpkeep.Sizing.COMPRESSED) {
      try {
        var _ = revisionLog.defragment();
      } catch (LogException e) {
        log.atDebug().setCause(e).log("the database frees the pruned rows later");
      }
    }
    size.measure();
    return outdated ? Duration.ZERO : null;
  }
}
