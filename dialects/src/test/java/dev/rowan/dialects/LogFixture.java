package dev.rowan.dialects;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongPredicate;

/** The log of one test. Each topic of the log's contract is an interface over it. */
public interface LogFixture {
  /** Opens the log of this test once more. Every call opens the same log. */
  RevisionLog open() throws LogException;

  /** The open log, which is fresh at the start of the test. */
  RevisionLog log();

  /** Makes the log's next batches. */
  Batches batches();

  void reopen() throws LogException;

  /** A database may update its statistics later. */
  default void awaitInUse(LongPredicate expected) {
    await().atMost(Duration.ofSeconds(60)).until(() -> expected.test(log().size().bytesInUse()));
  }

  /** Appends the rows, and moves all of them. */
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
