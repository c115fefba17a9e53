package dev.rowan.store.model;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.MetaRow;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The latest range of consecutive revisions that resulted from lease expiry on one instance. All
 * other revisions are treated as client writes.
 *
 * @param after the revision just before the range
 * @param through the last revision in the range
 */
public record LeaseExpiries(long after, long through) {
  public static final LeaseExpiries NONE = new LeaseExpiries(0, 0);

  private static final ByteString ID = ByteString.copyFromUtf8("expiries");

  /** Decodes the stored range from the rows of its meta bucket. */
  public static LeaseExpiries in(List<MetaRow> rows) {
    for (MetaRow row : rows) {
      ByteString blob = row.blob();
      if (row.id().equals(ID) && blob != null && blob.size() == 2 * Long.BYTES) {
        ByteBuffer numbers = blob.asReadOnlyByteBuffer();
        return new LeaseExpiries(numbers.getLong(), numbers.getLong());
      }
    }
    return NONE;
  }

  public MetaRow row(String bucket) {
    ByteBuffer numbers = ByteBuffer.allocate(2 * Long.BYTES).putLong(after).putLong(through);
    return new MetaRow(bucket, ID, ByteString.copyFrom(numbers.flip()));
  }

  /**
   * Adds a later range of revisions. Adjacent ranges are merged; otherwise the later range replaces
   * this one.
   */
  public LeaseExpiries plus(LeaseExpiries later) {
    if (later.after == later.through) {
      return this;
    }
    return later.after == through ? new LeaseExpiries(after, later.through) : later;
  }

  /**
   * Returns whether there was no client write after revision {@code from}, up to and including
   * revision {@code to}.
   */
  public boolean covers(long from, long to) {
    return to <= from || (after <= from && to <= through);
  }
}
