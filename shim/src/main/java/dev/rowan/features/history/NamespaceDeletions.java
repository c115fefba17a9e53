package dev.rowan.features.history;

import com.google.protobuf.ByteString;
import dev.rowan.base.kubernetes.KubernetesObject;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RowId;
import dev.rowan.store.index.KeyIndexView;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Determines when the deletion of a Kubernetes namespace started. Kubernetes first marks the
 * namespace as terminating, then deletes its objects, and finally deletes the namespace's key, so
 * the namespace is already empty just before its key is deleted. Blocks on the database. Used by
 * one thread at a time.
 *
 * <pre>
 * revision 11   delete rolebindings/shop/old    not part of the namespace's deletion
 * revision 20   put namespaces/shop, marked     before = 19
 * revision 21   delete secrets/shop/token
 * revision 25   delete namespaces/shop          end = 25
 * </pre>
 */
final class NamespaceDeletions {
  private static final String NAMESPACES = "namespaces";

  /**
   * The number of changes to a namespace's key to read at a time. A deletion involves about three
   * changes.
   */
  private static final int CHANGES_PER_READ = 8;

  private final HistoryStore store;
  private final Predicate<ByteString> searched;
  private final Map<ByteString, Optional<Deletion>> known = new HashMap<>();

  /**
   * The deletion of a namespace.
   *
   * @param before the last revision before the deletion started
   * @param end the revision at which the namespace's key was deleted, or {@link Long#MAX_VALUE} if
   *     it hasn't been deleted yet
   */
  record Deletion(long before, long end) {}

  /**
   * Creates a search for namespace deletions.
   *
   * @param searched selects the namespace keys to consider
   */
  NamespaceDeletions(HistoryStore store, Predicate<ByteString> searched) {
    this.store = store;
    this.searched = searched;
  }

  /** Returns whether a key is a namespace's key, under any prefix. */
  static boolean isNamespace(ByteString key) {
    return namespaceKeys(key).contains(key);
  }

  /**
   * Returns the most recent deletion of the key's namespace, or null if there is none. Deletions
   * that started after the given revision are ignored.
   *
   * @param until the revision, which must not increase between calls
   */
  @Nullable Deletion last(ByteString key, long until, KeyIndexView view)
      throws LogException, HistoryRows.RowDeletedException {
    for (ByteString namespace : namespaceKeys(key)) {
      Optional<Deletion> found = known.get(namespace);
      if (found == null || (found.isPresent() && found.get().before >= until)) {
        found =
            Optional.ofNullable(searched.test(namespace) ? search(namespace, until, view) : null);
        known.put(namespace, found);
      }
      if (found.isPresent()) {
        return found.get();
      }
    }
    return null;
  }

  /**
   * Returns the possible keys of the namespace that contains an object. There can be more than one,
   * because a resource name has either one or two path segments. Examples with two are
   * /registry/example.com/widgets/shop/a and /registry/services/specs/shop/a.
   */
  private static List<ByteString> namespaceKeys(ByteString key) {
    List<String> parts = List.of(key.toString(StandardCharsets.ISO_8859_1).split("/", -1));
    int namespace = parts.size() - 2;
    List<ByteString> keys = new ArrayList<>();
    if (namespace >= 1 && parts.get(namespace).equals(NAMESPACES)) {
      keys.add(key);
    }
    if (namespace >= 2) {
      keys.add(namespaceKey(parts.subList(0, namespace - 1), parts.get(namespace)));
      String group = parts.get(namespace - 2);
      if (group.contains(".") || group.equals("services")) {
        keys.add(namespaceKey(parts.subList(0, namespace - 2), parts.get(namespace)));
      }
    }
    return keys;
  }

  private static ByteString namespaceKey(List<String> prefix, String name) {
    String key = String.join("/", prefix) + "/" + NAMESPACES + "/" + name;
    return ByteString.copyFrom(key, StandardCharsets.ISO_8859_1);
  }

  private @Nullable Deletion search(ByteString namespace, long until, KeyIndexView view)
      throws LogException, HistoryRows.RowDeletedException {
    long afterUntil = RowId.last(until) + 1;
    long began = firstMarked(namespace, afterUntil, view);
    if (began > 0) {
      return new Deletion(began - 1, Long.MAX_VALUE);
    }
    List<HistoryPage.Found> deletions = store.changesOf(namespace, afterUntil, true, 1, view);
    if (deletions.isEmpty()) {
      return null;
    }
    HistoryPage.Found end = deletions.getFirst();
    began = firstMarked(namespace, end.id(), view);
    return began == 0 ? null : new Deletion(began - 1, end.revision());
  }

  /**
   * Returns the revision at which the namespace was marked as terminating, searching backwards from
   * the given row ID. Returns 0 if the namespace wasn't terminating just before that row.
   */
  private long firstMarked(ByteString namespace, long beforeId, KeyIndexView view)
      throws LogException, HistoryRows.RowDeletedException {
    long first = 0;
    long before = beforeId;
    while (true) {
      List<HistoryPage.Found> changes =
          store.changesOf(namespace, before, false, CHANGES_PER_READ, view);
      for (HistoryPage.Found change : changes) {
        if (change.deleted() || !isMarked(change)) {
          return first;
        }
        first = change.revision();
        before = change.id();
      }
      if (changes.size() < CHANGES_PER_READ) {
        return first;
      }
    }
  }

  private boolean isMarked(HistoryPage.Found put)
      throws LogException, HistoryRows.RowDeletedException {
    ByteString value = store.rows().readWithValues(new long[] {put.id()}).getFirst().value();
    Optional<KubernetesObject> object =
        store.decoding().get(() -> Optional.ofNullable(KubernetesObject.of(put.key(), value)));
    return object
        .filter(each -> each.kind().equals("Namespace") && each.isTerminating())
        .isPresent();
  }
}
