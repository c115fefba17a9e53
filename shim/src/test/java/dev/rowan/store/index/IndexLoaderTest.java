package dev.rowan.store.index;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RowId;
import dev.rowan.store.commit.InterceptedLog;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class IndexLoaderTest {
  @Test
  void failedReloadReturnsOnlyAfterTheSorterHasFinished() {
    var sorting = new CompletableFuture<Runnable>();
    var outage = new LogException.Unavailable("connection lost", new IOException());
    CommitLog log =
        InterceptedLog.of((_, arguments) -> {
          var visitor = (CommitLog.LoadVisitor) arguments[0];
          for (int revision = 1; !sorting.isDone(); revision++) {
            visitor.row(RowId.of(revision, 0), new byte[1000], 1, revision, 0, 0);
          }
          throw outage;
        });
    var reload =
        new FutureTask<>(() -> IndexLoader.load(log, new KeyIndex(), _ -> {}, sorting::complete));

    Thread writer = Thread.ofPlatform().start(reload);

    await()
        .until(() ->
            reload.isDone() || (sorting.isDone() && writer.getState() == Thread.State.WAITING));
    assertThat(reload).isNotDone();
    sorting.join().run();
    assertThatThrownBy(reload::get).cause().isSameAs(outage);
  }
}
