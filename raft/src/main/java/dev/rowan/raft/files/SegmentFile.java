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
 * A segment file of the log. It starts with an 8-byte header. Each entry is then stored as its
 * length (a varint), its bytes, and a CRC-32C of both. The newest file is padded with zeros.
 *
 * @param last the index of the last entry, or -1 for the newest file
 */
record SegmentFile(Path path, long first, long last) {
  static final byte[] HEADER = "RaftLog1".getBytes(java.nio.charset.StandardCharsets.US_ASCII);

  private static final Pattern NAME =
      Pattern.compile("log_(?:inprogress_(\\d{1,18})|(\\d{1,18})-(\\d{1,18}))");

  /** The unit that a disk writes atomically. */
  static final int SECTOR_BYTES = 512;

  /** The maximum size of the varint that encodes an entry's length. */
  private static final int VARINT_BYTES_MAX = 5;

  /** The maximum size of the varint that encodes a term or an index. */
  private static final int LONG_VARINT_BYTES_MAX = 10;

  private static final int TERM_TAG = LogEntryProto.TERM_FIELD_NUMBER << 3;
  private static final int INDEX_TAG = LogEntryProto.INDEX_FIELD_NUMBER << 3;

  /**
   * The result of reading a file.
   *
   * @param entries the number of intact entries
   * @param bytes the total size of the header and the intact entries
   * @param lastEntry the last intact entry, or null if there is none
   * @param damage the kind of damage after the intact entries, or null if there is none
   */
  record Content(
      long entries, long bytes, @Nullable LogEntryProto lastEntry, @Nullable Damage damage) {}

  /** Receives each intact entry, in order. */
  interface Visitor {
    /**
     * Receives one entry.
     *
     * @param bytes the serialized entry, which is valid only during the call
     * @param end the file offset at which the entry ends
     */
    void entry(ByteBuffer bytes, long end) throws IOException;
  }

  /** The reason why part of a file can't be read as an entry. */
  enum Damage {
    /** A crash interrupted the last write, which was never acknowledged. */
    TORN,
    BROKEN
  }

  /** Parses the name of a log file, or returns null if the path doesn't name a log file. */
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

  /**
   * Returns whether a closed segment was truncated cleanly: it ends earlier than its file name
   * indicates, but still contains all applied entries.
   */
  boolean isTruncated(Content content, LogPosition applied) {
    long end = first + content.entries() - 1;
    return content.damage() == null && end >= Math.max(first, applied.index()) && end < last;
  }

  Content read() throws IOException {
    return read((bytes, end) -> {});
  }

  Content read(Visitor visitor) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(path));
    int headerBytes = Math.min(bytes.remaining(), HEADER.length);
    for (int i = 0; i < headerBytes; i++) {
      if (bytes.get(i) != HEADER[i]) {
        return new Content(0, 0, null, isUnwritten(bytes, i) ? Damage.TORN : Damage.BROKEN);
      }
    }
    if (headerBytes < HEADER.length) {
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
      if (!fits || !hasValidChecksum(bytes, start, end)) {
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
    if (isAllZeros(bytes, end, bytes.limit())) {
      return new Content(entries, end, parsed(lastEntry), null);
    }
    Damage damage = open() && isUnwritten(bytes, end) ? Damage.TORN : Damage.BROKEN;
    return new Content(entries, end, parsed(lastEntry), damage);
  }

  private static @Nullable LogEntryProto parsed(@Nullable ByteBuffer entry) throws IOException {
    return entry == null ? null : LogEntryProto.parseFrom(entry);
  }

  /** Reads a varint, or returns -1 if the bytes aren't a valid varint. */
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

  private static boolean hasValidChecksum(ByteBuffer bytes, int start, int end) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.slice(start, end - Integer.BYTES - start));
    return (int) crc.getValue() == bytes.getInt(end - Integer.BYTES);
  }

  /**
   * Returns the offset of the next intact entry after a broken one, or -1 if there is none.
   *
   * @param index the index of the broken entry
   */
  private static int nextIntactOffset(ByteBuffer bytes, int start, long index) {
    for (int at = start + 1; at < bytes.limit(); at++) {
      if (bytes.get(at) != 0 && isIntactEntryInRange(bytes, at, index, index + at - start)) {
        return at;
      }
    }
    return -1;
  }

  /** Returns the index of the last intact entry after the damage, or -1 if there is none. */
  long lastIntactIndexAfter(Content content) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(path));
    long last = -1;
    int at = nextIntactOffset(bytes, (int) content.bytes(), first + content.entries() - 1);
    while (at >= 0) {
      var _ = varint(bytes.position(at), VARINT_BYTES_MAX);
      last = index(bytes);
      at = nextIntactOffset(bytes, at, last);
    }
    return last;
  }

  /**
   * Returns whether an intact entry starts at {@code start}, with {@code after < index <= atMost}.
   */
  private static boolean isIntactEntryInRange(
      ByteBuffer bytes, int start, long after, long atMost) {
    ByteBuffer entry = bytes.duplicate().position(start);
    int length = (int) varint(entry, VARINT_BYTES_MAX);
    int end = entry.position() + length + Integer.BYTES;
    if (length <= 0 || end < 0 || end > bytes.limit()) {
      return false;
    }
    long index = index(entry);
    return index > after && index <= atMost && hasValidChecksum(bytes, start, end);
  }

  /**
   * Reads an entry's index, which is encoded after its term. Returns -1 if the bytes aren't an
   * entry.
   */
  private static long index(ByteBuffer entry) {
    boolean term = entry.get() == TERM_TAG && varint(entry, LONG_VARINT_BYTES_MAX) > 0;
    return term && entry.hasRemaining() && entry.get() == INDEX_TAG
        ? varint(entry, LONG_VARINT_BYTES_MAX)
        : -1;
  }

  /**
   * Returns whether a broken entry is intact except for its length field, which means that it was
   * written completely.
   *
   * @param next the offset of the next intact entry, or -1 if there is none
   */
  private static boolean hasWrongLength(ByteBuffer bytes, int start, int next) {
    if (next >= 0) {
      return endsAt(bytes, start, next);
    }
    int end = bytes.limit();
    while (bytes.get(end - 1) == 0) {
      end--;
    }
    // The entry may extend into the zero padding, because its checksum may end with zero bytes.
    int last = Math.min(bytes.limit(), end + Integer.BYTES - 1);
    return IntStream.rangeClosed(end, last).anyMatch(at -> endsAt(bytes, start, at));
  }

  /**
   * Returns whether the entry's checksum is correct if the entry is assumed to end at {@code end},
   * regardless of its length field.
   */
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
   * Returns whether an entry is broken because a crash interrupted its write. That is the case if a
   * whole sector of the entry was never written, or if the entry reaches the end of the file.
   *
   * <p>A corrupted length field can make a fully written entry look torn. The entry is therefore
   * assumed to end where the next intact entry starts, if there is one:
   *
   * <pre>
   * torn      | entry 7, sector without data, ... | entry 8 |   both were part of one write
   * damaged   | entry 7 with a wrong length       | entry 8 | zeros
   * </pre>
   *
   * @param fits whether {@code end}, which is computed from the entry's length, lies within the
   *     file
   */
  private static boolean torn(ByteBuffer bytes, int start, boolean fits, int end, long index) {
    int next = nextIntactOffset(bytes, start, index);
    if (hasWrongLength(bytes, start, next)) {
      return false;
    }
    if (!fits && next < 0) {
      // Zeros from the next sector may have been read as part of the length field.
      int sector = (start / SECTOR_BYTES + 1) * SECTOR_BYTES;
      return end > bytes.limit()
          || (sector < start + VARINT_BYTES_MAX && isUnwritten(bytes, sector))
          || isAllZeros(bytes, Math.min(start + VARINT_BYTES_MAX, bytes.limit()), bytes.limit());
    }
    int last = !fits ? next : next < 0 ? end : Math.min(end, next);
    for (int from = start; from < last; from = (from / SECTOR_BYTES + 1) * SECTOR_BYTES) {
      if (isUnwritten(bytes, from)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether the rest of the sector, starting at {@code from}, was never written. After a
   * power failure, later sectors of the same write may still be intact.
   */
  private static boolean isUnwritten(ByteBuffer bytes, int from) {
    return isAllZeros(
        bytes, from, Math.min(bytes.limit(), (from / SECTOR_BYTES + 1) * SECTOR_BYTES));
  }

  private static boolean isAllZeros(ByteBuffer bytes, int from, int to) {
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

  /** Returns the newest (in-progress) file of a log, given the index of its first entry. */
  static SegmentFile open(Path directory, long first) {
    String name = String.format(Locale.ROOT, "log_inprogress_%s", first);
    return new SegmentFile(directory.resolve(name), first, -1);
  }

  /**
   * Renames the in-progress file to the name of a closed segment. The caller syncs the directory.
   */
  SegmentFile renamed(long newLast) throws IOException {
    Path renamed = path.resolveSibling(String.format(Locale.ROOT, "log_%s-%s", first, newLast));
    Files.move(path, renamed);
    return new SegmentFile(renamed, first, newLast);
  }
}
