package dev.rowan.store.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Ints;
import dev.rowan.dialects.RowId;
import dev.rowan.harness.Seed;
import dev.rowan.harness.Suite;
import dev.rowan.store.index.KeyIndex;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Suite.Seeds
class MissedEventsTest {
  private static final int LAST_REVISION = 300;

  @ParameterizedTest
  @ValueSource(ints = {1, 7, 100, 100_000})
  void limitedSearchesFindEachEventOnceAndEndWithWholeRevisions(int eventsMax) {
    Random random = new Random(Seed.get() + eventsMax);
    KeyIndex index = new KeyIndex();
    List<Long> written = new ArrayList<>();
    for (long revision = 1; revision <= LAST_REVISION; revision++) {
      int changes = 1 + random.nextInt(random.nextInt(20) == 0 ? 500 : 4);
      for (int sub = 0; sub < changes; sub++) {
        index.put(Ints.toByteArray(random.nextInt(2_000)), RowId.of(revision, sub), 0, 0);
        written.add(revision);
      }
    }
    index.publish(LAST_REVISION, -1, 1);

    List<Long> found = new ArrayList<>();
    for (long next = 1; next <= LAST_REVISION; ) {
      MissedEvents missed =
          MissedEvents.find(
              index.view(),
              UnsentEventsTest.watcher(),
              next,
              LAST_REVISION,
              eventsMax,
              () -> false);
      List<Long> revisions =
          IntStream.rangeClosed(1, missed.size()).mapToObj(missed::revisionBefore).toList();
      assertThat(revisions)
          .filteredOn(each -> each != missed.through())
          .hasSizeLessThanOrEqualTo(eventsMax);
      if (missed.size() <= eventsMax) {
        assertThat(missed.through()).isEqualTo(LAST_REVISION);
      }
      found.addAll(revisions);
      next = missed.through() + 1;
    }

    assertThat(found).isEqualTo(written);
  }

  @Test
  void searchOfLargeRevisionCoversNothingUnlessItIsAdmitted() {
    KeyIndex index = new KeyIndex();
    int events = 3 * UnsentEvents.EVENTS_MAX;
    for (int sub = 0; sub < events; sub++) {
      index.put(Ints.toByteArray(sub), RowId.of(2, sub), 0, 0);
    }
    index.publish(2, -1, 1);
    Watcher watcher = UnsentEventsTest.watcher();

    MissedEvents refused = MissedEvents.find(index.view(), watcher, 2, 2, 10, () -> false);
    MissedEvents admitted = MissedEvents.find(index.view(), watcher, 2, 2, 10, () -> true);

    assertThat(refused.size()).isZero();
    assertThat(refused.through()).isOne();
    assertThat(admitted.size()).isEqualTo(events);
    assertThat(admitted.through()).isEqualTo(2);
  }
}
