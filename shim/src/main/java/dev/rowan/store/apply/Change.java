package dev.rowan.store.apply;

import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.RowId;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.index.KeyEntry;

/**
 * One committed change of one key.
 *
 * @param id the row of the change
 * @param kv the key after the change. A deletion has version 0, and only key and mod revision
 * @param previousId the row of the put that was visible one revision earlier; 0 for none
 */
public record Change(long id, KeyValue kv, long previousId) {

  public boolean deletion() {
    return kv.getVersion() == 0;
  }

  public long revision() {
    return RowId.revision(id);
  }

  /** The bytes of its row. */
  public int bytes() {
    return KeyEntry.rowBytes(kv.getKey().size(), kv.getValue().size());
  }

  LogRow row() {
    return new LogRow(
        id, kv.getKey(), kv.getValue(), kv.getCreateRevision(), kv.getVersion(), kv.getLease());
  }

  /** The key value that a row of the log holds. */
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
