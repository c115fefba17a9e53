package dev.rowan.dialects.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.Batches;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LoadedLog;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.ScannedLog;
import dev.rowan.dialects.failover.FailoverLog;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The contract for reads that start while a tool such as pg_repack or gh-ost replaces a table with
 * a copy. The copied rows are invisible to a snapshot that was taken before they were copied.
 */
public abstract class OnlineRebuildContract {
  @AutoClose protected final ExecutorService threads = Executors.newCachedThreadPool();
  @AutoClose protected FailoverLog log;
  protected Head empty;

  protected abstract FailoverLog open() throws Exception;

  protected abstract Connection connect() throws SQLException;

  /** Blocks all other access to the table. */
  protected abstract void lock(Statement tool, String table) throws SQLException;

  /** Replaces the locked table's rows with copies, and releases the lock. */
  protected abstract void replace(Statement tool, String table) throws Exception;

  protected abstract long blockedSessions() throws SQLException;

  @BeforeEach
  final void fill() throws Exception {
    log = open();
    empty = log.head();
    Batches batches = new Batches(empty);
    MetaRow user = new MetaRow("user", ByteString.copyFromUtf8("root"), ByteString.EMPTY);
    log.append(batches.next(List.of(batches.put("a", "1")), user));
  }

  @ParameterizedTest
  @ValueSource(strings = {"store", "head", "log", "meta"})
  void loadIsComplete(String table) throws Exception {
    assertUnaffectedByRebuild(table, () -> LoadedLog.from(log));
  }

  @ParameterizedTest
  @ValueSource(strings = {"log", "meta"})
  void scanIsComplete(String table) throws Exception {
    assertUnaffectedByRebuild(table, () -> ScannedLog.from(log));
  }

  @ParameterizedTest
  @ValueSource(strings = {"head", "log", "meta"})
  void changesAreComplete(String table) throws Exception {
    assertUnaffectedByRebuild(table, () -> log.changesSince(empty, 10));
  }

  @Test
  void metaRowsAreComplete() throws Exception {
    assertUnaffectedByRebuild("meta", () -> log.metaRows(empty, "user"));
  }

  protected final <T> void assertUnaffectedByRebuild(String table, Callable<T> read)
      throws Exception {
    T expected = read.call();
    try (Connection connection = connect();
        Statement tool = connection.createStatement()) {
      lock(tool, table);
      Future<T> actual = threads.submit(read);
      awaitBlocked(1);

      replace(tool, table);

      assertThat(actual.get()).isNotNull().isEqualTo(expected);
    }
  }

  protected final void awaitBlocked(int sessions) {
    await().pollInterval(Duration.ofMillis(10)).until(() -> blockedSessions() == sessions);
  }
}
