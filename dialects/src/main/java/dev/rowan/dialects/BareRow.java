package dev.rowan.dialects;

import com.google.protobuf.ByteString;

/**
 * A log row without its value, for reads that avoid loading potentially large values.
 *
 * @param id the revision and sub-revision, see {@link RowId}
 * @param createRevision as in {@link LogRow}. For a deletion, the create revision, version and
 *     lease are all 0
 * @param valueBytes the length of the value
 */
public record BareRow(
    long id, ByteString key, long createRevision, long version, long leaseId, int valueBytes) {

  /** Returns the given row without its value. */
  public static BareRow of(LogRow row) {
    return new BareRow(
        row.id(),
        row.key(),
        row.createRevision(),
        row.version(),
        row.leaseId(),
        row.value().size());
  }

  public boolean deleted() {
    return version == 0;
  }

  public long revision() {
    return RowId.revision(id);
  }
}
