package dev.rowan.features.history;

import com.google.protobuf.ByteString;
import dev.rowan.proto.rowanpb.HistoryChangesRequest;
import dev.rowan.proto.rowanpb.HistoryChangesResponse;
import dev.rowan.proto.rowanpb.HistoryRangeRequest;
import dev.rowan.proto.rowanpb.HistoryRangeResponse;
import dev.rowan.proto.rowanpb.HistoryRow;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.proto.rowanpb.ValueForm;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.index.Garbage;
import dev.rowan.store.model.HistoryExclusions;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A reference model that records every change to a store and computes the expected history. */
final class HistoryModel {
  private static final ByteString NO_END = ByteString.copyFrom(new byte[] {0});

  /** A change to a key. The value is null for a deletion. */
  record Change(long revision, String key, @Nullable String value) {}

  private final SmallStore store;
  private final List<Change> changes = new ArrayList<>();

  HistoryModel(SmallStore store) {
    this.store = store;
  }

  synchronized void put(String key, String value) {
    store.put(key, value);
    changes.add(new Change(store.view().revision(), key, value));
  }

  synchronized void delete(String key) {
    long before = store.view().revision();
    store.delete(key);
    if (store.view().revision() > before) {
      changes.add(new Change(store.view().revision(), key, null));
    }
  }

  /** Returns each key with its value at a revision, formatted as "a=1". */
  synchronized List<String> at(long revision) {
    TreeMap<String, String> state = new TreeMap<>();
    for (Change change : changes) {
      if (change.revision <= revision) {
        if (change.value == null) {
          state.remove(change.key);
        } else {
          state.put(change.key, change.value);
        }
      }
    }
    return state.entrySet().stream().map(each -> each.getKey() + "=" + each.getValue()).toList();
  }

  /**
   * Returns the changes after a revision, newest first, formatted as "7 a=1" for a put and "8 -a=1"
   * for a deletion.
   */
  synchronized List<String> since(long revision) {
    TreeMap<String, String> state = new TreeMap<>();
    List<String> since = new ArrayList<>();
    for (Change change : changes) {
      String before = state.get(change.key);
      boolean put = change.value != null;
      if (change.revision > revision) {
        since.addFirst(
            change.revision
                + (put ? " " : " -")
                + change.key
                + "="
                + (put ? change.value : before));
      }
      if (put) {
        state.put(change.key, String.valueOf(change.value));
      } else {
        state.remove(change.key);
      }
    }
    return since;
  }

  /**
   * Moves the compacted rows into the history, or deletes them if their keys are excluded from it.
   * The rows are not removed from the index.
   */
  static void prune(SmallStore store, HistoryExclusions kept) {
    long compacted = store.view().compactRevision();
    Garbage garbage = store.view().garbage(compacted, null, Integer.MAX_VALUE, kept::retains);
    var _ = store.prune(garbage, 0, garbage.ids().length, compacted);
  }

  /** Reads the state at a revision page by page, in the format of {@link #at}. */
  static List<String> read(HistoryStore past, long revision, int pageRows) throws Exception {
    List<String> rows = new ArrayList<>();
    HistoryRangeRequest.Builder request =
        HistoryRangeRequest.newBuilder()
            .setKey(NO_END)
            .setRangeEnd(NO_END)
            .setAt(Moment.newBuilder().setRevision(revision))
            .setForm(ValueForm.TEXT)
            .setLimit(pageRows);
    HistoryRangeResponse.Builder page;
    do {
      page = past.range(request.build());
      page.getRowsList().forEach(row -> rows.add(text(row)));
      request.setKey(page.getNextKey());
    } while (page.getMore());
    return rows;
  }

  /** Reads changes page by page, in the format of {@link #since}. */
  static List<String> readSince(HistoryStore past, long revision, int pageRows) throws Exception {
    List<String> rows = new ArrayList<>();
    HistoryChangesRequest.Builder request =
        HistoryChangesRequest.newBuilder()
            .setKey(NO_END)
            .setRangeEnd(NO_END)
            .setSince(Moment.newBuilder().setRevision(revision))
            .setForm(ValueForm.TEXT)
            .setLimit(pageRows);
    HistoryChangesResponse.Builder page;
    do {
      page = past.changes(request.build());
      for (HistoryRow row : page.getRowsList()) {
        rows.add(row.getKv().getModRevision() + (row.getDeleted() ? " -" : " ") + text(row));
      }
      request.setBeforeRevision(page.getBeforeRevision()).setBeforeKey(page.getBeforeKey());
    } while (page.getMore());
    return rows;
  }

  private static String text(HistoryRow row) {
    return row.getKv().getKey().toStringUtf8() + "=" + row.getText();
  }
}
