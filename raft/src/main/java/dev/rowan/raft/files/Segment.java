package dev.rowan.raft.files;

import dev.rowan.raft.LogPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.WireFormat;
import org.jspecify.annotations.Nullable;

/**
 * A summary of a log file, so that the file need not be read again. Immutable.
 *
 * @param end the index of the last entry at the time the file was read
 * @param terms the terms in the file, keyed by the index of each term's first entry
 * @param members the membership entries
 * @param entryBytesMax the size of the largest entry
 */
record Segment(
    SegmentFile file,
    long end,
    NavigableMap<Long, Long> terms,
    List<LogEntryProto> members,
    int entryBytesMax) {

  /** Reads and summarizes a file, or returns null if the file is damaged. */
  static @Nullable Segment read(SegmentFile file) throws IOException {
    NavigableMap<Long, Long> terms = new TreeMap<>();
    List<LogEntryProto> members = new ArrayList<>();
    IntSummaryStatistics sizes = new IntSummaryStatistics();
    SegmentFile.Content content =
        file.read((bytes, end) -> {
          sizes.accept(bytes.remaining());
          Head head = Head.read(bytes.duplicate());
          if (terms.isEmpty() || terms.lastEntry().getValue() != head.term) {
            terms.put(head.index, head.term);
          }
          if (head.members) {
            members.add(LogEntryProto.parseFrom(bytes));
          }
        });
    boolean whole = file.open() || content.entries() == file.last() - file.first() + 1;
    return content.damage() != null || !whole
        ? null
        : new Segment(file, file.first() + content.entries() - 1, terms, members, sizes.getMax());
  }

  /** The header fields of an entry, without its payload. */
  private record Head(long term, long index, boolean members) {
    static Head read(ByteBuffer bytes) throws IOException {
      CodedInputStream in = CodedInputStream.newInstance(bytes);
      long term = 0;
      long index = 0;
      boolean members = false;
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        switch (WireFormat.getTagFieldNumber(tag)) {
          case LogEntryProto.TERM_FIELD_NUMBER -> term = in.readUInt64();
          case LogEntryProto.INDEX_FIELD_NUMBER -> index = in.readUInt64();
          default -> {
            members |=
                WireFormat.getTagFieldNumber(tag) == LogEntryProto.CONFIGURATIONENTRY_FIELD_NUMBER;
            in.skipField(tag);
          }
        }
      }
      return new Head(term, index, members);
    }
  }

  long first() {
    return file.first();
  }

  /**
   * Returns the position of the last entry at the time the file was read. The file must have
   * contained at least one entry.
   */
  LogPosition last() {
    return new LogPosition(term(end), end);
  }

  /**
   * Returns the term of the entry at {@code index}, which should not precede the file's first
   * entry.
   */
  long term(long index) {
    var entry = terms.floorEntry(index);
    return entry == null ? -1 : entry.getValue();
  }
}
