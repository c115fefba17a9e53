package dev.rowan.store.commit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.endpoint.Endpoint;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests replacing a shared database with a backup while an instance is running. */
final class RestoredDatabaseTest {
  private static final Duration END_MAX = Duration.ofSeconds(30);

  @TempDir Path directory;

  /** The row to be pruned was still the latest row of its key when the backup was taken. */
  @Test
  void storeStopsInsteadOfPruningRestoredDatabase() throws Exception {
    Endpoint.Sqlite served = (Endpoint.Sqlite) Endpoint.parse("", directory);
    try (SmallStore store = new SmallStore(directory)) {
      store.put("a", "1");
    }
    Path copy = Files.copy(served.file(), directory.resolve("backup.db"));
    CompletableFuture<Throwable> end = new CompletableFuture<>();
    try (RevisionLog log = served.open(true);
        RevisionLog backup = new Endpoint.Sqlite(copy).open(true)) {
      AtomicReference<RevisionLog> database = new AtomicReference<>(log);
      try (SmallStore store = new SmallStore(shared(database), end::complete)) {
        store.put("a", "2");
        store.compact(3);
        database.set(backup);

        assertThatThrownBy(() -> store.prune(1)).isSameAs(EtcdError.STOPPED.exception());
      }
      assertThat(end).succeedsWithin(END_MAX).isInstanceOf(LogException.Corrupt.class);
      assertThat(backup.rows(new long[] {RowId.of(2, 0)})).doesNotContainNull();
    }
  }

  private static RevisionLog shared(AtomicReference<RevisionLog> database) {
    return InterceptedLog.shared((method, arguments) -> {
      return switch (method.getName()) {
        case "close" -> null;
        default -> method.invoke(database.get(), arguments);
      };
    });
  }
}
