package dev.rowan.raft.files;

import dev.rowan.raft.LogPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * A file of the log: an 8-byte header, and for each entry its length as a varint, the entry, and a
 * CRC-32C of both. In the newest file zeros follow.
 *
 * @param last index of the last entry; -1 for the newest file
 */
record SegmentFile(Path path, long first, long last) {
  static final byte[] HEADER = "RaftLog1".getBytes(java.nio.charset.StandardCharsets.US_ASCII);

  private static final Pattern NAME =
      Pattern.compile("log_(?:inprogress_(\\d{1,18})|(\\d{1,18})-(\\d{1,18}))");

  /** The unit that a disk writes atomically. */
  static final int SECTOR_BYTES = 512;

  /** Most bytes of an entry's length. */
  private static final int VARINT_BYTES_MAX = 5;

  /** Most bytes of a term or an index. */
  private static final int LONG_VARINT_BYTES_MAX = 10;

  private static final int TERM_TAG = LogEntryProto.TERM_FIELD_NUMBER << 3;
  private static final int INDEX_TAG = LogEntryProto.INDEX_FIELD_NUMBER << 3;

  /**
   * The content of a file.
   *
   * @param entries number of whole entries
   * @param bytes of the header and the whole entries
   * @param lastEntry null if there is none
   * @param damage of the bytes after them; null if there are none
   */
  record Content(
      long entries, long bytes, @Nullable LogEntryProto lastEntry, @Nullable Damage damage) {}

  /** Receives each whole entry, in order. */
  interface Visitor {
    /**
     * @param bytes valid during the call only
     * @param end of the entry in the file
     */
    void entry(ByteBuffer bytes, long end) throws IOException;
  }

  /** The kind of damage in bytes that aren't an entry. */
  enum Damage {
    /** A crash interrupted the last write, which was never acknowledged. */
    TORN,
    BROKEN
  }

  /** Returns null if the name isn't that of a log file. */
  static @Nullable SegmentFile of(Path path) {
    Matcher name = NAME.matcher(String.valueOf(path.getFileName()));
    if (!name.matches()) {
      return null;
    }
    if (name.group(1) != null) {
      return new SegmentFile(path, Long.parseLong(name.group(1)), -1);
    }
    return new SegmentFile(path, Long.parseLong(name.group(2)), Long.parseLong(name.group(3)));
  }

  boolean open() {
    return last < 0;
  }

  /** Whether a finished file ends cleanly before its name does, and has all applied entries. */
  boolean isTruncated(Content content, LogPosition applied) {
    long end = first + content.entries() - 1;
    return content.damage() == null && end >= Math.max(first, applied.index()) && end < last;
  }

  Content read() throws IOException {
    return read((bytes, end) -> {});
  }

  Content read(Visitor visitor) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(path));
    int headed = Math.min(bytes.remaining(), HEADER.length);
    for (int i = 0; i < headed; i++) {
      if (bytes.get(i) != HEADER[i]) {
        return new Content(0, 0, null, unwritten(bytes, i) ? Damage.TORN : Damage.BROKEN);
      }
    }
    if (headed < HEADER.length) {
      return new Content(0, 0, null, Damage.TORN);
    }
    bytes.position(HEADER.length);
    return entries(bytes, visitor);
  }

  private Content entries(ByteBuffer bytes, Visitor visitor) throws IOException {
    long entries = 0;
    ByteBuffer lastEntry = null;
    while (bytes.hasRemaining() && bytes.get(bytes.position()) != 0) {
      int start = bytes.position();
      int length = (int) varint(bytes, VARINT_BYTES_MAX);
      int end = bytes.position() + length + Integer.BYTES;
      boolean fits = length > 0 && end > 0 && end <= bytes.limit();
      if (!fits || !checked(bytes, start, end)) {
        boolean torn = open() && torn(bytes, start, fits, end, first + entries);
        Damage damage = torn ? Damage.TORN : Damage.BROKEN;
        return new Content(entries, start, parsed(lastEntry), damage);
      }
      lastEntry = bytes.slice(bytes.position(), length);
      visitor.entry(lastEntry.duplicate(), end);
      entries++;
      bytes.position(end);
    }
    int end = bytes.position();
    if (zeros(bytes, end, bytes.limit())) {
      return new Content(entries, end, parsed(lastEntry), null);
    }
    Damage damage = open() && unwritten(bytes, end) ? Damage.TORN : Damage.BROKEN;
    return new Content(entries, end, parsed(lastEntry), damage);
  }

  private static @Nullable LogEntryProto parsed(@Nullable ByteBuffer entry) throws IOException {
    return entry == null ? null : LogEntryProto.parseFrom(entry);
  }

  /** Returns -1 if there is no varint. */
  private static long varint(ByteBuffer bytes, int bytesMax) {
    long value = 0;
    for (int i = 0; i < bytesMax && bytes.hasRemaining(); i++) {
      byte part = bytes.get();
      value |= (part & 0x7FL) << (7 * i);
      if (part >= 0) {
        return value;
      }
    }
    return -1;
  }

  private static boolean checked(ByteBuffer bytes, int start, int end) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.slice(start, end - Integer.BYTES - start));
    return (int) crc.getValue() == bytes.getInt(end - Integer.BYTES);
  }

  /**
   * Finds the next whole entry after a broken one; -1 if there is none.
   *
   * @param index of the broken entry
   */
  private static int wholeAfter(ByteBuffer bytes, int start, long index) {
    for (int at = start + 1; at < bytes.limit(); at++) {
      if (bytes.get(at) != 0 && isLater(bytes, at, index, index + at - start)) {
        return at;
      }
    }
    return -1;
  }

  /** The index of the last whole entry after the damage; -1 if there is none. */
  long lastWholeAfter(Content content) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(path));
    long last = -1;
    int at = wholeAfter(bytes, (int) content.bytes(), first + content.entries() - 1);
    while (at >= 0) {
      var _ = varint(bytes.position(at), VARINT_BYTES_MAX);
      last = index(bytes);
      at = wholeAfter(bytes, at, last);
    }
    return last;
  }

  /**
   * Whether a whole entry begins here with an index above {@code after} and up to {@code atMost}.
   */
  private static boolean isLater(ByteBuffer bytes, int start, long after, long atMost) {
    ByteBuffer entry = bytes.duplicate().position(start);
    int length = (int) varint(entry, VARINT_BYTES_MAX);
    int end = entry.position() + length + Integer.BYTES;
    if (length <= 0 || end < 0 || end > bytes.limit()) {
      return false;
    }
    long index = index(entry);
    return index > after && index <= atMost && checked(bytes, start, end);
  }

  /** The index of an entry, which follows its term; -1 if these bytes aren't an entry. */
  private static long index(ByteBuffer entry) {
    boolean term = entry.get() == TERM_TAG && varint(entry, LONG_VARINT_BYTES_MAX) > 0;
    return term && entry.hasRemaining() && entry.get() == INDEX_TAG
        ? varint(entry, LONG_VARINT_BYTES_MAX)
        : -1;
  }

  /**
   * Whether a broken entry is whole except for its length. Then all of it was written.
   *
   * @param next where the next whole entry begins; -1 if there is none
   */
  private static boolean hasWrongLength(ByteBuffer bytes, int start, int next) {
    if (next >= 0) {
      return endsAt(bytes, start, next);
    }
    int end = bytes.limit();
    while (bytes.get(end - 1) == 0) {
      end--;
    }
    // The last bytes of the checksum may be zeros.
    int last = Math.min(bytes.limit(), end + Integer.BYTES - 1);
    return IntStream.rangeClosed(end, last).anyMatch(at -> endsAt(bytes, start, at));
  }

  /** Whether an entry's checksum is right with the length that follows from its end. */
  private static boolean endsAt(ByteBuffer bytes, int start, int end) {
    for (int from = start + 1; from <= start + VARINT_BYTES_MAX; from++) {
      int length = end - Integer.BYTES - from;
      if (length > 0 && CodedOutputStream.computeUInt32SizeNoTag(length) == from - start) {
        CRC32C crc = new CRC32C();
        for (int left = length; left > 0x7F; left >>>= 7) {
          crc.update((left & 0x7F) | 0x80);
        }
        crc.update(length >>> (7 * (from - start - 1)));
        crc.update(bytes.slice(from, length));
        return (int) crc.getValue() == bytes.getInt(end - Integer.BYTES);
      }
    }
    return false;
  }

  /**
   * Whether a crash interrupted the write of a broken entry: a whole sector of it was never
   * written, or it reaches the end of the file. Later damage shows neither. But damage may change
   * the entry's length. So the entry ends at the next whole one, if there is one:
   *
   * <pre>
   * torn      | entry 7, sector without data, ... | entry 8 |   one write had both
   * damaged   | entry 7 with a wrong length       | entry 8 | zeros
   * </pre>
   *
   * @param fits whether {@code end}, which follows from the entry's length, is in the file
   */
  private static boolean torn(ByteBuffer bytes, int start, boolean fits, int end, long index) {
    int next = wholeAfter(bytes, start, index);
    if (hasWrongLength(bytes, start, next)) {
      return false;
    }
    if (!fits && next < 0) {
      // Zeros of the next sector may have become a part of the length.
      int sector = (start / SECTOR_BYTES + 1) * SECTOR_BYTES;
      return end > bytes.limit()
          || (sector < start + VARINT_BYTES_MAX && unwritten(bytes, sector))
          || zeros(bytes, Math.min(start + VARINT_BYTES_MAX, bytes.limit()), bytes.limit());
    }
    int last = !fits ? next : next < 0 ? end : Math.min(end, next);
    for (int from = start; from < last; from = (from / SECTOR_BYTES + 1) * SECTOR_BYTES) {
      if (unwritten(bytes, from)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Whether a sector was never written from here on. After a power cut, later sectors of the same
   * write may be intact.
   */
  private static boolean unwritten(ByteBuffer bytes, int from) {
    return zeros(bytes, from, Math.min(bytes.limit(), (from / SECTOR_BYTES + 1) * SECTOR_BYTES));
  }

  private static boolean zeros(ByteBuffer bytes, int from, int to) {
    for (int i = from; i < to; i++) {
      if (bytes.get(i) != 0) {
        return false;
      }
    }
    return true;
  }

  /** Creates this file and syncs it. The caller syncs the directory. */
  void write(List<LogEntryProto> entries) throws IOException {
    int bytes = entries.stream().mapToInt(LogEntryProto::getSerializedSize).sum() + SECTOR_BYTES;
    ByteBuffer buffer = ByteBuffer.allocateDirect(bytes);
    try (var out = new SegmentedRaftLogOutputStream(path.toFile(), false, bytes, 0, buffer)) {
      for (LogEntryProto entry : entries) {
        out.write(entry);
      }
    }
  }

  /** The newest file of a log, which begins with an entry. */
  static SegmentFile open(Path folder, long first) {
    String name = String.format(Locale.ROOT, "log_inprogress_%d", first);
    return new SegmentFile(folder.resolve(name), first, -1);
  }

  /** Gives the newest file the name of a finished one. The caller syncs the directory. */
  SegmentFile renamed(long newLast) throws IOException {
    Path renamed = path.resolveSibling(String.format(Locale.ROOT, "log_%d-%d", first, newLast));
    Files.move(path, renamed);
    return new SegmentFile(renamed, first, newLast);
  }
}
