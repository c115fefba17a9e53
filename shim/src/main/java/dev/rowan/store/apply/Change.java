package dev.rowan.store.apply;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.RowId;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.index.KeyEntry;
import org.jspecify.annotations.Nullable;

/**
 * One committed change of one key. A deletion retains no message, because one revision can delete
 * millions of keys.
 *
 * @param id the id of the change's row
 * @param put the key after a put, or null for a deletion
 * @param previousId the row id of the put that was visible one revision earlier, or 0 if there was
 *     none
 */
public record Change(long id, ByteString key, @Nullable KeyValue put, long previousId) {

  /** Creates a change from the key's new state, in which version 0 marks a deletion. */
  public Change(long id, KeyValue kv, long previousId) {
    this(id, kv.getKey(), kv.getVersion() == 0 ? null : kv, previousId);
  }

  public boolean deletion() {
    return put == null;
  }

  public long revision() {
    return RowId.revision(id);
  }

  /**
   * Returns the key after the change. For a deletion, only the key and the mod revision are set.
   */
  public KeyValue kv() {
    return put != null ? put : KeyValue.newBuilder().setKey(key).setModRevision(revision()).build();
  }

  public ByteString value() {
    return put == null ? ByteString.EMPTY : put.getValue();
  }

  /** Returns the size of this change's row in bytes. */
  public int bytes() {
    return KeyEntry.rowBytes(key.size(), value().size());
  }

  LogRow row() {
    KeyValue kv = put == null ? KeyValue.getDefaultInstance() : put;
    return new LogRow(
        id, key, kv.getValue(), kv.getCreateRevision(), kv.getVersion(), kv.getLease());
  }

  /** Converts a row of the log to a {@code KeyValue}. */
  public static KeyValue keyValue(LogRow row) {
    return KeyValue.newBuilder()
        .setKey(row.key())
        .setValue(row.value())
        .setCreateRevision(row.createRevision())
        .setModRevision(row.revision())
        .setVersion(row.version())
        .setLease(row.leaseId())
        .build();
  }
}
