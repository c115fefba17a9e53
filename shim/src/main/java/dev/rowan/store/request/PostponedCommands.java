package dev.rowan.store.request;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rowan.store.host.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The commands that are waiting for a compaction to free space. They have had no effect so far, and
 * are resubmitted later. Thread-safe.
 */
public final class PostponedCommands {
  /**
   * The maximum time for which a command is postponed. It is long enough for several compactions of
   * a shared database, but shorter than kube-apiserver's timeout for a write.
   */
  private static final Duration WAIT_MAX = Duration.ofSeconds(15);

  private final long bytesMax;
  private final Duration requestTimeout;
  private final Clock clock;

  @GuardedBy("this")
  private List<QueuedCommand<?>> commands = new ArrayList<>();

  @GuardedBy("this")
  private long bytes;

  public PostponedCommands(long bytesMax, Duration requestTimeout, Clock clock) {
    this.requestTimeout = requestTimeout;
    this.bytesMax = bytesMax;
    this.clock = clock;
  }

  /**
   * Postpones a command. Returns false if the command has already waited too long, or if the queue
   * is full.
   */
  synchronized boolean add(QueuedCommand<?> queued) {
    long now = clock.nanoTime();
    if (queued.postponedFor(now).compareTo(WAIT_MAX) > 0 || bytes + queued.sizeBytes() > bytesMax) {
      return false;
    }
    bytes += queued.sizeBytes();
    return commands.add(queued);
  }

  /** Removes and returns all commands, and restarts the request timeout of each. */
  public synchronized List<QueuedCommand<?>> take() {
    List<QueuedCommand<?>> taken = commands;
    commands = new ArrayList<>();
    bytes = 0;
    taken.forEach(queued -> queued.restart(clock.nanoTime() + requestTimeout.toNanos()));
    return taken;
  }
}
