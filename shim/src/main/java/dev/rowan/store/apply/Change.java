package dev.rowan.store.apply;

import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.RowId;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.index.KeyEntry;

/**
 * One committed change of one key.
 *
 * @param id the id of the change's row
 * @param kv the key after the change. For a deletion, the version is 0 and only the key and the mod
 *     revision are set
 * @param previousId the row id of the put that was visible one revision earlier, or 0 if there was
 *     none
 */
public record Change(long id, KeyValue kv, long previousId) {

  public boolean deletion() {
    return kv.getVersion() == 0;
  }

  public long revision() {
    return RowId.revision(id);
  }

  /** Returns the size of this change's row in bytes. */
  public int bytes() {
    return KeyEntry.rowBytes(kv.getKey().size(), kv.getValue().size());
  }

  LogRow row() {
    return new LogRow(
        id, kv.getKey(), kv.getValue(), kv.getCreateRevision(), kv.getVersion(), kv.getLease());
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
