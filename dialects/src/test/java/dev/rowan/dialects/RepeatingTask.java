package dev.rowan.dialects;

import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Runs a step repeatedly on a dedicated thread until closed. */
public final class RepeatingTask implements AutoCloseable {
  private final AtomicInteger runs = new AtomicInteger();
  private final Thread thread;
  private volatile boolean closed;
  private volatile @Nullable Exception failure;

  public interface Step {
    void run() throws Exception;
  }

  public RepeatingTask(Step step) {
    thread =
        Thread.ofPlatform()
            .start(() -> {
              while (!closed) {
                try {
                  step.run();
                } catch (Exception e) {
                  failure = e;
                  return;
                }
                runs.incrementAndGet();
              }
            });
  }

  /**
   * Returns the number of completed runs.
   *
   * @throws IllegalStateException if a run failed, which stops the loop
   */
  public int runs() {
    if (failure != null) {
      throw new IllegalStateException(failure);
    }
    return runs.get();
  }

  @Override
  public void close() {
    closed = true;
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
