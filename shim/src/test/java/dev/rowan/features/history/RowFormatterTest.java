package dev.rowan.features.history;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.proto.rowanpb.HistoryRangeRequest;
import dev.rowan.proto.rowanpb.HistoryRangeResponse;
import dev.rowan.proto.rowanpb.ValueForm;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.host.Clock;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RowFormatterTest {
  @TempDir Path directory;

  private static HistoryStore historyStore(SmallStore store) {
    return new HistoryStore(
        store.log,
        store.state.index(),
        store.state.values(),
        null,
        MemoryPool.ofProcess(),
        Clock.SYSTEM);
  }

  private static HistoryRangeRequest.Builder everything() {
    ByteString all = ByteString.copyFrom(new byte[] {0});
    return HistoryRangeRequest.newBuilder().setKey(all).setRangeEnd(all);
  }

  @Test
  void responsesAreLimitedByRowCountAndSize() throws Exception {
    try (SmallStore store = SmallStore.withHistory(directory)) {
      String large = "x".repeat(RowFormatter.BYTES_MAX / 4 - 100);
      for (int i = 0; i < 9; i++) {
        store.put("k" + i, large);
      }
      HistoryStore historyStore = historyStore(store);

      HistoryRangeResponse.Builder few = historyStore.range(everything().setLimit(3).build());
      HistoryRangeResponse.Builder texts =
          historyStore.range(everything().setForm(ValueForm.TEXT).build());
      HistoryRangeResponse.Builder bare = historyStore.range(everything().build());

      assertThat(few.getRowsCount()).isEqualTo(3);
      assertThat(few.getNextKey()).isEqualTo(ByteString.copyFromUtf8("k2\0"));
      assertThat(texts.getRowsCount()).isEqualTo(4);
      assertThat(texts.getMore()).isTrue();
      assertThat(bare.getRowsCount()).isEqualTo(9);
      assertThat(bare.getMore()).isFalse();
      assertThat(bare.getRows(0).getValueBytes()).isEqualTo(large.length());
    }
  }

  /**
   * Binary values double in size when formatted as hex, and keys also count towards the response
   * size.
   */
  @Test
  void responsesFitWithinClientMessageSizeLimit() throws Exception {
    int clientBytesMax = 4 << 20;
    try (SmallStore store = SmallStore.withHistory(directory)) {
      store.put("a", "x".repeat(RowFormatter.BYTES_MAX - 100));
      store.put("b", "\0".repeat(3 << 19));
      for (int i = 0; i < 5; i++) {
        store.put("c" + i + "k".repeat(1 << 20), "");
      }
      HistoryStore historyStore = historyStore(store);
      HistoryRangeRequest.Builder request = everything().setForm(ValueForm.TEXT);

      int rows = 0;
      HistoryRangeResponse page;
      do {
        page = historyStore.range(request.build()).build();
        assertThat(page.getSerializedSize()).isLessThan(clientBytesMax);
        rows += page.getRowsCount();
        request.setKey(page.getNextKey());
      } while (page.getMore());
      assertThat(rows).isEqualTo(7);
    }
  }
}
