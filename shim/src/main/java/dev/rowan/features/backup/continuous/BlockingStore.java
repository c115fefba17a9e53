package dev.rowan.features.backup.continuous;

import dev.rowan.store.Store;
import dev.rowan.store.request.Command;
import dev.rowan.store.request.LinearizableRead;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/**
 * Calls a store and waits for the result. The store completes each call within its request timeout.
 */
final class BlockingStore {
  private BlockingStore() {}

  static void run(Store store, Command<?> command) throws IOException {
    await(store.submit(command));
  }

  /** Waits until the store's index contains every acknowledged write. */
  static void awaitCurrent(Store store) throws IOException {
    CompletableFuture<Boolean> current = new CompletableFuture<>();
    store.whenCurrent(
        LinearizableRead.of(() -> current.complete(true), current::completeExceptionally));
    await(current);
  }

  private static void await(CompletableFuture<?> call) throws IOException {
    try {
      call.get();
    } catch (ExecutionException e) {
      throw new IOException("the store is unavailable: " + e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    }
  }
}
