package dev.rowan.store.failover;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.base.memory.PoolSize;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Batches;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.failover.BatchRange;
import dev.rowan.harness.Seed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ReplayBufferTest {
  private static final Duration AGE_MAX = Duration.ofSeconds(60);
  private static final Head FIRST = new Head(1, 1, -1, 0, 7);

  private final ReplayBuffer buffer =
      new ReplayBuffer(new MemoryPool(new PoolSize(32 << 20, 8 << 20, 4 * 4_000)), AGE_MAX);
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
  void rowsAreReplayedUnchangedWhileTheirMemoryIsReused() {
    Random random = new Random(Seed.get());
    List<Head> before = new ArrayList<>();
    List<Batch> added = new ArrayList<>();
    long nanos = 0;
    for (int i = 0; i < 2_000; i++) {
      before.add(batches.head());
      List<LogRow> rows = new ArrayList<>();
      for (int sub = 0, count = random.nextInt(4); sub < count; sub++) {
        long id = RowId.of(batches.head().revision() + 1, sub);
        ByteString key = randomBytes(random, 1 + random.nextInt(40));
        ByteString value = randomBytes(random, random.nextBoolean() ? 0 : random.nextInt(1_000));
        rows.add(new LogRow(id, key, value, random.nextLong(), i + 1, random.nextLong()));
      }
      added.add(batches.next(rows));
      // The pauses make each batch a replay step of its own, and some exceed the age limit.
      nanos += Duration.ofSeconds(random.nextInt(10) == 0 ? 45 : 1).toNanos();
      buffer.add(BatchRange.of(before.getLast(), added.getLast()), nanos, 0);

      assertThat(buffer.after(before.getLast())).isNotNull();
      for (int earlier = Math.max(0, i - 20); earlier <= i; earlier++) {
        ReplayBuffer.Entry step = buffer.after(before.get(earlier));
        if (step != null) {
          assertThat(step.span()).isEqualTo(BatchRange.of(before.get(earlier), added.get(earlier)));
        }
      }
    }
  }

  private static ByteString randomBytes(Random random, int count) {
    byte[] bytes = new byte[count];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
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
