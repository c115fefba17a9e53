package dev.rowan.telemetry.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.slf4j.event.KeyValuePair;

/**
 * Limits each warning to {@value #LINES_MAX} lines a minute, so that a client or member that
 * retries in a loop can't flood the log. Two warnings are the same if they differ only in numbers,
 * such as ports and durations. The next line that passes reports how many were dropped.
 * Thread-safe.
 */
final class RepeatedWarnings extends Filter<ILoggingEvent> {
  static final int LINES_MAX = 10;
  static final Duration WINDOW = Duration.ofMinutes(1);

  /** The number of different warnings that are tracked. The least recent one is forgotten first. */
  private static final int TRACKED_MAX = 200;

  private static final int COMPARED_CHARS_MAX = 500;

  /** Matches decimal numbers, and hexadecimal ids such as those of connections. */
  private static final Pattern NUMBER = Pattern.compile("0x[0-9a-f]+|[0-9]+");

  private final LongSupplier nanoTime;

  @GuardedBy("this")
  private final SequencedMap<String, Window> windows = new LinkedHashMap<>();

  private record Window(long startNanos, long lines) {}

  RepeatedWarnings(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  @Override
  public FilterReply decide(ILoggingEvent event) {
    return !event.getLevel().equals(Level.WARN) || admit(event)
        ? FilterReply.NEUTRAL
        : FilterReply.DENY;
  }

  private synchronized boolean admit(ILoggingEvent event) {
    String warning = identity(event);
    long now = nanoTime.getAsLong();
    Window before = windows.get(warning);
    boolean open = before != null && now - before.startNanos < WINDOW.toNanos();
    Window window =
        before != null && open
            ? new Window(before.startNanos, before.lines + 1)
            : new Window(now, 1);
    windows.putLast(warning, window);
    if (windows.size() > TRACKED_MAX) {
      windows.pollFirstEntry();
    }
    if (before != null && !open && before.lines > LINES_MAX && event instanceof LoggingEvent line) {
      line.addKeyValuePair(new KeyValuePair("repeatsDropped", before.lines - LINES_MAX));
    }
    return window.lines <= LINES_MAX;
  }

  private static String identity(ILoggingEvent event) {
    String text = event.getLoggerName() + event.getFormattedMessage() + event.getKeyValuePairs();
    return NUMBER
        .matcher(text.substring(0, Math.min(text.length(), COMPARED_CHARS_MAX)))
        .replaceAll("0");
  }
}
