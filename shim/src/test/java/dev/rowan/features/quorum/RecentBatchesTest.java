package dev.rowan.features.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.RowId;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RecentBatchesTest {
  private static final Head FIRST = new Head(1, 1, -1, 1, 7);

  private final RecentBatches recent = new RecentBatches();
  private Head head = FIRST;

  private void add(int rowCount) {
    long revision = head.revision() + 1;
    List<LogRow> rows =
        IntStream.range(0, rowCount)
            .mapToObj(sub ->
                new LogRow(
                    RowId.of(revision, sub),
                    ByteString.copyFromUtf8("k"),
                    ByteString.EMPTY,
                    0,
                    0,
                    0))
            .toList();
    var batch = new Batch(revision, head.position(), head.token(), revision, -1, rows, List.of());
    recent.add(batch);
    head = head.after(batch);
  }

  @Test
  void manyTinyRowsEvictOlderBatches() {
    add(10_000);
    Head second = head;
    add(10_000);

    assertThat(recent.since(FIRST, head, Integer.MAX_VALUE)).isNull();
    assertThat(recent.since(second, head, Integer.MAX_VALUE)).isNotNull();
  }

  @Test
  void batchThatIsTooLargeToCacheLeavesNoGap() {
    add(1);
    Head second = head;
    add(10_001);
    Head third = head;
    add(1);

    assertThat(recent.since(FIRST, head, Integer.MAX_VALUE)).isNull();
    assertThat(recent.since(second, head, Integer.MAX_VALUE)).isNull();
    assertThat(recent.since(third, head, Integer.MAX_VALUE)).isNotNull();
  }
}
