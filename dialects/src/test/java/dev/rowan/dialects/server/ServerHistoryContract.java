package dev.rowan.dialects.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.History;
import dev.rowan.dialects.History.Gap.Kind;
import dev.rowan.dialects.LoadedLog;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogFixture;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.RevisionLog;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The contract for a history that is shared by several instances, some of which may run older
 * versions.
 */
public interface ServerHistoryContract extends LogFixture {
  Logger LOG = LoggerFactory.getLogger(ServerHistoryContract.class);

  /** Returns the name of this test's database. */
  String databaseName();

  /** Runs statements in the named database, or outside any test database if the name is empty. */
  void execute(String databaseName, String sql) throws SQLException;

  @Test
  default void instancesEnablingHistoryConcurrentlyShareOneHistory() throws Exception {
    Callable<History.State> keep =
        () -> {
          try (RevisionLog opened = open()) {
            return opened.keepHistory(List.of()).state();
          }
        };

    try (ExecutorService threads = Executors.newFixedThreadPool(3)) {
      for (Future<History.State> state : threads.invokeAll(List.of(keep, keep, keep))) {
        assertThat(state.get()).isEqualTo(new History.State(1, 0, List.of()));
      }
    }
  }

  /** Restoring a dump replaces only the tables that the dump contains. */
  @Test
  default void restoringDumpWithoutHistoryDiscardsOldHistory() throws Exception {
    LogRow row = batches().put("a", "1");
    long[] ids = {row.id()};
    log().append(batches().next(row, batches().put("a", "2")));
    log().append(batches().compact(3));
    log().keepHistory(List.of()).move(ids, new long[] {3});
    execute(
        databaseName(),
        "UPDATE store SET schema_version = 1, pruned_revision = 0;"
            + "DELETE FROM rowan_schema_history WHERE version = '2';"
            + ("INSERT INTO log VALUES (" + row.id() + ", 'a', 2, 1, 0, '1')"));
    reopen();

    History history = log().keepHistory(List.of());

    assertThat(history.state()).isEqualTo(new History.State(1, 0, List.of()));
    assertThat(history.rows(ids)).containsExactly((LogRow) null);
    history.move(ids, new long[] {3});
    assertThat(history.rows(ids)).containsExactly(row);
  }

  /** The pruning instance opened the store before the history was enabled. */
  @Test
  default void pruningByAnotherInstanceLeavesGapInHistory() throws Exception {
    LogRow first = batches().put("a", "1");
    LogRow second = batches().put("a", "2");
    try (RevisionLog other = open()) {
      log().append(batches().next(first, second, batches().put("a", "3")));
      log().append(batches().compact(4));
      History history = log().keepHistory(List.of());
      assertThat(other.history()).isNull();
      assertThat(history.state().completeFrom()).isEqualTo(1);

      // Read the head, as a running instance does periodically.
      assertThat(other.head()).isEqualTo(batches().head());
      other.prune(new long[] {first.id()});

      assertThat(history.state().completeFrom()).isEqualTo(4);
      assertThat(other.history()).isNotNull();
    }
  }

  /**
   * Instances of older versions keep running until they are upgraded, and are unaware of the
   * history.
   */
  @Test
  default void historyDetectsRowsPrunedByOlderVersion() throws Exception {
    LogRow first = batches().put("a", "1");
    LogRow second = batches().put("a", "2");
    log().append(batches().next(first, second, batches().put("a", "3")));
    log().append(batches().compact(4));
    History history = log().keepHistory(List.of());
    execute(
        databaseName(),
        "DELETE FROM log WHERE id = " + second.id() + "; UPDATE store SET pruned_revision = 3");

    history.move(new long[] {first.id()}, new long[] {3});

    assertThat(history.state().completeFrom()).isEqualTo(4);
  }

  /**
   * Rows aren't always pruned in id order. A rarely changed key's row can become obsolete after
   * newer rows have already been moved to the history.
   */
  @Test
  default void historyDetectsRowPrunedOutOfOrderByOlderVersion() throws Exception {
    LogRow first = batches().put("a", "1");
    LogRow second = batches().put("b", "1");
    log().append(batches().next(first, second, batches().put("b", "2"), batches().put("a", "2")));
    log().append(batches().compact(5));
    History history = log().keepHistory(List.of());
    history.move(new long[] {second.id()}, new long[] {4});
    execute(databaseName(), "DELETE FROM log WHERE id = " + first.id());
    assertThat(history.state().completeFrom()).isEqualTo(1);

    history.move(new long[] {first.id(), second.id()}, new long[] {5, 4});

    assertThat(history.state().completeFrom()).isEqualTo(5);
  }

  /** During a rolling restart, instances can have different lists of excluded prefixes. */
  @Test
  default void prefixThatOneInstanceStillDropsIsNeverReportedAsComplete() throws Exception {
    ByteString some = ByteString.copyFromUtf8("some/");
    log().append(batches().next(batches().put("some/a", "1"), batches().put("some/a", "2")));
    log().append(batches().compact(3));
    History old = log().keepHistory(List.of(some));
    try (RevisionLog other = open()) {
      History upgraded = other.keepHistory(List.of());
      assertThat(upgraded.state().excluded()).isEmpty();
      assertThat(upgraded.state().gaps()).containsExactly(new History.Gap(Kind.OMITTED, some, 3));

      old.exclude(List.of(some));

      assertThat(upgraded.state().excluded()).containsExactly(some);
      assertThat(upgraded.state().completeFrom()).isEqualTo(1);
    }
  }

  /** Two instances may briefly both consider themselves responsible for pruning. */
  @Test
  default void rowsMovedByTwoInstancesAreStoredOnlyOnce() throws Exception {
    List<LogRow> rows = new ArrayList<>();
    for (int i = 0; i < 3_000; i++) {
      rows.add(batches().put("key" + i, "value"));
    }
    log().append(batches().next(rows));
    long[] ids = rows.stream().mapToLong(LogRow::id).toArray();
    log().keepHistory(List.of());
    try (RevisionLog other = open();
        ExecutorService threads = Executors.newFixedThreadPool(2)) {
      Callable<Integer> mine = () -> moveAll(log(), ids);
      Callable<Integer> theirs = () -> moveAll(other, ids);
      for (Future<Integer> moved : threads.invokeAll(List.of(mine, theirs))) {
        assertThat(moved.get()).isEqualTo(ids.length);
      }
    }

    History history = Objects.requireNonNull(log().history());
    assertThat(history.rows(ids)).isEqualTo(rows);
    long bytes = rows.stream().mapToLong(row -> row.key().size() + row.value().size()).sum();
    assertThat(history.state()).isEqualTo(new History.State(1, bytes, List.of()));
    assertThat(LoadedLog.from(log()).rows()).isEmpty();
  }

  private static int moveAll(RevisionLog log, long[] ids) throws LogException {
    History history = Objects.requireNonNull(log.history());
    int moved = 0;
    while (moved < ids.length) {
      long[] some = Arrays.copyOfRange(ids, moved, moved + 100);
      try {
        history.move(some, Arrays.stream(some).map(_ -> 9_000).toArray());
        moved += some.length;
      } catch (LogException.Unavailable e) {
        LOG.trace("the other's transaction was first", e);
      }
    }
    return moved;
  }
}
