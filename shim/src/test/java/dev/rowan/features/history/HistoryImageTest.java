package dev.rowan.features.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.LogScans;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.model.HistoryExclusions;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests reading the whole store as of an earlier revision while a server continues to write and
 * prune.
 */
class HistoryImageTest {
  private static final HistoryExclusions KEPT =
      new HistoryExclusions(List.of(ByteString.copyFromUtf8("/events/")));

  @TempDir Path directory;

  /**
   * Opens a point-in-time image of the store at revision 3, and then overwrites, compacts and
   * prunes its rows.
   */
  private static HistoryImage openImageAndPrune(SmallStore store) throws Exception {
    store.put("/events/a", "1");
    store.put("/pods/a", "1");
    HistoryImage image = HistoryImage.of(store.log, Moment.newBuilder().setRevision(3).build());
    store.put("/events/a", "2");
    store.put("/pods/a", "2");
    store.compact(5);
    HistoryModel.prune(store, KEPT);
    return image;
  }

  private static List<String> rows(HistoryImage image) throws Exception {
    List<String> rows = new ArrayList<>();
    image.scan(
        new LogScans.ScanVisitor() {
          @Override
          public boolean head(Head head) {
            return true;
          }

          @Override
          public void row(LogRow row) {
            rows.add(row.key().toStringUtf8() + "=" + row.value().toStringUtf8());
          }
        });
    return rows;
  }

  @Test
  void keysExcludedFromHistoryAreOmittedOncePruned() throws Exception {
    try (SmallStore store = SmallStore.withHistory(directory, KEPT.excluded())) {
      assertThat(rows(openImageAndPrune(store))).containsExactly("/pods/a=1");
    }
  }

  @Test
  void scanFailsIfRevisionExpiresAfterImageIsOpened() throws Exception {
    try (SmallStore store = SmallStore.withHistory(directory, KEPT.excluded())) {
      HistoryImage image = openImageAndPrune(store);
      var _ = store.expire(5, 10);

      assertThatThrownBy(() -> rows(image)).hasMessageContaining("expired while it was being read");
    }
  }
}
