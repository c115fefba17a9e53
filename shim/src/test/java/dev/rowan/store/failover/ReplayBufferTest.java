package dev.rowan.store.failover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Batches;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.failover.BatchRange;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReplayBufferTest {
  private static final Duration AGE_MAX = Duration.ofSeconds(60);
  private static final Head FIRST = new Head(1, 1, -1, 0, 7);

  private final ReplayBuffer buffer = new ReplayBuffer(4_000, AGE_MAX);
  private final Batches batches = new Batches(FIRST);

  /** Adds a batch with one row, and returns the log head from before that batch. */
  private Head add(int valueBytes, Duration time) {
    Head before = batches.head();
    Batch batch = batches.next(batches.put("key", "x".repeat(valueBytes)));
    buffer.add(BatchRange.of(before, batch), time.toNanos(), 0);
    return before;
  }

  private List<Long> positionsAfter(Head head) {
    ReplayBuffer.Entry step = buffer.after(head);
    return step == null ? List.of() : step.span().heads().stream().map(Head::position).toList();
  }

  @Test
  void batchesAreReplayedInOneSecondGroups() {
    add(1, Duration.ZERO);
    Head second = add(1, Duration.ofMillis(100));
    add(1, Duration.ofMillis(900));
    Head fourth = add(1, Duration.ofMillis(1_100));

    assertThat(positionsAfter(second)).containsExactly(3L, 4L);
    assertThat(positionsAfter(fourth)).containsExactly(5L);
    assertThat(positionsAfter(batches.head())).isEmpty();
  }

  @Test
  void nothingIsReplayedIfLogHasDiverged() {
    add(1, Duration.ZERO);
    Head second = add(1, Duration.ZERO);

    assertThat(positionsAfter(new Head(2, 2, -1, second.token() + 1, 7))).isEmpty();
  }

  @Test
  void oldestBatchesAreEvictedAtSizeAndAgeLimits() {
    add(2_000, Duration.ZERO);
    Head second = add(2_000, Duration.ZERO);
    assertThat(positionsAfter(FIRST)).isEmpty();
    assertThat(positionsAfter(second)).containsExactly(3L);

    add(1, AGE_MAX.plusSeconds(1));
    assertThat(positionsAfter(second)).isEmpty();
  }

  @Test
  void changesThatOverflowBufferAreNeverPartiallyReplayed() {
    Batch large = batches.next(batches.put("a", "x".repeat(5_000)));
    Head middle = batches.head();
    Batch small = batches.next(batches.put("b", ""));
    Head paged = new Head(1, 2, -1, 0, 7);

    buffer.add(FIRST, new CommitLog.Changes(paged, large.rows(), List.of(), true), 0, 0);
    List<Head> heads = List.of(middle, batches.head());
    buffer.add(
        paged, new CommitLog.Changes(batches.head(), small.rows(), List.of(), false, heads), 0, 0);

    assertThat(positionsAfter(FIRST)).isEmpty();
  }
}
