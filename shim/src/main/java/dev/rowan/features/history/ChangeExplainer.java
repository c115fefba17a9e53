package dev.rowan.features.history;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.BareRow;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.features.history.kubernetes.ChangeSummary;
import dev.rowan.proto.rowanpb.Explanation;
import dev.rowan.proto.rowanpb.HistoryRow;
import dev.rowan.store.index.KeyEntry;
import dev.rowan.store.index.KeyIndexView;
import java.util.List;
import java.util.function.Predicate;

/**
 * Annotates each change in a page with an {@code Explanation}, which gives context such as whether
 * the key still exists. Blocks on the database. Not thread-safe.
 */
final class ChangeExplainer {
  private final HistoryStore store;
  private final NamespaceDeletions namespaces;
  private final KeyIndexView view;
  private final boolean showSecrets;

  /**
   * Creates an explainer for one page.
   *
   * @param readable tests whether the caller may read a namespace's key
   */
  ChangeExplainer(
      HistoryStore store, KeyIndexView view, Predicate<ByteString> readable, boolean showSecrets) {
    this.store = store;
    this.namespaces = new NamespaceDeletions(store, readable);
    this.view = view;
    this.showSecrets = showSecrets;
  }

  /**
   * Adds explanations to the rows until the time limit is reached. Returns the explained rows, of
   * which there is always at least one.
   */
  List<HistoryRow.Builder> explain(List<HistoryPage.Found> changes, List<HistoryRow.Builder> rows)
      throws LogException, HistoryRows.RowDeletedException {
    TimeLimit time = TimeLimit.of(DecodeLock.PAGE_TIME_MAX);
    long bytes = rows.stream().mapToLong(row -> row.build().getSerializedSize()).sum();
    for (int i = 0; i < rows.size(); i++) {
      Explanation explanation = explain(changes.get(i));
      rows.get(i).setExplanation(explanation);
      bytes += explanation.getSerializedSize();
      if (time.over() || bytes > RowFormatter.BYTES_MAX * 3L / 2) {
        return rows.subList(0, i + 1);
      }
    }
    return rows;
  }

  private Explanation explain(HistoryPage.Found change)
      throws LogException, HistoryRows.RowDeletedException {
    Explanation.Builder explanation = change.deleted() ? ofDeletion(change) : ofPut(change);
    if (change.deleted() || NamespaceDeletions.isNamespace(change.key())) {
      NamespaceDeletions.Deletion deletion = namespaces.last(change.key(), change.revision(), view);
      if (deletion != null && change.revision() <= deletion.end()) {
        explanation.setBeforeNamespaceDeletion(deletion.before());
      }
    }
    KeyEntry now = view.get(change.key().toByteArray());
    return explanation.setExistsNow(now != null && !now.deleted()).build();
  }

  private Explanation.Builder ofDeletion(HistoryPage.Found deletion)
      throws LogException, HistoryRows.RowDeletedException {
    BareRow content = deletion.content();
    LogRow row =
        content == null
            ? null
            : store.rows().readWithValuesOrNull(new long[] {content.id()}).getFirst();
    return row == null
        ? Explanation.newBuilder()
        : store.decoding().get(() -> ChangeSummary.ofDeletion(row.key(), row.value()));
  }

  private Explanation.Builder ofPut(HistoryPage.Found put)
      throws LogException, HistoryRows.RowDeletedException {
    LogRow row = store.rows().readWithValuesOrNull(new long[] {put.id()}).getFirst();
    if (row == null) {
      return Explanation.newBuilder();
    }
    if (row.version() == 1) {
      return store.decoding().get(() -> ChangeSummary.ofCreation(row.key(), row.value()));
    }
    List<HistoryPage.Found> earlier = store.changesOf(put.key(), put.id(), false, 1, view);
    LogRow before =
        earlier.isEmpty()
            ? null
            : store.rows().readWithValuesOrNull(new long[] {earlier.getFirst().id()}).getFirst();
    return before == null || before.version() != row.version() - 1
        ? Explanation.newBuilder()
        : store
            .decoding()
            .get(() -> ChangeSummary.of(row.key(), before.value(), row.value(), showSecrets));
  }
}
