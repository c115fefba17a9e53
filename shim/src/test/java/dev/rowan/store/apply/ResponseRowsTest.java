package dev.rowan.store.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.base.memory.NoMemory;
import dev.rowan.base.memory.Pools;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.host.Clock;
import dev.rowan.store.index.KeyIndex;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ResponseRowsTest {
  private static final int ROWS = 2 * ResponseRows.PIECE_ROWS + 1;

  @TempDir Path directory;

  private final MemoryPool pool = Pools.withIndexBytes(64 << 20);
  private final AtomicInteger pieces = new AtomicInteger();
  private final RowRefs refs = new RowRefs();
  private final List<KeyValue> stored = new ArrayList<>();
  private RevisionLog log;
  private ValueCache values;

  @BeforeEach
  void fill() throws Exception {
    log = Endpoint.parse("", directory).open(true);
    values = new ValueCache(log, pool, Clock.SYSTEM);
    var index = new KeyIndex();
    for (int revision = 2; revision < ROWS + 2; revision++) {
      long id = RowId.of(revision, 0);
      ByteString key = ByteString.copyFromUtf8("key" + id);
      stored.add(KeyValue.newBuilder().setKey(key).setVersion(1).build());
      values.add(new Change(id, stored.getLast(), 0));
      refs.add(index.put(key.toByteArray(), id, 0, 0), id);
    }
  }

  @AfterEach
  void close() {
    log.close();
  }

  private ResponseRows rows() {
    return ResponseRows.ofRead(values, pool.responses().reservation(), pieces::incrementAndGet);
  }

  @Test
  void rowsAreReadInPiecesAndChargedWhatTheyUse() throws Exception {
    KeyValue[] read = rows().read(refs);

    assertThat(read).containsExactlyElementsOf(stored);
    assertThat(pieces).hasValue(3);
    assertThat(pool.used(Account.RESPONSES)).isEqualTo(ValueCache.heapBytes(read));
  }

  @Test
  void oversizedResponseIsRefusedBeforeAnythingIsRead() {
    refs.addBytes(pool.responses().bytesMax());

    assertThatThrownBy(() -> rows().read(refs))
        .hasMessage(
            "RESOURCE_EXHAUSTED: grpc: trying to send message larger than max (%s vs. %s)",
            refs.heapBytes(), pool.responses().bytesMax());
    assertThat(pieces).hasValue(0);
  }

  @Test
  void responseMustWaitWhileOthersUseItsMemory() {
    var _ = Pools.leaving(pool, Account.RESPONSES, refs.heapBytes() - 1);

    assertThatThrownBy(() -> rows().read(refs))
        .isInstanceOfSatisfying(NoMemory.class, e -> assertThat(e.temporary()).isTrue());
    assertThat(pieces).hasValue(0);
  }
}
