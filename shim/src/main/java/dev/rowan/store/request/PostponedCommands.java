package dev.rowan.store.request;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.HeapCost;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.base.memory.Reservation;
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

  private final MemoryPool pool;
  private final Duration requestTimeout;
  private final Clock clock;

  @GuardedBy("this")
  private List<QueuedCommand<?>> commands = new ArrayList<>();

  @GuardedBy("this")
  private final Reservation memory;

  public PostponedCommands(MemoryPool pool, Duration requestTimeout, Clock clock) {
    this.requestTimeout = requestTimeout;
    this.pool = pool;
    this.memory = pool.reservation(Account.QUEUES);
    this.clock = clock;
  }

  /**
   * Postpones a command. Returns false if the command has already waited too long, or if it would
   * leave other writes less memory than the postponed ones have.
   */
  synchronized boolean add(QueuedCommand<?> queued) {
    long now = clock.nanoTime();
    long bytes = memory.bytes() + HeapCost.ofArray(queued.sizeBytes());
    if (queued.postponedFor(now).compareTo(WAIT_MAX) > 0 || bytes > pool.max(Account.QUEUES) / 2) {
      return false;
    }
    memory.resize(bytes);
    return commands.add(queued);
  }

  /** Removes and returns all commands, and restarts the request timeout of each. */
  public synchronized List<QueuedCommand<?>> take() {
    List<QueuedCommand<?>> taken = commands;
    commands = new ArrayList<>();
    memory.close();
    taken.forEach(queued -> queued.restart(clock.nanoTime() + requestTimeout.toNanos()));
    return taken;
  }
}
