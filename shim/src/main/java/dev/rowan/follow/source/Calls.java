package dev.rowan.follow.source;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;

/** Waits for the calls of the source and of the store. */
public final class Calls {
  private Calls() {}

  /** Blocks until a call ends, and throws its rejection. */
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
