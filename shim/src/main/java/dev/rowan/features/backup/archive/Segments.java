package dev.rowan.features.backup.archive;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.WireFormat;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.proto.rowanpb.ArchivedHead;
import dev.rowan.proto.rowanpb.Meta;
import dev.rowan.proto.rowanpb.Row;
import dev.rowan.proto.rowanpb.Segment;
import dev.rowan.store.BackupAccess;
import dev.rowan.store.model.RowCodec;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes and reads segments field by field, so that only one page of rows is in memory at a time.
 */
public final class Segments {
  /** The number of rows to read from the log at a time. */
  public static final int PAGE_ROWS = 500;

  private static final int BUFFER_BYTES = 1 << 16;
  private static final ExtensionRegistryLite PLAIN = ExtensionRegistryLite.getEmptyRegistry();

  private Segments() {}

  /**
   * The result of writing a segment.
   *
   * @param bytes the size of the segment before compression
   */
  public record Written(Head head, long bytes) {}

  /**
   * Writes a segment with all changes after {@code before}. The segment must extend to the head of
   * the log, because only the last page of changes contains the meta rows.
   *
   * @param first the first page of the changes, or null if this method should read it
   * @param encoded a stream from {@link Archive#encode}, which this method closes
   */
  public static Written write(
      BackupAccess log, Head before, CommitLog.@Nullable Changes first, OutputStream encoded)
      throws IOException, LogException {
    try (encoded) {
      CodedOutputStream out = CodedOutputStream.newInstance(encoded, BUFFER_BYTES);
      out.writeMessage(Segment.BEFORE_FIELD_NUMBER, encode(before));
      PageWriter pages = new PageWriter(out);
      CommitLog.Changes page = first != null ? first : pages.read(log, before);
      pages.write(page);
      while (page.more()) {
        page = pages.read(log, page.head());
        pages.write(page);
      }
      out.writeMessage(Segment.AFTER_FIELD_NUMBER, encode(page.head()));
      out.flush();
      return new Written(page.head(), pages.bytes);
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  /** Writes the rows of a segment, and counts their size. */
  private static final class PageWriter {
    private final CodedOutputStream out;
    private long bytes;

    PageWriter(CodedOutputStream out) {
      this.out = out;
    }

    /** Reads the next page, and immediately writes any of its rows that overflow. */
    CommitLog.Changes read(BackupAccess log, Head known) throws LogException {
      return log.changesSince(known, PAGE_ROWS, this::write);
    }

    void write(CommitLog.Changes page) {
      page.rows().forEach(this::write);
      page.meta().forEach(row -> write(Segment.META_FIELD_NUMBER, RowCodec.encode(row)));
    }

    private void write(LogRow row) {
      write(Segment.ROWS_FIELD_NUMBER, RowCodec.encode(row));
    }

    private void write(int field, MessageLite message) {
      try {
        out.writeMessage(field, message);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      bytes += message.getSerializedSize();
    }
  }

  /** Receives the rows of a segment. */
  public interface Rows {
    void add(LogRow row) throws IOException;
  }

  /** The content of a segment, excluding its rows. */
  public record Read(Head before, List<MetaRow> meta, Head after) {}

  /** Downloads and reads one segment. */
  public static Read read(Archive archive, RestorePoint segment, Rows rows) throws IOException {
    archive.checkKey(segment.generation());
    return archive.read(segment, content -> read(content, segment, rows));
  }

  /** Reads a downloaded segment, and checks that it starts at the given head. */
  static Read readAfter(
      Head head, Archive archive, RestorePoint segment, @Nullable InputStream stored, Rows rows)
      throws IOException {
    Read read = archive.read(segment, stored, content -> read(content, segment, rows));
    if (!read.before().equals(head)) {
      throw new ArchiveException(segment.name() + " does not continue from the previous object");
    }
    return read;
  }

  /**
   * Reads a segment, and checks that no revision is missing, up to the one in the segment's object
   * name.
   */
  private static Read read(InputStream content, RestorePoint segment, Rows rows)
      throws IOException {
    CodedInputStream in = CodedInputStream.newInstance(content, BUFFER_BYTES);
    int field = next(in);
    check(field == Segment.BEFORE_FIELD_NUMBER, "its header is missing");
    Head before = decode(in.readMessage(ArchivedHead.parser(), PLAIN));
    long newestId = RowId.last(before.revision());
    for (field = next(in); field == Segment.ROWS_FIELD_NUMBER; field = next(in)) {
      LogRow row = RowCodec.decode(in.readMessage(Row.parser(), PLAIN));
      boolean follows = row.id() > newestId && row.revision() <= RowId.revision(newestId) + 1;
      check(follows, "its revisions are out of order");
      newestId = row.id();
      rows.add(row);
    }
    List<MetaRow> meta = new ArrayList<>();
    for (; field == Segment.META_FIELD_NUMBER; field = next(in)) {
      meta.add(RowCodec.decode(in.readMessage(Meta.parser(), PLAIN)));
    }
    check(field == Segment.AFTER_FIELD_NUMBER, "its trailer is missing");
    Head after = decode(in.readMessage(ArchivedHead.parser(), PLAIN));
    check(
        after.revision() == RowId.revision(newestId) && after.revision() == segment.revision(),
        "it ends at an unexpected revision");
    return new Read(before, meta, after);
  }

  private static int next(CodedInputStream in) throws IOException {
    in.resetSizeCounter();
    return WireFormat.getTagFieldNumber(in.readTag());
  }

  private static void check(boolean holds, String otherwise) throws InvalidProtocolBufferException {
    if (!holds) {
      throw new InvalidProtocolBufferException(otherwise);
    }
  }

  static ArchivedHead encode(Head head) {
    return ArchivedHead.newBuilder()
        .setPosition(head.position())
        .setRevision(head.revision())
        .setCompactRevision(head.compactRevision())
        .setToken(head.token())
        .setClusterId(head.clusterId())
        .build();
  }

  public static Head decode(ArchivedHead head) {
    return new Head(
        head.getPosition(),
        head.getRevision(),
        head.getCompactRevision(),
        head.getToken(),
        head.getClusterId());
  }
}
