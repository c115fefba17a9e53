package dev.rowan.backup.continuous;

import dev.rowan.store.Store;
import dev.rowan.store.apply.Command;
import dev.rowan.store.commit.ReadGate;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/** Calls of a store for threads that may block. The store ends each within its request timeout. */
final class Calls {
  private Calls() {}

  static void run(Store store, Command<?> command) throws IOException {
    await(store.sequencer().submit(command));
  }

  /** Waits until the store's index has every acknowledged write. */
  static void awaitCurrent(Store store) throws IOException {
    CompletableFuture<Boolean> current = new CompletableFuture<>();
    store.whenCurrent(
        ReadGate.Read.of(() -> current.complete(true), current::completeExceptionally));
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
