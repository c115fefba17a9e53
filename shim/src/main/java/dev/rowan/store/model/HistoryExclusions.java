package dev.rowan.store.model;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.dialects.History;
import dev.rowan.dialects.History.Gap.Kind;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.rowanpb.ExcludedKeys;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Determines which keys the history retains.
 *
 * @param excluded the key prefixes that are excluded from the history
 * @param keys single keys that are excluded
 */
public record HistoryExclusions(List<ByteString> excluded, List<ByteString> keys) {
  public HistoryExclusions {
    excluded = List.copyOf(excluded);
    keys = List.copyOf(keys);
  }

  public HistoryExclusions(List<ByteString> excluded) {
    this(excluded, List.of());
  }

  public static HistoryExclusions of(ExcludedKeys message) {
    return new HistoryExclusions(message.getPrefixesList(), message.getKeysList());
  }

  public ExcludedKeys message() {
    return ExcludedKeys.newBuilder().addAllPrefixes(excluded).addAllKeys(keys).build();
  }

  /**
   * Reads which keys of a range a store's history omits at a revision. If history is disabled, all
   * keys are excluded.
   */
  public static HistoryExclusions of(@Nullable History history, long revision, KeyRange range)
      throws LogException {
    if (history == null) {
      return new HistoryExclusions(List.of(ByteString.EMPTY));
    }
    History.State state = history.state();
    return new HistoryExclusions(state.excluded(), omitted(state, Kind.OMITTED_KEY, revision))
        .and(omitted(state, Kind.OMITTED, revision))
        .overlapping(range);
  }

  private static List<ByteString> omitted(History.State state, Kind kind, long revision) {
    return state.gaps().stream()
        .filter(gap -> gap.kind() == kind && gap.until() > revision)
        .map(History.Gap::prefix)
        .toList();
  }

  public HistoryExclusions and(List<ByteString> prefixes) {
    return new HistoryExclusions(
        Stream.concat(excluded.stream(), prefixes.stream()).distinct().toList(), keys);
  }

  /** Returns whether the history retains the rows of the given key. */
  public boolean retains(byte[] key) {
    if (key.length > History.KEY_BYTES_MAX || keys.contains(UnsafeByteOperations.unsafeWrap(key))) {
      return false;
    }
    for (ByteString prefix : excluded) {
      if (startsWith(key, prefix)) {
        return false;
      }
    }
    return true;
  }

  /** Returns the exclusions that apply to at least one key of a range. */
  public HistoryExclusions overlapping(KeyRange range) {
    return new HistoryExclusions(
        excluded.stream().filter(prefix -> overlaps(range, prefix)).toList(),
        keys.stream().filter(key -> range.contains(key.toByteArray())).toList());
  }

  /** Returns whether a range contains a key with a prefix. */
  public static boolean overlaps(KeyRange range, ByteString prefix) {
    return range.contains(prefix.toByteArray()) || startsWith(range.from(), prefix);
  }

  /** Returns whether the history excludes every key in a range. */
  public boolean excludes(KeyRange range) {
    byte[] from = range.from();
    int tooLong = History.KEY_BYTES_MAX + 1;
    return excluded.stream().anyMatch(prefix -> within(range, prefix))
        || (from.length >= tooLong
            && within(range, UnsafeByteOperations.unsafeWrap(from, 0, tooLong)));
  }

  /** Returns whether all keys of a range have a prefix. */
  public static boolean within(KeyRange range, ByteString prefix) {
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
