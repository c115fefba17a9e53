package dev.rowan.features.backup.prefix;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.Progress;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.spool.SortedRows;
import dev.rowan.features.history.inspect.VisibleText;
import dev.rowan.net.client.LiveEtcd;
import dev.rowan.net.client.RangePages;
import dev.rowan.proto.mvccpb.KeyValue;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One key in the store and in an image, whose prefix may differ.
 *
 * @param key the key in the store
 * @param present the store's row, or null if it lacks the key
 * @param wanted the image's row, or null if it lacks the key
 * @param covered whether the image knows the state of the key
 */
record KeyPair(ByteString key, @Nullable LogRow present, @Nullable LogRow wanted, boolean covered) {
  /** What makes the store equal to the image. */
  enum Action {
    CREATE,
    CHANGE,
    DELETE,
    IDENTICAL,
    LEAVE_ALONE
  }

  interface Visitor {
    void accept(KeyPair pair) throws CommandException, LogException;
  }

  /** The IDs of leases aren't compared, because they differ between stores. */
  Action action() {
    if (!covered) {
      return Action.LEAVE_ALONE;
    }
    if (present == null || wanted == null) {
      return present == null ? Action.CREATE : Action.DELETE;
    }
    boolean same = present.value().equals(wanted.value()) && isLeased(present) == isLeased(wanted);
    return same ? Action.IDENTICAL : Action.CHANGE;
  }

  boolean differs() {
    return action() != Action.IDENTICAL && action() != Action.LEAVE_ALONE;
  }

  static boolean isLeased(@Nullable LogRow row) {
    return row != null && row.leaseId() != 0;
  }

  /** Returns whether the expiry of a lease explains why the store lacks the key. */
  boolean mayHaveExpired() {
    return present == null && isLeased(wanted);
  }

  String name() {
    return VisibleText.of(key.toStringUtf8());
  }

  /** Visits every key that either side has, in key order. */
  static void forEach(
      ByteString prefix, SortedRows.Cursor store, PrefixImage image, Visitor visitor)
      throws CommandException, LogException {
    SortedRows.Cursor source = image.rows().byKey();
    LogRow present = store.next();
    LogRow wanted = source.next();
    while (present != null || wanted != null) {
      ByteString own = present == null ? null : present.key().substring(prefix.size());
      ByteString other = wanted == null ? null : wanted.key().substring(image.prefix().size());
      int order =
          Comparator.nullsLast(ByteString.unsignedLexicographicalComparator()).compare(own, other);
      ByteString name = requireNonNull(order <= 0 ? own : other);
      visitor.accept(
          new KeyPair(
              prefix.concat(name),
              order <= 0 ? present : null,
              order >= 0 ? wanted : null,
              image.covers(image.prefix().concat(name))));
      present = order <= 0 ? store.next() : present;
      wanted = order >= 0 ? source.next() : wanted;
    }
  }

  /** Returns a key that a client has written since an image was read from a server, if any. */
  static @Nullable KeyPair firstWritten(LiveEtcd server, PrefixImage image)
      throws CommandException, LogException {
    try {
      RangePages keys = new RangePages(server, image.prefix(), false, Progress.IGNORED);
      return first(
          keys, image.prefix(), image, pair -> revision(pair.present) != revision(pair.wanted));
    } catch (StatusRuntimeException e) {
      throw server.failed("reading " + image.name(), e);
    }
  }

  /** Returns the mod revision of a key, which is 0 if it doesn't exist. */
  static long revision(@Nullable LogRow row) {
    return row == null ? 0 : row.revision();
  }

  /** Returns the first pair that matches, if any, apart from keys whose lease may have expired. */
  static @Nullable KeyPair first(
      RangePages keys, ByteString prefix, PrefixImage image, Predicate<KeyPair> matches)
      throws CommandException, LogException {
    List<KeyPair> found = new ArrayList<>();
    SortedRows.Cursor current =
        () -> {
          KeyValue kv = keys.next();
          return kv == null ? null : PrefixImage.row(kv);
        };
    forEach(
        prefix,
        current,
        image,
        pair -> {
          if (found.isEmpty() && !pair.mayHaveExpired() && matches.test(pair)) {
            found.add(pair);
          }
        });
    return found.isEmpty() ? null : found.getFirst();
  }
}
