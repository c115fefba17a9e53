package dev.rowan.store.model;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.proto.mvccpb.KeyValue;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;

/**
 * A CRC-32C over rows in etcd's encoding. For the same history, etcd computes the same one (M-5).
 * Not thread safe.
 *
 * <p>Row 1 of revision 6 puts d=D as the key's second version. It is encoded as below. For a
 * deletion, a t follows the 17 bytes of the row's key, and the message holds the key alone.
 *
 * <pre>
 * 00 00 00 00 00 00 00 06  _  00 00 00 00 00 00 00 01     the row's key
 * KeyValue{key: d, create_revision: 4, mod_revision: 6, version: 2, value: D}
 * </pre>
 */
public final class RowChecksum {
  /** The name of etcd's bucket of keys. The checksum begins with it. */
  private static final String BUCKET = "key";

  private static final int ROW_KEY_BYTES = 2 * Long.BYTES + 2;

  private final CRC32C crc = new CRC32C();
  private final ByteBuffer rowKey = ByteBuffer.allocate(ROW_KEY_BYTES);

  public RowChecksum() {
    crc.update(BUCKET.getBytes(StandardCharsets.US_ASCII));
  }

  /** Adds a row. Rows must come in the log's order. */
  public void add(LogRow row) {
    rowKey.clear();
    rowKey.putLong(row.revision()).put((byte) '_').putLong(RowId.sub(row.id()));
    if (row.deleted()) {
      rowKey.put((byte) 't');
    }
    crc.update(rowKey.flip());
    crc.update(stored(row).toByteArray());
  }

  /** Adds a meta row, in an encoding of Rowan's own (M-4). */
  public void add(MetaRow row) {
    crc.update(row.bucket().getBytes(StandardCharsets.UTF_8));
    crc.update(row.id().asReadOnlyByteBuffer());
    ByteString blob = row.blob();
    if (blob != null) {
      crc.update(blob.asReadOnlyByteBuffer());
    }
  }

  public int value() {
    return (int) crc.getValue();
  }

  /** Encodes a row as etcd stores it. */
  public static KeyValue stored(LogRow row) {
    KeyValue.Builder kv = KeyValue.newBuilder().setKey(row.key());
    if (!row.deleted()) {
      kv.setCreateRevision(row.createRevision())
          .setModRevision(row.revision())
          .setVersion(row.version())
          .setValue(row.value())
          .setLease(row.leaseId());
    }
    return kv.build();
  }
}
