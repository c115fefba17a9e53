package dev.rowan.dialects;

import com.google.protobuf.ByteString;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;

/** Builds consecutive batches starting from a given head, as the sequencer does. */
public final class Batches {
  private static final SecureRandom RANDOM = new SecureRandom();

  private Head head;
  private long revision;

  public Batches(Head head) {
    this.head = head;
    this.revision = head.revision();
  }

  /** Returns a row for the next batch, with the next revision. */
  public LogRow put(String key, String value) {
    return put(ByteString.copyFromUtf8(key), ByteString.copyFromUtf8(value));
  }

  public LogRow put(ByteString key, ByteString value) {
    revision++;
    return new LogRow(RowId.of(revision, 0), key, value, revision, 1, 0);
  }

  public LogRow delete(String key) {
    revision++;
    ByteString bytes = ByteString.copyFromUtf8(key);
    return new LogRow(RowId.of(revision, 0), bytes, ByteString.EMPTY, 0, 0, 0);
  }

  /** Returns another row with the revision of {@code before}. */
  public LogRow sameRevision(LogRow before, String key) {
    ByteString bytes = ByteString.copyFromUtf8(key);
    return new LogRow(before.id() + 1, bytes, bytes, before.revision(), 1, 0);
  }

  public Batch next(LogRow... rows) {
    return next(List.of(rows));
  }

  public Batch next(List<LogRow> rows, MetaRow... meta) {
    return batch(rows, List.of(meta), head.compactRevision());
  }

  /** Returns a batch with the given timestamp. */
  public Batch at(Instant time, LogRow... rows) {
    return at(time.toEpochMilli(), rows);
  }

  /**
   * Returns a batch without a timestamp, as an instance would write it with history retention
   * disabled.
   */
  public Batch atUnknownTime(LogRow... rows) {
    return at(Batch.UNKNOWN_TIME, rows);
  }

  private Batch at(long timeMillis, LogRow... rows) {
    Batch batch = next(rows);
    return new Batch(
        batch.token(),
        batch.expectedPosition(),
        batch.expectedToken(),
        batch.revision(),
        batch.compactRevision(),
        batch.rows(),
        batch.meta(),
        timeMillis);
  }

  public Batch withMeta(MetaRow... meta) {
    return batch(List.of(), List.of(meta), head.compactRevision());
  }

  public Batch compact(long compactRevision) {
    return batch(List.of(), List.of(), compactRevision);
  }

  private Batch batch(List<LogRow> rows, List<MetaRow> meta, long compactRevision) {
    long token = RANDOM.nextLong() | 1;
    Batch batch =
        new Batch(token, head.position(), head.token(), revision, compactRevision, rows, meta, 0);
    head = new Head(head.position() + 1, revision, compactRevision, token, head.clusterId());
    return batch;
  }

  /** Returns the head after all batches built so far. */
  public Head head() {
    return head;
  }
}
