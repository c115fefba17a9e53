package dev.rowan.raft.files;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;

/**
 * The header that precedes each proposal in the log.
 *
 * <p>Members apply an entry only if it was appended in the term given in its header. Once an entry
 * of a later term has been applied, a pending proposal from an earlier term can therefore never
 * take effect, even if a copy still reaches the log. The proposal can then safely be retried.
 *
 * @param session a random number that is chosen when a member is opened
 * @param sequence the proposal's sequence number, which increases within a session
 * @param term the term in which the proposal must be appended
 */
public record EntryHeader(long session, long sequence, long term) {
  static final int BYTES = 1 + 3 * Long.BYTES;

  /** The version of the header format. A member stops if it encounters an unknown version. */
  private static final byte VERSION = 1;

  /** Returns this header followed by the entry, in the form in which the log stores them. */
  public byte[] prependTo(ByteString entry) {
    ByteBuffer bytes = ByteBuffer.allocate(BYTES + entry.size());
    bytes.put(VERSION).putLong(session).putLong(sequence).putLong(term);
    entry.copyTo(bytes);
    return bytes.array();
  }

  /** Reads the header from the start of a buffer, and advances the buffer past it. */
  public static EntryHeader readFrom(ByteBuffer bytes) {
    if (bytes.remaining() < BYTES || bytes.get() != VERSION) {
      throw new IllegalStateException(
          "the log contains an entry written by a different version of Rowan");
    }
    return new EntryHeader(bytes.getLong(), bytes.getLong(), bytes.getLong());
  }

  /** Returns the remaining bytes of a buffer without copying them. */
  public static ByteString rest(ByteBuffer bytes) {
    return UnsafeByteOperations.unsafeWrap(bytes);
  }
}
