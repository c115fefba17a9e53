package dev.rowan.dialects.failover;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.MetaRow;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/**
 * The meta row that records the database timeline on which a store accepts writes. If the
 * database's current timeline differs from the recorded one, the row was replicated from another
 * server or restored from a backup.
 *
 * @param number starts at 1, and increases with each timeline change
 */
public record Epoch(long number, Timeline timeline) {
  public static final ByteString ID = ByteString.copyFromUtf8("epoch");

  /**
   * Finds the epoch among the rows of {@link RewindableLog#BUCKET}. Returns null if no epoch has
   * been written.
   */
  public static @Nullable Epoch findIn(Collection<MetaRow> rows) {
    for (MetaRow row : rows) {
      ByteString content = row.blob();
      if (row.id().equals(ID) && content != null) {
        String[] lines = content.toStringUtf8().split("\n", -1);
        return new Epoch(Long.parseLong(lines[0]), new Timeline(lines[1], lines[2], lines[3]));
      }
    }
    return null;
  }

  public MetaRow row() {
    String content =
        "%s\n%s\n%s\n%s"
            .formatted(number, timeline.lineage(), timeline.branch(), timeline.tables());
    return new MetaRow(RewindableLog.BUCKET, ID, ByteString.copyFromUtf8(content));
  }
}
