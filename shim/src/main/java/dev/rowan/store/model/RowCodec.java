package dev.rowan.store.model;

import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.proto.rowanpb.Meta;
import dev.rowan.proto.rowanpb.Row;

/** Converts rows to and from the messages used in a quorum's log and in backup segments. */
public final class RowCodec {
  private RowCodec() {}

  public static Row encode(LogRow row) {
    return Row.newBuilder()
        .setId(row.id())
        .setKey(row.key())
        .setValue(row.value())
        .setCreateRevision(row.createRevision())
        .setVersion(row.version())
        .setLease(row.leaseId())
        .build();
  }

  public static Meta encode(MetaRow row) {
    Meta.Builder meta = Meta.newBuilder().setBucket(row.bucket()).setId(row.id());
    if (row.blob() != null) {
      meta.setBlob(row.blob());
    }
    return meta.build();
  }

  public static LogRow decode(Row row) {
    return new LogRow(
        row.getId(),
        row.getKey(),
        row.getValue(),
        row.getCreateRevision(),
        row.getVersion(),
        row.getLease());
  }

  public static MetaRow decode(Meta row) {
    return new MetaRow(row.getBucket(), row.getId(), row.hasBlob() ? row.getBlob() : null);
  }
}
