package dev.rowan.dialects;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongPredicate;

/**
 * Provides the log under test. Each group of contract tests is an interface that extends this one.
 */
public interface LogFixture {
  /** Opens another handle to this test's log. Every call opens the same log. */
  RevisionLog open() throws LogException;

  /** Returns the open log, which is empty at the start of each test. */
  RevisionLog log();

  /** Returns the builder for the log's next batches. */
  Batches batches();

  void reopen() throws LogException;

  /**
   * Waits until the log's used size satisfies the predicate, because a database may update its
   * statistics with a delay.
   */
  default void awaitInUse(LongPredicate expected) {
    await().atMost(Duration.ofSeconds(60)).until(() -> expected.test(log().size().bytesInUse()));
  }

  /** Appends the rows, and then moves all of them into the history. */
  default History move(List<LogRow> all, long end) throws LogException {
    log().append(batches().next(all));
    History history = log().keepHistory(List.of());
    int moved = 0;
    while (moved < all.size()) {
      List<LogRow> some = all.subList(moved, Math.min(all.size(), moved + 1000));
      long[] ids = some.stream().mapToLong(LogRow::id).toArray();
      moved += history.move(ids, Arrays.stream(ids).map(_ -> end).toArray());
    }
    return history;
  }
}
