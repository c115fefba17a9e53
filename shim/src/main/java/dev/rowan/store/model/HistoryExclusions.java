package dev.rowan.store.model;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Determines which keys the history retains.
 *
 * @param excluded the key prefixes that are excluded from the history
 */
public record HistoryExclusions(List<ByteString> excluded) {
  public HistoryExclusions {
    excluded = List.copyOf(excluded);
  }

  /** Reads the exclusions from a store's history. If history is disabled, all keys are excluded. */
  public static HistoryExclusions of(@Nullable History history) throws LogException {
    return new HistoryExclusions(
        history == null ? List.of(ByteString.EMPTY) : history.state().excluded());
  }

  /** Returns whether the history retains the rows of the given key. */
  public boolean retains(byte[] key) {
    if (key.length > History.KEY_BYTES_MAX) {
      return false;
    }
    for (ByteString prefix : excluded) {
      if (startsWith(key, prefix)) {
        return false;
      }
    }
    return true;
  }

  /** Returns whether the history excludes every key in a range. */
  public boolean excludes(KeyRange range) {
    byte[] from = range.from();
    int tooLong = History.KEY_BYTES_MAX + 1;
    return excluded.stream().anyMatch(prefix -> within(range, prefix))
        || (from.length >= tooLong
            && within(range, UnsafeByteOperations.unsafeWrap(from, 0, tooLong)));
  }

  private static boolean within(KeyRange range, ByteString prefix) {
    byte[] end = KeyRange.withPrefix(prefix).to();
    byte[] to = range.to();
    return startsWith(range.from(), prefix)
        && (end == null || (to != null && Arrays.compareUnsigned(to, end) <= 0));
  }

  private static boolean startsWith(byte[] key, ByteString prefix) {
    int length = prefix.size();
    if (key.length < length) {
      return false;
    }
    for (int i = length - 1; i >= 0; i--) {
      // Compare backwards, because Kubernetes keys are most likely to differ at the end of the
      // prefix.
      if (key[i] != prefix.byteAt(i)) {
        return false;
      }
    }
    return true;
  }
}
