package dev.rowan.features.history;

import static dev.rowan.features.history.HistoryStoreTest.ALL;
import static dev.rowan.features.history.HistoryStoreTest.bytes;
import static dev.rowan.features.history.HistoryStoreTest.everything;
import static dev.rowan.features.history.HistoryStoreTest.past;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.dialects.Batches;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.proto.rowanpb.HistoryChangesRequest;
import dev.rowan.proto.rowanpb.HistoryRangeResponse;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.store.commit.SmallStore;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RevisionTimesTest {
  private static final Moment EARLY = Moment.newBuilder().setTimeMs(1_000).build();

  @TempDir Path directory;

  @Test
  void timestampsResolveToRevisions() throws Exception {
    try (SmallStore store = SmallStore.withHistory(directory)) {
      long begun = System.currentTimeMillis();
      store.put("a", "1");
      HistoryStore past = past(store, ALL);
      Moment now = Moment.newBuilder().setTimeMs(System.currentTimeMillis()).build();
      Moment early = Moment.newBuilder().setTimeMs(begun - 10_000).build();

      HistoryRangeResponse.Builder answer = past.range(everything().setAt(now).build());

      assertThat(answer.getAt().getRevision()).isEqualTo(2);
      assertThat(answer.getRows(0).getTimeMs()).isGreaterThanOrEqualTo(begun);
      assertThat(past.range(everything().setAt(early).build()).getAt().getRevision())
          .as("a store that is known from its beginning was empty")
          .isEqualTo(1);
    }
  }

  /**
   * Only the first change in each second has a timestamp. A query by start time includes the other
   * changes in that second, because they may have happened after the requested time.
   */
  @Test
  void queryByStartTimeIncludesChangesFromSameSecond() throws Exception {
    Instant second = Instant.now().minusSeconds(100);
    try (RevisionLog log = Endpoint.parse("", directory).open(true)) {
      log.keepHistory(List.of());
      Batches batches = new Batches(log.head());
      log.append(batches.at(second.minusSeconds(1), batches.put("a", "1")));
      log.append(batches.at(second, batches.put("a", "2")));
      log.append(batches.next(batches.put("a", "3")));
    }
    try (SmallStore store = SmallStore.withHistory(directory)) {
      HistoryStore past = past(store, ALL);

      assertThat(changedSince(past, second)).containsExactly(4L, 3L);
      assertThat(changedSince(past, second.plusMillis(999))).containsExactly(4L, 3L);
      assertThat(changedSince(past, second.plusSeconds(1))).isEmpty();
    }
  }

  @Test
  void queryCanStartWithinFirstSecondOfHistory() throws Exception {
    Instant second = Instant.now().minusSeconds(100);
    try (RevisionLog log = Endpoint.parse("", directory).open(true)) {
      Batches batches = new Batches(log.head());
      log.append(batches.next(batches.put("a", "1")));
      log.keepHistory(List.of());
      log.append(batches.at(second, batches.put("a", "2")));
      log.append(batches.next(batches.put("a", "3")));
    }
    try (SmallStore store = SmallStore.withHistory(directory)) {
      assertThat(changedSince(past(store, ALL), second.plusMillis(500))).containsExactly(4L, 3L);
    }
  }

  private static List<Long> changedSince(HistoryStore past, Instant time) throws Exception {
    Moment since = Moment.newBuilder().setTimeMs(time.toEpochMilli()).build();
    var request = HistoryChangesRequest.newBuilder().setKey(bytes("a")).setSince(since).build();
    return past.changes(request).getRowsList().stream()
        .map(row -> row.getKv().getModRevision())
        .toList();
  }

  /**
   * Future timestamps appear if the machine boots with its clock set ahead. All later changes then
   * have future timestamps too.
   */
  @Test
  void queryByTimeFailsIfNextRevisionHasFutureTimestamp() throws Exception {
    Instant now = Instant.now();
    try (RevisionLog log = Endpoint.parse("", directory).open(true)) {
      log.keepHistory(List.of());
      Batches batches = new Batches(log.head());
      log.append(batches.at(now.minusSeconds(100), batches.put("a", "1")));
      log.append(batches.at(now.plus(Duration.ofDays(365)), batches.put("a", "2")));
    }
    try (SmallStore store = SmallStore.withHistory(directory)) {
      HistoryStore past = past(store, ALL);
      Moment recent = Moment.newBuilder().setTimeMs(now.minusSeconds(1).toEpochMilli()).build();

      assertThatThrownBy(() -> past.range(everything().setAt(recent).build()))
          .hasMessageContaining("doesn't know which revision it had")
          .hasMessageContaining("such as 2");
      assertThat(past.range(everything().build()).getRows(0).getTimeMs()).isZero();
    }
  }

  @Test
  void timeBeforeStartOfHistoryIsRejected() throws Exception {
    try (SmallStore store = SmallStore.withHistory(directory)) {
      store.put("a", "1");
      store.put("a", "2");
      store.put("a", "3");
      store.compact(4);
      store.prune(10);
      var _ = store.expire(4, 10);
      HistoryStore past = past(store, ALL);

      assertThatThrownBy(() -> past.range(everything().setAt(EARLY).build()))
          .hasMessageContaining("1970-01-01T00:00:01Z is before the start of the history")
          .hasMessageContaining("complete from revision 4");
    }
  }

  @Test
  void queryForTimeBeforeHistoryWasEnabledIsRejected() throws Exception {
    try (SmallStore store = new SmallStore(directory)) {
      store.put("a", "1");
    }
    try (SmallStore store = SmallStore.withHistory(directory)) {
      HistoryStore past = past(store, ALL);

      assertThatThrownBy(() -> past.range(everything().setAt(EARLY).build()))
          .hasMessageContaining("doesn't know which revision it had at 1970-01-01T00:00:01Z")
          .hasMessageContaining("such as 1");
      store.put("a", "2");
      store.put("a", "3");
      assertThatThrownBy(() -> past.range(everything().setAt(EARLY).build()))
          .hasMessageContaining("doesn't know which revision")
          .hasMessageContaining("its history has timestamps from revision 3 (2");
    }
  }
}
