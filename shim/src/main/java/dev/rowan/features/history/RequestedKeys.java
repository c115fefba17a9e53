package dev.rowan.features.history;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.base.etcd.KeySelection;
import dev.rowan.dialects.History;
import dev.rowan.proto.rowanpb.KeyFilter;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The keys that a request selects.
 *
 * @param filter selects keys within the range, or null to select all of them
 * @param required a byte sequence contained in every key that matches the filter; may be empty
 */
record RequestedKeys(KeyRange range, @Nullable Predicate<byte[]> filter, ByteString required) {
  /** Selects all keys in a range. */
  static RequestedKeys all(KeyRange range) {
    return new RequestedKeys(range, null, ByteString.EMPTY);
  }

  /** Selects the keys in a range that match a filter. */
  static RequestedKeys filtered(KeyRange range, KeyFilter filter) {
    KeySelection selection = new KeySelection(filter);
    return filter.equals(KeyFilter.getDefaultInstance())
        ? all(range)
        : new RequestedKeys(range, selection::matches, selection.requiredSubstring());
  }

  /** Returns the start of the range, inclusive. */
  ByteString from() {
    return UnsafeByteOperations.unsafeWrap(range.from());
  }

  /** Returns the end of the range, exclusive, or null if the range is open-ended. */
  @Nullable ByteString to() {
    byte[] to = range.to();
    return to == null ? null : UnsafeByteOperations.unsafeWrap(to);
  }

  /** Returns the same selection, restricted to the keys from the given key onwards. */
  RequestedKeys startingAt(ByteString key) {
    ByteString to = to();
    return new RequestedKeys(KeyRange.of(key, to == null ? KeyRange.NO_END : to), filter, required);
  }

  /**
   * Returns the key range to read from the history, starting at the given key. The range may
   * include keys that don't match the filter.
   */
  History.Keys inHistory(ByteString from) {
    return new History.Keys(from, to(), required);
  }

  boolean passes(byte[] key) {
    return filter == null || filter.test(key);
  }

  /**
   * Returns how many rows the next query should read, if the page still needs {@code missing} rows.
   *
   * @param searched the number of rows to read if there is a filter, which may reject most of them
   */
  int batch(int missing, int searched) {
    return filter == null ? Math.min(missing + 1, History.ROWS_MAX) : searched;
  }
}
