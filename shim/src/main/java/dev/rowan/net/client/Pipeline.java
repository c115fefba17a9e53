package dev.rowan.net.client;

import static java.util.Objects.requireNonNull;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.Uninterruptibles;
import dev.rowan.base.command.CommandException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/**
 * Runs a command's calls concurrently, so that the server commits many of them together. Results
 * are handled on the command's thread, in the order of the calls. Not thread-safe.
 */
public final class Pipeline implements AutoCloseable {
  private static final int CALLS_MAX = 64;

  /** Stays below what a server with little memory accepts at once. A larger call runs alone. */
  private static final long BYTES_MAX = 1 << 20;

  /** Blocking work, which returns what the command's thread does with its result. */
  public interface Call {
    Runnable run() throws CommandException;
  }

  private record Running(long bytes, FutureTask<Runnable> result) {}

  private final Queue<Running> running = new ArrayDeque<>();
  private long runningBytes;

  /**
   * Starts a call once there is room for it.
   *
   * @throws CommandException if an earlier call has failed
   */
  public void start(long bytes, Call call) throws CommandException {
    while (running.size() == CALLS_MAX
        || (!running.isEmpty() && runningBytes + bytes > BYTES_MAX)) {
      finishOldest();
    }
    var result = new FutureTask<>(call::run);
    running.add(new Running(bytes, result));
    runningBytes += bytes;
    Thread.ofVirtual().name("rowan-call").start(result);
  }

  private void finishOldest() throws CommandException {
    Running oldest = running.remove();
    runningBytes -= oldest.bytes;
    try {
      requireNonNull(Uninterruptibles.getUninterruptibly(oldest.result)).run();
    } catch (ExecutionException e) {
      Throwable cause = requireNonNull(e.getCause());
      Throwables.throwIfInstanceOf(cause, CommandException.class);
      Throwables.throwIfUnchecked(cause);
      throw new IllegalStateException(e);
    }
  }

  /** Handles the results of all started calls, even after a failure, and throws the first one. */
  @Override
  public void close() throws CommandException {
    if (!running.isEmpty()) {
      try (Pipeline _ = this) {
        finishOldest();
      }
    }
  }
}
