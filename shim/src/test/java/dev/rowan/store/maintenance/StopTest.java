package dev.rowan.store.maintenance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.store.commit.InterceptedLog;
import dev.rowan.store.commit.SmallStore;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that shutdown doesn't wait for the database (CFG-4). */
class StopTest {
  @TempDir Path directory;

  @Test
  @Timeout(30)
  void shutdownDoesNotWaitForHungDatabaseCall() throws Exception {
    CountDownLatch begun = new CountDownLatch(1);
    CountDownLatch end = new CountDownLatch(1);
    try (RevisionLog log = Endpoint.parse("", directory).open(true)) {
      SmallStore store = new SmallStore(defragmentingUntil(end, begun, log));
      CompletableFuture<Boolean> answer = store.sequencer.runBetweenBatches(store.log::defragment);
      begun.await();

      store.sequencer.close();

      assertThat(store.sequencer.stopped()).isFalse();
      assertThatThrownBy(() -> store.put("a", "1")).hasMessageContaining("server stopped");
      end.countDown();
      SmallStore.await(answer);
      store.sequencer.close();
      assertThat(store.sequencer.stopped()).isTrue();
    }
  }

  /**
   * Wraps a log so that its {@code defragment} method blocks and ignores interrupts, as SQLite
   * does.
   */
  private static RevisionLog defragmentingUntil(
      CountDownLatch end, CountDownLatch begun, RevisionLog log) throws LogException {
    return InterceptedLog.of((method, arguments) -> {
      if (method.getName().equals("defragment")) {
        begun.countDown();
        awaitAll(end);
        return false;
      }
      return method.invoke(log, arguments);
    });
  }

  private static void awaitAll(CountDownLatch end) {
    while (end.getCount() > 0) {
      try {
        end.await();
      } catch (InterruptedException e) {
        assertThat(end.getCount()).isPositive();
      }
    }
  }
}
