package dev.rowan.base.etcd;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A range of keys, as specified in an etcd request (C-3): a single key, all keys from a start key
 * onwards, or the keys from a start key up to but not including an end key. Keys are compared as
 * unsigned bytes.
 */
public final class KeyRange {
  private static final byte[] NO_BYTES = {};

  /** The {@code range_end} of a range that has no upper bound. */
  public static final ByteString NO_END = ByteString.copyFrom(new byte[] {0});

  private final byte[] from;
  private final byte @Nullable [] to;
  private final boolean single;

  private KeyRange(byte[] from, byte @Nullable [] to, boolean single) {
    this.from = from;
    this.to = to;
    this.single = single;
  }

  /** Creates a range from the {@code key} and {@code range_end} of a request. */
  public static KeyRange of(ByteString key, ByteString rangeEnd) {
    byte[] from = key.toByteArray();
    if (rangeEnd.isEmpty()) {
      return new KeyRange(from, Arrays.copyOf(from, from.length + 1), true);
    }
    if (rangeEnd.size() == 1 && rangeEnd.byteAt(0) == 0) {
      return new KeyRange(from, null, false);
    }
    return new KeyRange(from, rangeEnd.toByteArray(), false);
  }

  /** Returns the range of all keys with the given prefix. */
  public static KeyRange withPrefix(ByteString prefix) {
    return of(prefix, endOf(prefix));
  }

  /**
   * Returns the {@code range_end} for a prefix: the first key that sorts after all keys with the
   * prefix, or {@link #NO_END} if there is none.
   */
  public static ByteString endOf(ByteString prefix) {
    int length = prefix.size();
    while (length > 0 && prefix.byteAt(length - 1) == (byte) 0xff) {
      length--;
    }
    if (length == 0) {
      return NO_END;
    }
    byte[] end = prefix.substring(0, length).toByteArray();
    end[length - 1]++;
    return ByteString.copyFrom(end);
  }

  /** Returns the range that contains every key. */
  public static KeyRange all() {
    return new KeyRange(NO_BYTES, null, false);
  }

  /** Returns the start key of the range. The caller must not modify the array. */
  public byte[] from() {
    return from;
  }

  /**
   * Returns the first key after the range, or null if the range has no upper bound. The caller must
   * not modify the array.
   */
  public byte @Nullable [] to() {
    return to;
  }

  /** Returns whether the range consists of the single key {@link #from}. */
  public boolean single() {
    return single;
  }

  /**
   * Returns whether the range is empty, that is, whether its end key is not greater than its start
   * key.
   */
  public boolean empty() {
    return to != null && Arrays.compareUnsigned(from, to) >= 0;
  }

  public boolean contains(byte[] key) {
    if (single) {
      return Arrays.equals(from, key);
    }
    return Arrays.compareUnsigned(from, key) <= 0
        && (to == null || Arrays.compareUnsigned(key, to) < 0);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof KeyRange range
        && Arrays.equals(from, range.from)
        && Arrays.equals(to, range.to);
  }

  @Override
  public int hashCode() {
    return 31 * Arrays.hashCode(from) + Arrays.hashCode(to);
  }
}
