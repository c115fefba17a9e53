package dev.rowan.store.resources;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.store.index.KeyEntry;
import dev.rowan.store.index.KeyIndexView;
import java.util.HashMap;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Adds up the key counts and sizes in a range, grouped by a prefix such as the resource. A group
 * that covers a contiguous range of keys costs only two index searches, regardless of how many keys
 * it has. Not thread-safe.
 */
final class ResourceSizes {
  /**
   * The maximum number of groups. Any remaining keys are counted under the prefix of the whole
   * range.
   */
  private static final int GROUPS_MAX = 10_000;

  /**
   * A dummy suffix that extends a prefix into a key with enough path elements to determine its
   * group. If that key still belongs to the prefix's own group, the group is contiguous.
   */
  private static final ByteString DEEPEST_SUFFIX = ByteString.copyFromUtf8("a/a/a/a");

  private final KeyIndexView view;
  private final UnaryOperator<ByteString> groupOf;
  private final Map<ByteString, Total> totals = new HashMap<>();

  /**
   * The contiguous group at which the last scan stopped, or null if the scan reached the end of the
   * range.
   */
  private @Nullable ByteString contiguousGroup;

  /**
   * The size of a group of keys.
   *
   * @param bytes the size of the live keys and their current values
   * @param oldBytes the size of the rows of older revisions
   */
  record Total(long keys, long bytes, long oldBytes) {
    private static Total of(long keys, long liveBytes, long keptBytes) {
      return new Total(keys, liveBytes - keys * KeyEntry.ROW_BYTES, keptBytes - liveBytes);
    }

    private Total plus(Total other) {
      return new Total(keys + other.keys, bytes + other.bytes, oldBytes + other.oldBytes);
    }
  }

  private ResourceSizes(KeyIndexView view, UnaryOperator<ByteString> groupOf) {
    this.view = view;
    this.groupOf = groupOf;
  }

  /**
   * Returns the total for each group of keys under a prefix.
   *
   * @param groupOf maps a key to the prefix that identifies its group
   */
  static Map<ByteString, Total> below(
      ByteString prefix, KeyIndexView view, UnaryOperator<ByteString> groupOf) {
    var sizes = new ResourceSizes(view, groupOf);
    KeyRange range = KeyRange.withPrefix(prefix);
    byte[] from = range.from();
    while (from != null && sizes.totals.size() < GROUPS_MAX) {
      from = sizes.addNext(from, range.to());
    }
    if (from != null) {
      sizes.add(prefix, from, range.to());
    }
    return sizes.totals;
  }

  /**
   * Adds keys to the totals one by one, up to the first group whose keys are contiguous. Adds that
   * group in a single step, and returns the first key after it.
   */
  private byte @Nullable [] addNext(byte[] from, byte @Nullable [] to) {
    contiguousGroup = null;
    view.forEach(from, to, this::addSingle);
    if (contiguousGroup == null) {
      return null;
    }
    KeyRange group = KeyRange.withPrefix(contiguousGroup);
    add(contiguousGroup, group.from(), group.to());
    return group.to();
  }

  /**
   * Adds a single key to the totals if its group is interleaved with other groups. If the group is
   * contiguous, returns false so that the caller adds the whole group in one step.
   */
  private boolean addSingle(KeyEntry entry) {
    ByteString group = groupOf.apply(UnsafeByteOperations.unsafeWrap(entry.key()));
    if (!totals.containsKey(group) && groupOf.apply(group.concat(DEEPEST_SUFFIX)).equals(group)) {
      contiguousGroup = group;
      return false;
    }
    Total total = Total.of(entry.deleted() ? 0 : 1, entry.liveBytes(), entry.keptBytes());
    totals.merge(group, total, Total::plus);
    return true;
  }

  private void add(ByteString group, byte[] from, byte @Nullable [] to) {
    KeyIndexView.Bytes bytes = view.bytes(from, to);
    totals.merge(group, Total.of(view.count(from, to), bytes.live(), bytes.kept()), Total::plus);
  }
}
