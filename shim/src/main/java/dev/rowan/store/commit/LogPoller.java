package dev.rowan.store.commit;

import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.SharedLog;
import dev.rowan.store.host.Host;
import dev.rowan.store.index.KeyIndex;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices what other instances append to a shared log, and lets the sequencer read it. The database
 * notifies this class of appends, and it also asks for the head at intervals.
 *
 * <p>The interval is a twentieth of the time since a question last found an append without a
 * notification. It is one second if the database sends notifications, or if nothing is written.
 * Over MySQL, which sends none, a change that comes three seconds after the last one is found
 * within 150 ms, and one that comes right away within 10 ms.
 */
public final class LogPoller implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(LogPoller.class);

  private static final Duration PAUSE_MIN = Duration.ofMillis(10);

  /** Longest time until another instance's append is noticed while the database answers. */
  public static final Duration PAUSE_MAX = Duration.ofSeconds(1);

  /** The interval is the time since the last find divided by this. */
  private static final int PAUSE_DIVISOR = 20;

  private final SharedLog revisionLog;
  private final KeyIndex index;
  private final Sequencer sequencer;
  private final Consumer<Throwable> fatal;
  private final Thread thread;
  private long foundNanos = System.nanoTime();
  private long notifiedNanos = System.nanoTime() - PAUSE_MAX.toNanos();
  private volatile long notified;
  private final AtomicBoolean following = new AtomicBoolean();
  private CompletableFuture<Long> polled = CompletableFuture.completedFuture(0L);
  private volatile boolean stopping;

  /**
   * Makes a poller that is not started yet. A defect fails the store: watchers would get no events.
   */
  public LogPoller(SharedLog revisionLog, KeyIndex index, Sequencer sequencer, Host host) {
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
        long position = revisionLog.awaitAppend(pause(System.nanoTime() - foundNanos));
        if (position == SharedLog.NO_NOTIFICATION) {
          pollHead();
        } else {
          sequencer.grace().headReceived();
          notifiedNanos = System.nanoTime();
          notified = position;
          follow();
        }
      }
    } catch (InterruptedException e) {
      // close() asks to stop.
    } catch (RuntimeException | Error e) {
      if (!stopping) {
        fatal.accept(e);
      }
    }
  }

  /** The interval until the next question. */
  static Duration pause(long nanosSinceFound) {
    long pause = nanosSinceFound / PAUSE_DIVISOR;
    return Duration.ofNanos(Math.clamp(pause, PAUSE_MIN.toNanos(), PAUSE_MAX.toNanos()));
  }

  private void pollHead() {
    try {
      sequencer.grace().headRequested();
      long position = sequencer.positionToReach();
      sequencer.grace().headReceived();
      if (position > index.view().position()) {
        // Only one waits, or a long recovery would leave a queue of them ahead of the writes.
        if (polled.isDone()) {
          polled = sequencer.sync(position, true);
        }
        long now = System.nanoTime();
        if (now - notifiedNanos > PAUSE_MAX.toNanos()) {
          // While notifications come, there is no reason to ask more often.
          foundNanos = now;
        }
      }
    } catch (LogException e) {
      log.atDebug().addKeyValue("error", e.getMessage()).log("the head cannot be read");
    }
  }

  /**
   * Starts one catch-up at a time. A notification that arrives meanwhile starts another one when it
   * ends. Anybody may notify, so a position is only a hint.
   */
  private void follow() {
    long position = notified;
    if (position <= index.view().position() || !following.compareAndSet(false, true)) {
      return;
    }
    var _ =
        sequencer
            .sync(position, false)
            .whenComplete((reached, rejection) -> {
              following.set(false);
              if (rejection == null && notified != position) {
                follow();
              }
            });
  }

  /**
   * The position to read up to. This is the position of the log's head. If the log doesn't continue
   * what was known, it is the greatest number, so that the sequencer finds the reason.
   *
   * @param known read before the log's head was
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
