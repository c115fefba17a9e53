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
 * Sums the keys and bytes of a range by groups, such as resources. A group that is a whole range of
 * keys costs two searches in the index, however many keys it has. Used by one thread.
 */
final class ResourceSizes {
  /** Most groups. The keys after them count under the prefix of the range. */
  private static final int GROUPS_MAX = 10_000;

  /** Makes a key that is as deep below a prefix as any group can be. */
  private static final ByteString DEEPER = ByteString.copyFromUtf8("a/a/a/a");

  private final KeyIndexView view;
  private final UnaryOperator<ByteString> groupOf;
  private final Map<ByteString, Total> totals = new HashMap<>();

  /** The group at which the last scan has stopped; null if it reached the end. */
  private @Nullable ByteString whole;

  /**
   * The size of a group.
   *
   * @param bytes the live keys and their newest values
   * @param oldBytes the rows of older revisions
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
   * Sums the keys with a prefix.
   *
   * @param groupOf returns the prefix of a key that names its group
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

  /** Adds single keys up to the next whole group, and that group. Returns the key after it. */
  private byte @Nullable [] addNext(byte[] from, byte @Nullable [] to) {
    whole = null;
    view.forEach(from, to, this::addSingle);
    if (whole == null) {
      return null;
    }
    KeyRange group = KeyRange.withPrefix(whole);
    add(whole, group.from(), group.to());
    return group.to();
  }

  /** Adds a key whose group's range also contains other groups. Returns false for any other key. */
  private boolean addSingle(KeyEntry entry) {
    ByteString group = groupOf.apply(UnsafeByteOperations.unsafeWrap(entry.key()));
    if (!totals.containsKey(group) && groupOf.apply(group.concat(DEEPER)).equals(group)) {
      whole = group;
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
