package dev.rowan.raft.files;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;

/**
 * The bytes in front of a proposal in the log.
 *
 * <p>Members apply an entry only if its leader wrote it in the term that the header names. So once
 * an entry of a later term is applied, a proposal of an earlier term that was not applied never
 * will be, even if a copy of it still reaches the log. Then it may be proposed again.
 *
 * @param session random, drawn when a member opens
 * @param sequence number of the proposal within its session, ascending
 * @param term in which the proposal must be appended
 */
public record EntryHeader(long session, long sequence, long term) {
  static final int BYTES = 1 + 3 * Long.BYTES;

  /** Version of the header. A member stops at a version that it doesn't know. */
  private static final byte VERSION = 1;

  /** The header and the entry, as the log stores them. */
  public byte[] before(ByteString entry) {
    ByteBuffer bytes = ByteBuffer.allocate(BYTES + entry.size());
    bytes.put(VERSION).putLong(session).putLong(sequence).putLong(term);
    entry.copyTo(bytes);
    return bytes.array();
  }

  /** Reads the header off the front of a buffer. */
  public static EntryHeader take(ByteBuffer bytes) {
    if (bytes.remaining() < BYTES || bytes.get() != VERSION) {
      throw new IllegalStateException("the log has an entry of another version of Rowan");
    }
    return new EntryHeader(bytes.getLong(), bytes.getLong(), bytes.getLong());
  }

  /** The rest of a buffer, not copied. */
  public static ByteString rest(ByteBuffer bytes) {
    return UnsafeByteOperations.unsafeWrap(bytes);
  }
}
