package dev.rowan.features.mirror.source;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;

/** Waits for asynchronous calls to the source or the store. */
public final class BlockingCalls {
  private BlockingCalls() {}

  /** Blocks until a call completes, and rethrows its exception if it failed. */
  public static <R> R await(Future<R> call) throws InterruptedException {
    try {
      return call.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException rejection
          ? rejection
          : new IllegalStateException(e.getCause());
    }
  }
}
