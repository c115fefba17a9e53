package dev.rowan.dialects;

import com.google.protobuf.ByteString;

/**
 * One change to one key. A deletion has version 0, an empty value, no create revision and no lease.
 *
 * @param id the revision and sub-revision, see {@link RowId}
 * @param createRevision the revision of the put that created the key; 0 for a deletion
 * @param version the number of puts since the key was created, starting at 1; 0 for a deletion
 * @param leaseId the lease that the key is attached to; 0 for none
 */
public record LogRow(
    long id, ByteString key, ByteString value, long createRevision, long version, long leaseId) {

  public boolean deleted() {
    return version == 0;
  }

  public long revision() {
    return RowId.revision(id);
  }
}
