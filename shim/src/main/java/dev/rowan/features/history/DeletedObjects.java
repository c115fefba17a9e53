package dev.rowan.features.history;

import dev.rowan.dialects.BareRow;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RowId;
import dev.rowan.features.history.kubernetes.Omission;
import dev.rowan.store.index.KeyIndexView;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the state to which a deleted object is restored, which is normally its last state. If the
 * request includes a deleted namespace, its objects are instead restored to their state just before
 * the namespace's deletion began. Objects that were deleted earlier stay deleted. Blocks on the
 * database. Used by one thread at a time.
 */
final class DeletedObjects {
  private final HistoryStore store;
  private final NamespaceDeletions namespaces;
  private final long since;
  private final long until;
  private long earliest;

  /**
   * The row that contains the state chosen for a deleted object.
   *
   * @param omission the reason why the row's object stays deleted, or null if it is restored
   */
  record Choice(HistoryPage.Found row, @Nullable Omission omission) {}

  /**
   * Creates a chooser for the deletions after revision {@code since}, up to and including {@code
   * until}.
   */
  DeletedObjects(HistoryStore store, RequestedKeys wanted, long since, long until) {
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
   * Returns the revision after which to search for deletions. This is normally the requested
   * revision. If a namespace was being deleted at that revision, the search goes back to when that
   * deletion began.
   */
  long earliest() {
    return earliest;
  }

  /**
   * Chooses the row to restore for a deletion. Returns null if the request doesn't cover the
   * deletion.
   */
  @Nullable Choice choose(HistoryPage.Found deletion, KeyIndexView view)
      throws LogException, HistoryRows.RowDeletedException {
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
