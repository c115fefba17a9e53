package dev.rowan.store.model;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/**
 * A CRC-32C over rows in etcd's encoding. Given the same sequence of writes, etcd computes the same
 * checksum (M-5). Not thread-safe.
 *
 * <p>The example below shows the encoding of row 1 of revision 6, which puts d=D as the key's
 * second version. For a deletion, the letter t follows the 17 bytes of the row's key, and the
 * message contains only the key.
 *
 * <pre>
 * 00 00 00 00 00 00 00 06  _  00 00 00 00 00 00 00 01     the row's key
 * KeyValue{key: d, create_revision: 4, mod_revision: 6, version: 2, value: D}
 * </pre>
 */
public final class RowChecksum {
  /**
   * The name of the bucket in which etcd stores its keys. It is the first input to the checksum.
   */
  private static final String BUCKET = "key";

  private static final int ROW_KEY_BYTES = 2 * Long.BYTES + 2;

  private final CRC32C crc = new CRC32C();

  /**
   * Passes an encoded row to the checksum without allocating, and a large value without copying.
   */
  private final CodedOutputStream encoder =
      CodedOutputStream.newInstance(new CheckedOutputStream(OutputStream.nullOutputStream(), crc));

  private final ByteBuffer rowKey = ByteBuffer.allocate(ROW_KEY_BYTES);

  public RowChecksum() {
    crc.update(BUCKET.getBytes(StandardCharsets.US_ASCII));
  }

  /** Adds a row. Rows must be added in log order. */
  public void add(LogRow row) {
    rowKey.clear();
    rowKey.putLong(row.revision()).put((byte) '_').putLong(RowId.sub(row.id()));
    if (row.deleted()) {
      rowKey.put((byte) 't');
    }
    crc.update(rowKey.flip());
    try {
      stored(row).writeTo(encoder);
      encoder.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Adds a meta row, using an encoding that is specific to Rowan (M-4). */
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
