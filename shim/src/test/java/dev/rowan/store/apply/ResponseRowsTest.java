package dev.rowan.store.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.host.Clock;
import dev.rowan.store.host.MemoryBudget;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ResponseRowsTest {
  private static final int ROWS = 2 * ResponseRows.LOCAL_PIECE_ROWS + 1;

  @TempDir Path directory;
  private final AtomicInteger pieces = new AtomicInteger();
  private final long[] ids = LongStream.rangeClosed(2, ROWS + 1).map(r -> RowId.of(r, 0)).toArray();
  private RevisionLog log;
  private ValueCache values;

  @BeforeEach
  void fill() throws Exception {
    log = Endpoint.parse("", directory).open(true);
    values = new ValueCache(log, MemoryBudget.ofHeap(), Clock.SYSTEM);
    for (long id : ids) {
      values.add(new Change(id, row(id), 0));
    }
  }

  @AfterEach
  void close() {
    log.close();
  }

  private static KeyValue row(long id) {
    return KeyValue.newBuilder().setKey(key(id)).setVersion(1).build();
  }

  private static ByteString key(long id) {
    return ByteString.copyFromUtf8("key" + id);
  }

  @Test
  void rowsAreReadInOrderAndProgressIsReportedAfterEachChunk() throws Exception {
    try (ResponseRows rows = new ResponseRows(values, pieces::incrementAndGet)) {
      assertThat(rows.read(ids))
          .extracting(KeyValue::getKey)
          .containsExactlyElementsOf(LongStream.of(ids).mapToObj(ResponseRowsTest::key).toList());
    }
    assertThat(pieces).hasValue(3);
  }

  @Test
  void oversizedResponseIsRejectedBeforeItIsFullyRead() {
    try (ResponseRows rows = new ResponseRows(values, pieces::incrementAndGet, 1_000)) {
      assertThatThrownBy(() -> rows.read(ids))
          .isInstanceOf(StatusRuntimeException.class)
          .hasMessageMatching(
              "RESOURCE_EXHAUSTED: grpc: trying to send message larger than max \\(\\d+ vs."
                  + " 1000\\)");
    }
    assertThat(pieces).hasValue(0);
  }

  @Test
  void secondResponseIsRejectedUntilTheFirstReleasesItsMemory() throws Exception {
    long bytes = ValueCache.heapBytes(values.cached(ids));
    try (ResponseRows first = new ResponseRows(values, pieces::incrementAndGet)) {
      assertThat(first.read(ids)).hasSize(ROWS);
      try (ResponseRows second = new ResponseRows(values, pieces::incrementAndGet, 2 * bytes - 1)) {
        assertThatThrownBy(() -> second.read(ids))
            .hasMessage("UNKNOWN: etcdserver: too many requests");
      }
    }
    try (ResponseRows second = new ResponseRows(values, pieces::incrementAndGet, 2 * bytes - 1)) {
      assertThat(second.read(ids)).hasSize(ROWS);
    }
  }

  @Test
  void smallResponseSucceedsWhileLargeResponsesUseAllMemory() throws Exception {
    long bytes = ValueCache.heapBytes(values.cached(ids));
    try (ResponseRows large = new ResponseRows(values, () -> {}, bytes);
        ResponseRows small = new ResponseRows(values, () -> {}, bytes)) {
      assertThat(large.read(ids)).hasSize(ROWS);

      assertThat(small.read(new long[] {ids[0]})).containsExactly(row(ids[0]));
    }
  }

  @Test
  void reservedRowsAreCountedOnceWhenTheyAreRead() throws Exception {
    try (ResponseRows rows = new ResponseRows(values, () -> {})) {
      rows.reserve(ROWS);
      assertThat(rows.bytes()).isPositive();

      long bytes = ValueCache.heapBytes(rows.read(ids));

      assertThat(rows.bytes()).isEqualTo(bytes);
    }
    assertThat(values.responses().add(0)).isZero();
  }
}
