package dev.rowan.features.backup.snapshot;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.RowId;
import dev.rowan.features.backup.snapshot.bolt.DamagedException;
import java.nio.ByteBuffer;

/**
 * The key of a change in etcd's store. It consists of the revision and the sub-revision as eight
 * big-endian bytes each, separated by {@code _}. A {@code t} is appended if the change is a
 * deletion.
 */
record RevisionKey(long revision, long sub, boolean deletion) {
  private static final int BYTES = 2 * Long.BYTES + 1;
  private static final byte SEPARATOR = '_';
  private static final byte DELETION = 't';

  static RevisionKey of(long id, boolean deletion) {
    return new RevisionKey(RowId.revision(id), RowId.sub(id), deletion);
  }

  /** Returns whether an encoded revision key belongs to a put rather than a deletion. */
  static boolean isPut(ByteString key) {
    return key.size() == BYTES;
  }

  static RevisionKey parse(ByteString key) throws DamagedException {
    boolean deletion = key.size() == BYTES + 1 && key.byteAt(BYTES) == DELETION;
    boolean whole = key.size() == BYTES || deletion;
    if (!whole || key.byteAt(Long.BYTES) != SEPARATOR) {
      throw new DamagedException(
          "it is damaged: the key bucket contains a key that is not a revision");
    }
    // Slice the buffer so that offsets are relative to the start of the key.
    ByteBuffer bytes = key.asReadOnlyByteBuffer().slice();
    return new RevisionKey(bytes.getLong(0), bytes.getLong(Long.BYTES + 1), deletion);
  }

  ByteString encode() {
    ByteBuffer bytes = ByteBuffer.allocate(deletion ? BYTES + 1 : BYTES);
    bytes.putLong(revision).put(SEPARATOR).putLong(sub);
    if (deletion) {
      bytes.put(DELETION);
    }
    return ByteString.copyFrom(bytes.flip());
  }
}
