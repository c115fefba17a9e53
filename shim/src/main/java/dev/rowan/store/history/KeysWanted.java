package dev.rowan.store.history;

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
 * @param filter selects keys within the range; null selects all
 * @param required bytes in every key that passes the filter; may be empty
 */
record KeysWanted(KeyRange range, @Nullable Predicate<byte[]> filter, ByteString required) {
  /** A range without a filter. */
  static KeysWanted all(KeyRange range) {
    return new KeysWanted(range, null, ByteString.EMPTY);
  }

  /** The keys of a range that pass a filter. */
  static KeysWanted filtered(KeyRange range, KeyFilter filter) {
    KeySelection selection = new KeySelection(filter);
    return filter.equals(KeyFilter.getDefaultInstance())
        ? all(range)
        : new KeysWanted(range, selection::passes, selection.required());
  }

  /** The first key. */
  ByteString from() {
    return UnsafeByteOperations.unsafeWrap(range.from());
  }

  /** The key after the last one; null for no end. */
  @Nullable ByteString to() {
    byte[] to = range.to();
    return to == null ? null : UnsafeByteOperations.unsafeWrap(to);
  }

  /** The rest of the range. */
  KeysWanted startingAt(ByteString key) {
    ByteString to = to();
    return new KeysWanted(KeyRange.of(key, to == null ? KeyRange.NO_END : to), filter, required);
  }

  /** The keys to read from the history, from a key on. The filter may leave out more. */
  History.Keys inHistory(ByteString from) {
    return new History.Keys(from, to(), required);
  }

  boolean passes(byte[] key) {
    return filter == null || filter.test(key);
  }

  /**
   * The number of rows to read at a time, while {@code missing} rows are still needed.
   *
   * @param searched the number to read with a filter, because most rows may not pass it
   */
  int batch(int missing, int searched) {
    return filter == null ? Math.min(missing + 1, History.ROWS_MAX) : searched;
  }
}
