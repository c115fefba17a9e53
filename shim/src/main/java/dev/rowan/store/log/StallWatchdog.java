package dev.rowan.store.log;

import dev.rowan.store.host.Clock;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that the sequencer is making no progress while commands are queued, regardless of the
 * cause. A long computation, such as a large deletion, is treated as progress. The timer thread
 * calls {@link #check}, and any thread may query the result.
 */
final class StallWatchdog {
  private static final Logger log = LoggerFactory.getLogger(StallWatchdog.class);

  static final Duration PERIOD = Duration.ofSeconds(1);

  /**
   * The sequencer is considered busy rather than stalled if it uses at least this much CPU time
   * between two checks.
   */
  private static final Duration COMPUTING_MIN = PERIOD.dividedBy(20);

  private final Clock clock;
  private final Duration limit;
  private final LongSupplier rounds;
  private final BooleanSupplier hasQueuedCommands;
  private final LongSupplier cpuNanos;

  private long seenRounds;
  private long progressNanos;

  /**
   * The sequencer's CPU time at the last check, or negative if that check didn't need to read it.
   */
  private long seenCpuNanos = -1;

  /**
   * The number of the work round in which the sequencer stalled, or negative if it hasn't stalled.
   */
  private volatile long stalledRound = -1;

  /**
   * @param rounds supplies the number of rounds of work that the sequencer has completed
   * @param cpuNanos supplies the CPU time of the sequencer's thread
   */
  StallWatchdog(
      Clock clock,
      Duration limit,
      LongSupplier rounds,
      BooleanSupplier hasQueuedCommands,
      LongSupplier cpuNanos) {
    this.clock = clock;
    this.limit = limit;
    this.rounds = rounds;
    this.hasQueuedCommands = hasQueuedCommands;
    this.cpuNanos = cpuNanos;
    progressNanos = clock.nanoTime();
  }

  void check() {
    long round = rounds.getAsLong();
    boolean waiting = round == seenRounds && hasQueuedCommands.getAsBoolean();
    long cpu = waiting ? cpuNanos.getAsLong() : -1;
    boolean computing = seenCpuNanos >= 0 && cpu - seenCpuNanos >= COMPUTING_MIN.toNanos();
    seenRounds = round;
    seenCpuNanos = cpu;
    if (!waiting || computing) {
      progressNanos = clock.nanoTime();
      stalledRound = -1;
    } else if (clock.since(progressNanos).compareTo(limit) >= 0 && stalledRound != round) {
      stalledRound = round;
      log.warn(
          "requests are queued but nothing is being committed, so this server is not "
              + "ready. Check its disk or its database");
    }
  }

  boolean isStalled() {
    return stalledRound == rounds.getAsLong();
  }
}
