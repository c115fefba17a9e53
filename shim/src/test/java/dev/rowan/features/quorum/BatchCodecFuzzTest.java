package dev.rowan.features.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.fuzz.Choices;
import dev.rowan.fuzz.FuzzContract;
import dev.rowan.raft.LogPosition;
import java.util.ArrayList;
import java.util.List;

/** Fuzzes the encoding of batches as Raft log entries. */
class BatchCodecFuzzTest extends FuzzContract {
  private static final int KEY_BYTES_MAX = 20;

  @Override
  protected List<byte[]> samples() throws Exception {
    List<byte[]> samples = new ArrayList<>(super.samples());
    for (byte[] noise : super.samples()) {
      samples.add(BatchCodec.encode(batch(new Choices(noise)), 1 << 20).getFirst().toByteArray());
    }
    return samples;
  }

  @Override
  protected void read(byte[] input) {
    checkGeneratedBatchRoundTrips(new Choices(input));
    checkParsedBatchRoundTrips(input);
  }

  private static Batch batch(Choices choices) {
    List<LogRow> rows = new ArrayList<>();
    List<MetaRow> meta = new ArrayList<>();
    for (int i = choices.below(20); i > 0; i--) {
      rows.add(
          new LogRow(
              choices.number(),
              choices.bytes(KEY_BYTES_MAX),
              choices.bytes(255),
              choices.number(),
              choices.number(),
              choices.number()));
    }
    for (int i = choices.below(5); i > 0; i--) {
      ByteString id = choices.bytes(KEY_BYTES_MAX);
      meta.add(new MetaRow("b" + i, id, choices.yes() ? choices.bytes(255) : null));
    }
    return new Batch(
        choices.number(),
        choices.number(),
        choices.number(),
        choices.number(),
        choices.number(),
        rows,
        meta,
        choices.number());
  }

  private static void checkGeneratedBatchRoundTrips(Choices choices) {
    int bytesMax = 1 + 4 * choices.below(256);
    Batch batch = batch(choices);

    List<dev.rowan.proto.rowanpb.Batch> entries = BatchCodec.encode(batch, bytesMax);

    BatchParts parts = new BatchParts();
    for (dev.rowan.proto.rowanpb.Batch entry : entries.subList(0, entries.size() - 1)) {
      assertThat(parts.add(entry, LogPosition.NONE)).isNull();
    }
    assertThat(parts.add(entries.getLast(), LogPosition.NONE)).isEqualTo(batch);
  }

  private static void checkParsedBatchRoundTrips(byte[] input) {
    dev.rowan.proto.rowanpb.Batch entry;
    try {
      entry = dev.rowan.proto.rowanpb.Batch.parseFrom(input);
    } catch (InvalidProtocolBufferException e) {
      return;
    }
    Batch batch = new BatchParts().add(entry, LogPosition.NONE);
    if (batch != null) {
      assertThat(BatchCodec.decode(BatchCodec.encode(batch, 100))).isEqualTo(batch);
    }
  }
}
