package dev.rowan.features.quorum;

import com.google.common.collect.Lists;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.proto.rowanpb.Meta;
import dev.rowan.proto.rowanpb.Row;
import dev.rowan.store.model.RowCodec;
import java.util.ArrayList;
import java.util.List;

/** Converts between batches and the entries of the quorum's Raft log. */
final class BatchCodec {
  private BatchCodec() {}

  /**
   * Encodes a batch as one or more entries.
   *
   * @param bytesMax the maximum total size of the rows and meta rows in an entry. A larger row gets
   *     an entry of its own
   */
  static List<dev.rowan.proto.rowanpb.Batch> encode(Batch batch, int bytesMax) {
    List<dev.rowan.proto.rowanpb.Batch.Builder> parts = new ArrayList<>();
    dev.rowan.proto.rowanpb.Batch.Builder part = begin(batch);
    int bytes = 0;
    for (LogRow row : batch.rows()) {
      Row encoded = RowCodec.encode(row);
      if (bytes > 0 && bytes + encoded.getSerializedSize() > bytesMax) {
        parts.add(part);
        part = begin(batch);
        bytes = 0;
      }
      part.addRows(encoded);
      bytes += encoded.getSerializedSize();
    }
    for (MetaRow row : batch.meta()) {
      Meta encoded = RowCodec.encode(row);
      if (bytes > 0 && bytes + encoded.getSerializedSize() > bytesMax) {
        parts.add(part);
        part = begin(batch);
        bytes = 0;
      }
      part.addMeta(encoded);
      bytes += encoded.getSerializedSize();
    }
    parts.add(part);
    return numbered(parts);
  }

  private static List<dev.rowan.proto.rowanpb.Batch> numbered(
      List<dev.rowan.proto.rowanpb.Batch.Builder> parts) {
    List<dev.rowan.proto.rowanpb.Batch> built = new ArrayList<>(parts.size());
    for (dev.rowan.proto.rowanpb.Batch.Builder part : parts) {
      if (parts.size() > 1) {
        part.setPart(built.size() + 1).setParts(parts.size());
      }
      built.add(part.build());
    }
    return built;
  }

  private static dev.rowan.proto.rowanpb.Batch.Builder begin(Batch batch) {
    return dev.rowan.proto.rowanpb.Batch.newBuilder()
        .setToken(batch.token())
        .setExpectedPosition(batch.expectedPosition())
        .setExpectedToken(batch.expectedToken())
        .setRevision(batch.revision())
        .setCompactRevision(batch.compactRevision())
        .setTimeMs(batch.timeMillis());
  }

  /** Decodes a batch from the complete list of its entries. Its rows are a view, to save memory. */
  static Batch decode(List<dev.rowan.proto.rowanpb.Batch> parts) {
    List<Row> rows = new ArrayList<>();
    List<MetaRow> meta = new ArrayList<>();
    for (dev.rowan.proto.rowanpb.Batch part : parts) {
      rows.addAll(part.getRowsList());
      part.getMetaList().forEach(row -> meta.add(RowCodec.decode(row)));
    }
    dev.rowan.proto.rowanpb.Batch any = parts.getFirst();
    return new Batch(
        any.getToken(),
        any.getExpectedPosition(),
        any.getExpectedToken(),
        any.getRevision(),
        any.getCompactRevision(),
        Lists.transform(rows, RowCodec::decode),
        meta,
        any.getTimeMs());
  }
}
