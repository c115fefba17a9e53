package dev.rowan.store.history;

import dev.rowan.base.kubernetes.Omission;
import dev.rowan.dialects.BareRow;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RowId;
import dev.rowan.store.index.KeyIndexView;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the state in which a deleted object comes back. That is its last one, unless its
 * namespace was deleted and the request includes the namespace. Then it is the state when that
 * deletion began, and objects that were gone by then stay deleted. Blocks on the database. Used by
 * one thread at a time.
 */
final class DeletedObjects {
  private final HistoryStore store;
  private final NamespaceDeletions namespaces;
  private final long since;
  private final long until;
  private long earliest;

  /**
   * A row to read.
   *
   * @param omission why its object stays deleted; null if it comes back
   */
  record Choice(HistoryPage.Found row, @Nullable Omission omission) {}

  /** Prepares the choice among the deletions after one revision and up to another. */
  DeletedObjects(HistoryStore store, KeysWanted wanted, long since, long until) {
    this.store = store;
    this.namespaces =
        new NamespaceDeletions(
            store,
            key -> wanted.range().contains(key.toByteArray()) && wanted.passes(key.toByteArray()));
    this.since = since;
    this.until = until;
    this.earliest = since;
  }

  /**
   * The revision after which deletions matter, as far as it is known. It is before the requested
   * one if that cuts through the deletion of a namespace.
   */
  long earliest() {
    return earliest;
  }

  /** Chooses for a deletion. Returns null if the request doesn't cover it. */
  @Nullable Choice choose(HistoryPage.Found deletion, KeyIndexView view)
      throws LogException, HistoryRows.GoneException {
    NamespaceDeletions.Deletion whole = namespaces.last(deletion.key(), until, view);
    long revision = deletion.revision();
    if (whole == null || whole.end() <= since || revision > whole.end()) {
      return revision > since ? new Choice(deletion, null) : null;
    }
    earliest = Math.min(earliest, whole.before());
    if (revision <= whole.before()) {
      return revision > since
          ? new Choice(deletion, Omission.deletedEarlier(whole.before()))
          : null;
    }
    BareRow last = deletion.content();
    if (last == null || last.revision() <= whole.before()) {
      return new Choice(deletion, null);
    }
    List<HistoryPage.Found> then =
        store.changesOf(deletion.key(), RowId.last(whole.before()) + 1, false, 1, view);
    if (!then.isEmpty() && !then.getFirst().deleted()) {
      return new Choice(then.getFirst(), null);
    }
    return new Choice(
        deletion, last.createRevision() > whole.before() ? Omission.createdLater() : null);
  }
}
