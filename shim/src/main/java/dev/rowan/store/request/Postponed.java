package dev.rowan.store.request;

import dev.rowan.store.host.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The commands that wait for a compaction to make room. They had no effect, and are submitted
 * again. Safe for any thread.
 */
public final class Postponed {
  /** Several compactions of a shared database, and less than kube-apiserver waits for a write. */
  private static final Duration WAIT_MAX = Duration.ofSeconds(15);

  private final long bytesMax;
  private final Duration requestTimeout;
  private final Clock clock;

  // Guarded by this.
  private List<QueuedCommand<?>> commands = new ArrayList<>();
  private long bytes;

  public Postponed(long bytesMax, Duration requestTimeout, Clock clock) {
    this.requestTimeout = requestTimeout;
    this.bytesMax = bytesMax;
    this.clock = clock;
  }

  /** Returns false if the command has waited too long, or if too many wait. */
  synchronized boolean add(QueuedCommand<?> queued) {
    long now = clock.nanoTime();
    if (queued.postponedFor(now).compareTo(WAIT_MAX) > 0 || bytes + queued.sizeBytes() > bytesMax) {
      return false;
    }
    bytes += queued.sizeBytes();
    return commands.add(queued);
  }

  /** Removes all commands, and gives each the time of a new request. */
  public synchronized List<QueuedCommand<?>> take() {
    List<QueuedCommand<?>> taken = commands;
    commands = new ArrayList<>();
    bytes = 0;
    taken.forEach(queued -> queued.restart(clock.nanoTime() + requestTimeout.toNanos()));
    return taken;
  }
}
