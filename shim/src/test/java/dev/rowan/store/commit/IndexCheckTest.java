package dev.rowan.store.commit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class IndexCheckTest {
  @TempDir Path folder;
  private final AtomicInteger serverChanges = new AtomicInteger();
  private final AtomicInteger reloads = new AtomicInteger();

  @ParameterizedTest
  @CsvSource({"false, 0", "true, 1"})
  void indexIsReloadedOnlyIfTheNewServerLacksAPruning(boolean lacks, int expected)
      throws Exception {
    var prunes = new AtomicBoolean(true);
    RevisionLog file = Endpoint.parse("", folder).open(true);
    RevisionLog log =
        ChangedLog.of((method, arguments) ->
            method.getName().equals("prune") && !prunes.get()
                ? null
                : method.invoke(file, arguments));
    try (var store = new SmallStore(log)) {
      store.put("a", "1");
      store.put("a", "2");
      store.put("b", "1");
      store.compact(store.view().revision());
      prunes.set(!lacks);
      store.prune(100);
      var check = new IndexCheck(log, store.state, serverChanges::get, SmallStore.host());
      assertThat(check.isDue()).isFalse();

      serverChanges.incrementAndGet();
      assertThat(check.isDue()).isTrue();
      check.run(() -> CompletableFuture.completedFuture(reloads.incrementAndGet())).join();

      assertThat(reloads).hasValue(expected);
      assertThat(check.isDue()).isFalse();
    }
  }
}
