package dev.rowan.store.commit;

import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.SharedLog;
import dev.rowan.store.host.Clock;
import dev.rowan.store.host.Host;
import dev.rowan.store.index.KeyIndex;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects appends by other instances to a shared log, and has the sequencer read them. The poller
 * receives notifications from the database, and also polls the head periodically.
 *
 * <p>The polling interval is one second if the database sends notifications or the store is idle.
 * Polling speeds up when it finds an append for which no notification arrived. The interval is then
 * one twentieth of the time since that append was found. For example, MySQL has no notifications. A
 * change is then detected within 10 ms if it immediately follows another change, and within 150 ms
 * if it comes three seconds later.
 */
public final class LogPoller implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(LogPoller.class);

  private static final Duration PAUSE_MIN = Duration.ofMillis(10);

  /**
   * The maximum delay before another instance's append is detected, provided that the database is
   * responsive.
   */
  public static final Duration PAUSE_MAX = Duration.ofSeconds(1);

  /**
   * Determines the polling interval: {@code interval = time since an append was found /
   * PAUSE_DIVISOR}.
   */
  private static final int PAUSE_DIVISOR = 20;

  /** How long an instance may be behind the log without advancing before it counts as stuck. */
  private static final Duration STUCK_AFTER = Duration.ofSeconds(15);

  private final SharedLog revisionLog;
  private final KeyIndex index;
  private final Sequencer sequencer;
  private final Consumer<Throwable> fatal;
  private final Thread thread;
  private final Clock clock;
  private final Runnable stuck;

  /** The position at which this instance fell behind, or -1 if it is up to date. */
  private long behindAt = -1;

  private long behindNanos;
  private long foundNanos;
  private long notifiedNanos;
  private volatile long notified;
  private final AtomicBoolean catchingUp = new AtomicBoolean();
  private CompletableFuture<Long> pendingSync = CompletableFuture.completedFuture(0L);
  private volatile boolean stopping;

  /**
   * Creates a poller without starting it. An unexpected exception in the poller is fatal to the
   * store, because watchers would stop receiving events.
   *
   * @param stuck called periodically while this instance fails to read the appends of the others
   */
  public LogPoller(
      SharedLog revisionLog, KeyIndex index, Sequencer sequencer, Host host, Runnable stuck) {
    this.stuck = stuck;
    this.clock = host.clock();
    foundNanos = clock.nanoTime();
    notifiedNanos = foundNanos - PAUSE_MAX.toNanos();
    this.revisionLog = revisionLog;
    this.index = index;
    this.sequencer = sequencer;
    this.fatal = host.failed();
    this.thread = host.named("rowan-poller", this::run);
  }

  public void start() {
    thread.start();
  }

  private void run() {
    try {
      while (!stopping) {
        long position = revisionLog.awaitAppend(pause(clock.nanoTime() - foundNanos));
        if (position == SharedLog.NO_NOTIFICATION) {
          pollHead();
        } else {
          sequencer.grace().headReceived();
          notifiedNanos = clock.nanoTime();
          notified = position;
          checkProgress(position);
          startCatchUp();
        }
      }
    } catch (InterruptedException e) {
      // close() interrupts this thread to stop it.
    } catch (RuntimeException | Error e) {
      if (!stopping) {
        fatal.accept(e);
      }
    }
  }

  /** Returns the interval until the next poll. */
  static Duration pause(long nanosSinceFound) {
    long pause = nanosSinceFound / PAUSE_DIVISOR;
    return Duration.ofNanos(Math.clamp(pause, PAUSE_MIN.toNanos(), PAUSE_MAX.toNanos()));
  }

  private void pollHead() {
    try {
      sequencer.grace().headRequested();
      long position = sequencer.positionToReach();
      sequencer.grace().headReceived();
      checkProgress(position);
      if (position > index.view().position()) {
        // Queue at most one sync. Otherwise, syncs would pile up ahead of the writes during a long
        // recovery.
        if (pendingSync.isDone()) {
          pendingSync = sequencer.sync(position, true);
        }
        long now = clock.nanoTime();
        if (now - notifiedNanos > PAUSE_MAX.toNanos()) {
          // Polling speeds up only when no notifications are arriving.
          foundNanos = now;
        }
      }
    } catch (LogException e) {
      log.atDebug().addKeyValue("error", e.getMessage()).log("cannot read the head of the log");
    }
  }

  private void checkProgress(long logPosition) {
    long own = index.view().position();
    // A log that has diverged stops all instances alike, until they have recovered.
    if (logPosition <= own || logPosition == Long.MAX_VALUE) {
      behindAt = -1;
    } else if (behindAt != own) {
      behindAt = own;
      behindNanos = clock.nanoTime();
    } else if (clock.since(behindNanos).compareTo(STUCK_AFTER) >= 0) {
      behindAt = -1;
      stuck.run();
    }
  }

  /**
   * Starts catching up with the log. If a catch-up is already running, another one starts after it.
   * The position in a notification is only a hint, because any database client can send
   * notifications.
   */
  private void startCatchUp() {
    long position = notified;
    if (position <= index.view().position() || !catchingUp.compareAndSet(false, true)) {
      return;
    }
    var _ =
        sequencer
            .sync(position, false)
            .whenComplete((reached, rejection) -> {
              catchingUp.set(false);
              if (rejection == null && notified != position) {
                startCatchUp();
              }
            });
  }

  /**
   * Returns the position to read up to, which is normally that of the log's head. If the log has
   * diverged from the known head, returns the maximum value, so that the sequencer determines the
   * cause.
   *
   * @param known this instance's head, which must have been read before the log's head
   */
  static long positionToReach(Head known, Head log) {
    boolean replaced = log.position() == known.position() && log.token() != known.token();
    return log.position() < known.position() || replaced ? Long.MAX_VALUE : log.position();
  }

  @Override
  public void close() {
    stopping = true;
    thread.interrupt();
  }
}
