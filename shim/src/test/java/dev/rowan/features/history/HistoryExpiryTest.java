package dev.rowan.features.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.base.memory.MemoryPool;
import dev.rowan.dialects.Batches;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.store.commit.InterceptedLog;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.host.Clock;
import dev.rowan.store.model.HistoryConfig;
import dev.rowan.store.model.HistoryExclusions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HistoryExpiryTest {
  @TempDir Path directory;

  /**
   * Fills the history with values of one key that were written a minute ago, starting at revision
   * 2.
   */
  private void fill(int values) throws LogException {
    try (RevisionLog log = Endpoint.parse("", directory).open(true)) {
      History history = log.keepHistory(List.of());
      Batches batches = new Batches(log.head());
      LogRow[] rows =
          IntStream.rangeClosed(0, values)
              .mapToObj(i -> batches.put("a", "value " + i))
              .toArray(LogRow[]::new);
      log.append(batches.at(Instant.now().minusSeconds(60), rows));
      log.append(batches.compact(batches.head().revision()));
      for (int moved = 0; moved < values; moved += 100) {
        history.move(
            Arrays.stream(rows, moved, moved + 100).mapToLong(LogRow::id).toArray(),
            Arrays.stream(rows, moved, moved + 100).mapToLong(row -> row.revision() + 1).toArray());
      }
    }
  }

  /**
   * Fills the history with one row for each of the last {@code hours} hours. The final put has the
   * timestamp {@code newest}.
   */
  private void fillHours(int hours, Instant newest) throws LogException {
    try (RevisionLog log = Endpoint.parse("", directory).open(true)) {
      History history = log.keepHistory(List.of());
      Batches batches = new Batches(log.head());
      List<LogRow> rows = new ArrayList<>();
      for (int i = hours; i > 0; i--) {
        LogRow row = batches.put("a", "value");
        log.append(batches.at(Instant.now().minus(Duration.ofHours(i)), row));
        rows.add(row);
      }
      log.append(batches.at(newest, batches.put("a", "newest")));
      log.append(batches.compact(batches.head().revision()));
      history.move(
          rows.stream().mapToLong(LogRow::id).toArray(),
          rows.stream().mapToLong(row -> row.revision() + 1).toArray());
    }
  }

  /**
   * Returns a {@link SteadyClock} that has already run long enough without a jump for expiry to
   * rely on it.
   */
  private static SteadyClock steadyClock() {
    AtomicLong earlierMillis = new AtomicLong(SteadyClock.STEADY_AFTER.toMillis());
    SteadyClock clock =
        new SteadyClock(
            () -> System.currentTimeMillis() - earlierMillis.get(),
            () -> System.nanoTime() - 1_000_000 * earlierMillis.get());
    earlierMillis.set(0);
    return clock;
  }

  private static HistoryExpiry expiry(
      SmallStore store,
      @Nullable HistoryConfig config,
      Executor readers,
      ScheduledThreadPoolExecutor timer,
      SteadyClock clock) {
    return new HistoryExpiry(
        store.log,
        store.state.index(),
        config,
        store.sequencer,
        store.writer.health()::foundNoSpace,
        () -> true,
        readers,
        timer,
        clock);
  }

  private static HistoryConfig config(Duration retention, long quotaBytes) {
    return new HistoryConfig(retention, quotaBytes, new HistoryExclusions(List.of()));
  }

  private static History history(SmallStore store) {
    return Objects.requireNonNull(store.log.history());
  }

  @Test
  void rowsAreDeletedAfterRetentionPeriod() throws Exception {
    fill(600);
    try (SmallStore store = SmallStore.withHistory(directory);
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1)) {
      assertThat(history(store).state().bytes()).isPositive();
      HistoryConfig config = config(Duration.ofMillis(1), Long.MAX_VALUE);
      HistoryExpiry expiry = expiry(store, config, timer, timer, steadyClock());

      await()
          .until(() -> {
            expiry.check();
            return history(store).state().bytes() == 0;
          });
    }
  }

  @ParameterizedTest
  @CsvSource({
    // The columns are the retention in hours, the quota, the hours reached, and the verdict.
    "100, 1000, 10, false",
    "4, 1000, 4, false",
    "100, 1, 0, true"
  })
  void historyIsShortenedOnlyIfItLosesChangesWithinItsRetention(
      int retention, long quota, long hours, boolean shortened) throws Exception {
    fillHours(10, Instant.now().minusSeconds(60));
    try (SmallStore store = SmallStore.withHistory(directory);
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1)) {
      HistoryExpiry expiry =
          expiry(store, config(Duration.ofHours(retention), quota), timer, timer, steadyClock());

      await()
          .untilAsserted(() -> {
            expiry.check();
            HistoryReach reach = expiry.reach();
            assertThat(Duration.ofMillis(reach.millis(System.currentTimeMillis())).toHours())
                .isEqualTo(hours);
            assertThat(reach.shortened()).isEqualTo(shortened);
          });
    }
  }

  @Test
  void oldestRowsAreDeletedWhileHistoryExceedsQuota() throws Exception {
    fill(3_000);
    try (SmallStore store = SmallStore.withHistory(directory);
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1)) {
      long quota = history(store).state().bytes() / 2;
      HistoryConfig config = config(Duration.ofDays(1), quota);

      expiry(store, config, timer, timer, steadyClock()).check();

      await().until(() -> history(store).state().bytes() <= quota);
      History.State left = history(store).state();
      assertThat(left.bytes()).isPositive();
      HistoryStore past =
          new HistoryStore(
              store.log,
              store.state.index(),
              store.state.values(),
              null,
              MemoryPool.ofProcess(),
              Clock.SYSTEM);
      assertThat(HistoryModel.read(past, left.completeFrom(), 10))
          .containsExactly("a=value " + (left.completeFrom() - 2));
    }
  }

  /**
   * If expiry paused between steps, constant writes could grow the history faster than expiry
   * shrinks it.
   */
  @Test
  void historyOverQuotaShrinksWithoutPauses() throws Exception {
    fill(3_000);
    try (SmallStore store = SmallStore.withHistory(directory);
        ScheduledThreadPoolExecutor reader = new ScheduledThreadPoolExecutor(1);
        ScheduledThreadPoolExecutor pauses = new ScheduledThreadPoolExecutor(1)) {
      pauses.shutdown();
      HistoryConfig config = config(Duration.ofDays(1), 1);

      expiry(store, config, reader, pauses, steadyClock()).check();

      await().until(() -> history(store).state().bytes() == 0);
    }
  }

  @Test
  void oldestRowsAreDeletedWhenWritesRunOutOfSpace() throws Exception {
    fill(3_000);
    RevisionLog log = Endpoint.parse("", directory).open(true);
    RevisionLog full =
        InterceptedLog.of((method, arguments) -> {
          if (method.getName().equals("append")) {
            throw new LogException.Full("expected by the test", new IOException());
          }
          return method.invoke(log, arguments);
        });
    try (SmallStore store = new SmallStore(full);
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1)) {
      long before = history(store).state().bytes();
      HistoryConfig config = config(Duration.ofDays(1), Long.MAX_VALUE);
      assertThatThrownBy(() -> store.put("b", "1")).hasMessageContaining("space exceeded");

      expiry(store, config, timer, timer, steadyClock()).check();

      await().until(() -> history(store).state().bytes() <= before * 9 / 10);
      assertThat(history(store).state().bytes()).isPositive();
    }
  }

  /** In a store that is older than the retention period, some rows are always due to expire. */
  @Test
  void quotaIsEnforcedWhileRowsAreAlsoExpiringByAge() throws Exception {
    fillHours(600, Instant.now());
    try (SmallStore store = SmallStore.withHistory(directory);
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1)) {
      long quota = history(store).state().bytes() / 4;
      HistoryExpiry expiry =
          expiry(store, config(Duration.ofHours(590), quota), timer, timer, steadyClock());

      expiry.check();

      await().until(() -> history(store).state().bytes() <= quota);
      await().until(() -> expiry.bytes() == history(store).state().bytes());
    }
  }

  @Test
  void rowsExpireAfterOneDayWhenHistoryIsDisabled() throws Exception {
    fillHours(30, Instant.now());
    try (SmallStore store = SmallStore.withHistory(directory);
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1)) {
      expiry(store, null, timer, timer, steadyClock()).check();

      await().until(() -> history(store).state().completeFrom() > 2);
      assertThat(history(store).state().bytes()).isPositive();
    }
  }

  /** Just after a boot, the system clock may be years ahead. */
  @Test
  void nothingExpiresUntilClockIsTrusted() throws Exception {
    fillHours(30, Instant.now());
    try (SmallStore store = SmallStore.withHistory(directory);
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1)) {
      History.State before = history(store).state();
      SteadyClock clock = new SteadyClock(System::currentTimeMillis, System::nanoTime);
      HistoryConfig config = config(Duration.ofMillis(1), Long.MAX_VALUE);

      expiry(store, config, Runnable::run, timer, clock).check();

      store.expire(0, 1); // This call waits for any task that the expiry check has submitted.
      assertThat(history(store).state()).isEqualTo(before);
    }
  }

  @Test
  void timestampsInTheFutureAreCleared() throws Exception {
    fillHours(2, Instant.now().plus(Duration.ofDays(3_650)));
    try (SmallStore store = SmallStore.withHistory(directory);
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1)) {
      HistoryConfig config = config(Duration.ofDays(1), Long.MAX_VALUE);

      expiry(store, config, timer, timer, steadyClock()).check();

      await().until(() -> history(store).times(new long[] {4})[0] == 0);
      assertThat(history(store).times(new long[] {3})[0]).isPositive();
    }
  }
}
