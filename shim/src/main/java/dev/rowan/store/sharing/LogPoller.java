package dev.rowan.store.sharing;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.SharedLog;
import dev.rowan.store.commit.Sequencer;
import dev.rowan.store.host.Clock;
import dev.rowan.store.host.Host;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.log.LogHealth;
import dev.rowan.store.log.LogReader;
import dev.rowan.store.log.LogWriter;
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

  private final SharedLog revisionLog;
  private final KeyIndex index;
  private final Sequencer sequencer;
  private final Consumer<Throwable> fatal;
  private final Thread thread;
  private final Clock clock;
  private final LogReader reader;
  private final LogHealth health;

  private long foundNanos;
  private long notifiedNanos;
  private volatile long notified;
  private final AtomicBoolean catchingUp = new AtomicBoolean();
  private CompletableFuture<Long> pendingSync = CompletableFuture.completedFuture(0L);
  private volatile boolean stopping;

  /**
   * Creates a poller without starting it. An unexpected exception in the poller is fatal to the
   * store, because watchers would stop receiving events.
   */
  public LogPoller(
      SharedLog revisionLog, KeyIndex index, Sequencer sequencer, LogWriter writer, Host host) {
    this.reader = writer.reader();
    this.health = writer.health();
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
          health.succeeded(LogHealth.Call.POLL);
          notifiedNanos = clock.nanoTime();
          notified = position;
          health.positions(position, index.view().position());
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
      health.pollBegins();
      long position = reader.queryHead(LogHealth.Call.POLL);
      health.succeeded(LogHealth.Call.POLL);
      health.positions(position, index.view().position());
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

  @Override
  public void close() {
    stopping = true;
    thread.interrupt();
  }
}
