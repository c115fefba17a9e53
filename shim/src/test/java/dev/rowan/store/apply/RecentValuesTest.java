package dev.rowan.store.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.proto.mvccpb.KeyValue;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RecentValuesTest {
  /** This size results in chunks of 128 bytes, so that most rows span several chunks. */
  private static final int BYTES = 16 << 10;

  private final AtomicLong nanos = new AtomicLong();
  private final RecentValues recent = new RecentValues(BYTES, nanos::get);
  private final Random random = new Random(1);

  private KeyValue put(long id, int valueBytes) {
    byte[] value = new byte[valueBytes];
    random.nextBytes(value);
    KeyValue row =
        KeyValue.newBuilder()
            .setKey(ByteString.copyFromUtf8("key" + id))
            .setValue(ByteString.copyFrom(value))
            .setModRevision(id)
            .build();
    recent.put(id, row);
    return row;
  }

  @Test
  void rowsAreEitherIntactOrEvictedWhenChunksAreReused() {
    Map<Long, KeyValue> written = new HashMap<>();
    for (long id = 1; id <= 2_000; id++) {
      written.put(id, put(id, random.nextInt(1_000)));
      nanos.addAndGet(random.nextInt(100) == 0 ? 2 * RecentValues.RETENTION.toNanos() : 1);

      assertThat(recent.get(id)).isEqualTo(written.get(id));
      for (long older = Math.max(1, id - 50); older < id; older++) {
        assertThat(recent.get(older)).isIn(null, written.get(older));
      }
      assertThat(recent.bytes()).isLessThanOrEqualTo(BYTES);
    }
    assertThat(recent.get(1)).isNull();
  }

  @Test
  void returnedRowIsUnaffectedByLaterWrites() {
    KeyValue written = put(1, 1_000);
    KeyValue read = recent.get(1);

    for (long id = 2; id < 100; id++) {
      put(id, 1_000);
    }

    assertThat(read).isEqualTo(written);
  }

  @Test
  void addingARowAgainDelaysItsEviction() {
    KeyValue first = put(1, 5_000);
    put(2, 5_000);
    recent.put(1, first);
    put(3, 8_000);

    assertThat(recent.get(1)).isEqualTo(first);
    assertThat(recent.get(2)).isNull();
  }

  @Test
  void oversizedRowIsNotCachedAndEvictsNothing() {
    KeyValue small = put(1, 100);
    put(2, BYTES);

    assertThat(recent.get(1)).isEqualTo(small);
    assertThat(recent.get(2)).isNull();
  }

  @Test
  void newRowsReuseMemoryOfExpiredRows() {
    for (long id = 1; id <= 10; id++) {
      KeyValue last = put(id, 4_000);
      assertThat(recent.get(id)).isEqualTo(last);
      nanos.addAndGet(RecentValues.RETENTION.toNanos() + 1);
    }

    assertThat(recent.bytes()).isLessThan(5_000);
  }

  @Test
  void tinyRowsAreEvictedWhenTheRowCountLimitIsReached() {
    for (long id = 1; id <= 100; id++) {
      put(id, 0);
    }

    assertThat(recent.get(36)).isNull();
    assertThat(recent.get(37)).isNotNull();
  }
}
