package dev.rowan.backup.archive;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.RowId;
import dev.rowan.proto.rowanpb.ArchivedHead;
import dev.rowan.proto.rowanpb.Meta;
import dev.rowan.proto.rowanpb.Row;
import dev.rowan.proto.rowanpb.Segment;
import dev.rowan.quorum.RowCodec;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Writes and reads segments field by field, so that only one page of rows is in memory. */
public final class Segments {
  /** Rows that are read from the log at a time. */
  public static final int PAGE_ROWS = 500;

  private static final int BUFFER_BYTES = 1 << 16;
  private static final ExtensionRegistryLite PLAIN = ExtensionRegistryLite.getEmptyRegistry();

  private Segments() {}

  /**
   * A segment that was written.
   *
   * @param bytes its size before compression
   */
  public record Written(Head head, long bytes) {}

  /**
   * Writes all changes after a head. The segment must reach the log's head, because only the last
   * page has the meta rows.
   *
   * @param first the first page of the changes
   * @param encoded from {@link Archive#encode}; it is closed
   */
  public static Written write(
      RevisionLog log, Head before, CommitLog.Changes first, OutputStream encoded)
      throws IOException, LogException {
    CommitLog.Changes page = first;
    try (encoded) {
      CodedOutputStream out = CodedOutputStream.newInstance(encoded, BUFFER_BYTES);
      out.writeMessage(Segment.BEFORE_FIELD_NUMBER, encode(before));
      long bytes = write(page, out);
      while (page.more()) {
        page = log.changesSince(page.head(), PAGE_ROWS);
        bytes += write(page, out);
      }
      out.writeMessage(Segment.AFTER_FIELD_NUMBER, encode(page.head()));
      out.flush();
      return new Written(page.head(), bytes);
    }
  }

  private static long write(CommitLog.Changes page, CodedOutputStream out) throws IOException {
    long bytes = 0;
    for (LogRow row : page.rows()) {
      Row encoded = RowCodec.encode(row);
      out.writeMessage(Segment.ROWS_FIELD_NUMBER, encoded);
      bytes += encoded.getSerializedSize();
    }
    for (MetaRow row : page.meta()) {
      Meta encoded = RowCodec.encode(row);
      out.writeMessage(Segment.META_FIELD_NUMBER, encoded);
      bytes += encoded.getSerializedSize();
    }
    return bytes;
  }

  /** Takes the rows of a segment. */
  public interface Rows {
    void add(LogRow row) throws IOException;
  }

  /** A segment without its rows. */
  public record Read(Head before, List<MetaRow> meta, Head after) {}

  /** Downloads and reads one segment. */
  public static Read read(Archive archive, Point segment, Rows rows) throws IOException {
    archive.checkKey(segment.generation());
    return archive.read(segment, content -> read(content, segment, rows));
  }

  /** Reads a downloaded segment, which must begin at a head. */
  static Read readAfter(
      Head head, Archive archive, Point segment, @Nullable InputStream stored, Rows rows)
      throws IOException {
    Read read = archive.read(segment, stored, content -> read(content, segment, rows));
    if (!read.before().equals(head)) {
      throw new ArchiveException(segment.name() + " does not continue the object before it");
    }
    return read;
  }

  /** Reads a segment, and checks that it has every revision up to the one in its name. */
  private static Read read(InputStream content, Point segment, Rows rows) throws IOException {
    CodedInputStream in = CodedInputStream.newInstance(content, BUFFER_BYTES);
    int field = next(in);
    check(field == Segment.BEFORE_FIELD_NUMBER, "it has no beginning");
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
    check(field == Segment.AFTER_FIELD_NUMBER, "it has no end");
    Head after = decode(in.readMessage(ArchivedHead.parser(), PLAIN));
    check(
        after.revision() == RowId.revision(newestId) && after.revision() == segment.revision(),
        "it ends at another revision");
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
