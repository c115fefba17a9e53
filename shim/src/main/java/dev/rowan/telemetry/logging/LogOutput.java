package dev.rowan.telemetry.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import com.google.common.util.concurrent.Uninterruptibles;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.event.KeyValuePair;

/**
 * Writes log lines to one output on a dedicated thread, so that a full pipe or a stalled disk can't
 * stop the server. Thread-safe.
 *
 * <p>Unlike with logback's {@code AsyncAppender}, a caller waits for its line as long as the output
 * keeps up, so that a crash doesn't lose the lines that explain it.
 */
final class LogOutput extends UnsynchronizedAppenderBase<ILoggingEvent> {
  static final int QUEUED_LINES_MAX = 1_000;
  private static final Duration WAIT_MAX = Duration.ofMillis(100);

  /** How long the process waits for its last line before it exits. */
  private static final Duration EXIT_WAIT_MAX = Duration.ofSeconds(2);

  private final OutputStream stream;
  private final LogLines lines;
  private final AtomicLong dropped = new AtomicLong();
  private final ThreadPoolExecutor thread =
      new ThreadPoolExecutor(
          1,
          1,
          0,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(QUEUED_LINES_MAX),
          Thread.ofPlatform().name("rowan-log").daemon().factory());

  /** Whether a line was late, and the queue hasn't been empty since. */
  private volatile boolean lagging;

  /** Creates an output. The stream stays open until the process exits. */
  LogOutput(OutputStream stream, LogLines lines) {
    this.stream = stream;
    this.lines = lines;
    // The first line may report that the process can't start any more threads.
    thread.prestartCoreThread();
  }

  @Override
  protected void append(ILoggingEvent event) {
    byte[] line = lines.encode(event);
    var written = new CountDownLatch(1);
    try {
      thread.execute(() -> {
        write(line);
        written.countDown();
      });
    } catch (RejectedExecutionException e) {
      dropped.incrementAndGet();
      return;
    }
    if (Logging.isFatal(event)) {
      var _ = Uninterruptibles.awaitUninterruptibly(written, EXIT_WAIT_MAX);
    } else if (!lagging && !Uninterruptibles.awaitUninterruptibly(written, WAIT_MAX)) {
      lagging = true;
    }
  }

  private void write(byte[] line) {
    if (!tryWrite(line)) {
      dropped.incrementAndGet();
    } else if (thread.getQueue().isEmpty()) {
      lagging = false;
      long count = dropped.get();
      if (count > 0 && tryWrite(lines.encode(droppedWarning(count)))) {
        dropped.addAndGet(-count);
      }
    }
  }

  private boolean tryWrite(byte[] line) {
    try {
      stream.write(line);
      stream.flush();
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private static ILoggingEvent droppedWarning(long count) {
    var warning = new LoggingEvent();
    warning.setLevel(Level.WARN);
    warning.setInstant(Instant.now());
    warning.setLoggerName(LogOutput.class.getName());
    warning.setMessage("dropped log lines because the output was blocked or full");
    warning.addKeyValuePair(new KeyValuePair("lines", count));
    return warning;
  }

  @Override
  public void stop() {
    super.stop();
    thread.shutdown();
    var _ = Uninterruptibles.awaitTerminationUninterruptibly(thread, EXIT_WAIT_MAX);
  }
}
