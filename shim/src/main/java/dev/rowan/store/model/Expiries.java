package dev.rowan.store.model;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.MetaRow;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The newest revisions in a row that one instance has made by expiring leases. All other revisions
 * count as clients' writes.
 *
 * @param after the revision before the first of them
 * @param through the last of them
 */
public record Expiries(long after, long through) {
  public static final Expiries NONE = new Expiries(0, 0);

  private static final ByteString ID = ByteString.copyFromUtf8("expiries");

  /** Finds the stored expiries among the rows of their bucket. */
  public static Expiries in(List<MetaRow> rows) {
    for (MetaRow row : rows) {
      ByteString blob = row.blob();
      if (row.id().equals(ID) && blob != null && blob.size() == 2 * Long.BYTES) {
        ByteBuffer numbers = blob.asReadOnlyByteBuffer();
        return new Expiries(numbers.getLong(), numbers.getLong());
      }
    }
    return NONE;
  }

  public MetaRow row(String bucket) {
    ByteBuffer numbers = ByteBuffer.allocate(2 * Long.BYTES).putLong(after).putLong(through);
    return new MetaRow(bucket, ID, ByteString.copyFrom(numbers.flip()));
  }

  /** Adds later revisions. They replace these unless they follow at once. */
  public Expiries plus(Expiries later) {
    if (later.after == later.through) {
      return this;
    }
    return later.after == through ? new Expiries(after, later.through) : later;
  }

  /** Whether no client has written after one revision, up to and including another. */
  public boolean cover(long from, long to) {
    return to <= from || (after <= from && to <= through);
  }
}
