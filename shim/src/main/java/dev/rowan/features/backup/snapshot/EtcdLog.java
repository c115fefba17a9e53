package dev.rowan.features.backup.snapshot;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Finds the last change in the files of etcd's Raft log. Each file is a sequence of frames,
 * followed by zeros. A frame consists of:
 *
 * <pre>
 * 8 bytes   length of the record in the low 56 bits; above them 0x80 plus the length of the padding
 * record    a protobuf message: 1 kind, 2 checksum, 3 content
 * padding   up to 7 bytes
 * </pre>
 *
 * <p>The content of an entry record is also a protobuf message: 1 type, 2 term, 3 index, 4 data.
 */
final class EtcdLog {
  /** The field number of a record's content. */
  private static final int CONTENT = 3;

  /** The field number of an entry's data. */
  private static final int DATA = 4;

  private static final int ENTRY = 2;
  private static final int NORMAL = 0;

  /** The field number of a v2 API request. */
  private static final int V2 = 2;

  /**
   * How many bytes of each record are read. This covers the fields before an entry's data, and the
   * first fields of the data itself.
   */
  private static final int RECORD_PREFIX_BYTES = 96;

  private static final int LENGTH_BITS = 56;
  private static final int PADDING_MASK = 7;

  private static final String FILES = "*.wal";

  private EtcdLog() {}

  /** Returns whether a directory contains write-ahead log files. */
  static boolean isAt(Path directory) throws IOException {
    if (Files.notExists(directory)) {
      return false;
    }
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, FILES)) {
      return files.iterator().hasNext();
    }
  }

  /** Returns the index of the last entry that may have changed the store, or 0 if there is none. */
  static long lastChange(Path directory) throws IOException {
    long last = 0;
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, FILES)) {
      for (Path file : files) {
        try (FileChannel channel = FileChannel.open(file)) {
          last = Math.max(last, lastChange(channel));
        }
      }
    }
    return last;
  }

  private static long lastChange(FileChannel file) throws IOException {
    long[] last = {0};
    var _ =
        forEach(
            file,
            RECORD_PREFIX_BYTES,
            record -> {
              last[0] = Math.max(last[0], changeIndex(CodedInputStream.newInstance(record)));
              return true;
            });
    return last[0];
  }

  /** Receives the first bytes of a record, and returns whether to continue. */
  interface Visitor {
    boolean record(ByteBuffer bytes) throws IOException;
  }

  /** Visits the records of a file, and returns false if the visitor stopped. */
  static boolean forEach(FileChannel file, int bytesMax, Visitor visitor) throws IOException {
    long position = 0;
    while (position + Long.BYTES <= file.size()) {
      long length = read(file, position, Long.BYTES).order(ByteOrder.LITTLE_ENDIAN).getLong();
      long bytes = length & ((1L << LENGTH_BITS) - 1);
      long padding = length < 0 ? (length >>> LENGTH_BITS) & PADDING_MASK : 0;
      position += Long.BYTES;
      // The last record is followed by zeros, or by a partial record if etcd was killed.
      if (bytes == 0 || bytes > file.size() - position) {
        break;
      }
      if (!visitor.record(read(file, position, (int) Math.min(bytesMax, bytes)))) {
        return false;
      }
      position += bytes + padding;
    }
    return true;
  }

  private static ByteBuffer read(FileChannel file, long position, int bytes) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(bytes);
    while (buffer.hasRemaining() && file.read(buffer, position + buffer.position()) >= 0) {
      // Keep reading, because a read may return fewer bytes than requested.
    }
    return buffer.flip();
  }

  /**
   * Returns the index of the record's entry if that entry may have changed the store, and 0
   * otherwise.
   */
  private static long changeIndex(CodedInputStream record) throws IOException {
    long[] numbers = new long[CONTENT];
    if (!skipToContent(record, numbers, CONTENT) || numbers[1] != ENTRY) {
      return 0;
    }
    long[] entry = new long[DATA];
    boolean changes =
        skipToContent(record, entry, DATA) && entry[1] == NORMAL && isV3Request(record);
    return changes ? entry[3] : 0;
  }

  /**
   * Reads a message's numeric fields up to its content field. Fields whose value is zero may be
   * omitted.
   *
   * @return whether the message has content; if so, the stream is positioned at the content's first
   *     byte
   */
  private static boolean skipToContent(CodedInputStream message, long[] numbers, int content)
      throws IOException {
    while (!message.isAtEnd()) {
      int tag = message.readTag();
      int field = WireFormat.getTagFieldNumber(tag);
      if (field == content) {
        return message.readRawVarint32() > 0;
      }
      if (field > content || WireFormat.getTagWireType(tag) != WireFormat.WIRETYPE_VARINT) {
        throw new IOException("a record has the unknown field " + field);
      }
      numbers[field] = message.readRawVarint64();
    }
    return false;
  }

  /**
   * Returns whether a request may change data that Rowan restores. Requests for the v2 store are
   * excluded, because etcd 3.4 logs such requests at every startup without recording them as
   * applied.
   */
  private static boolean isV3Request(CodedInputStream request) throws IOException {
    int tag = request.readTag();
    if (tag == (1 << 3 | WireFormat.WIRETYPE_VARINT)) {
      var _ = request.readRawVarint64();
      tag = request.readTag();
    }
    return WireFormat.getTagFieldNumber(tag) != V2;
  }
}
