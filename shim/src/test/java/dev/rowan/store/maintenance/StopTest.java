package dev.rowan.store.maintenance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.store.commit.ChangedLog;
import dev.rowan.store.commit.SmallStore;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** CFG-4: a stop doesn't wait for the database. */
class StopTest {
  @TempDir Path folder;

  @Test
  @Timeout(30)
  void databaseThatDoesNotComeBackIsNotWaitedFor() throws Exception {
    CountDownLatch begun = new CountDownLatch(1);
    CountDownLatch end = new CountDownLatch(1);
    try (RevisionLog log = Endpoint.parse("", folder).open(true)) {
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

  /** The same log, except that one method ignores interrupts, as SQLite does. */
  private static RevisionLog defragmentingUntil(
      CountDownLatch end, CountDownLatch begun, RevisionLog log) throws LogException {
    return ChangedLog.of((method, arguments) -> {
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
