package dev.rowan.features.history;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.dialects.History;
import dev.rowan.dialects.History.Gap.Kind;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RowId;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.model.SettingKeys;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds the rows that {@code rowan erase} has asked to delete. The request is a key, so it also
 * reaches a member that was down, and rows that a later compaction moves into the history. Used by
 * one thread at a time, which blocks on the database.
 */
final class Erasures {
  private static final KeyRange REQUESTS = KeyRange.withPrefix(SettingKeys.ERASED);

  /** The requests that had no rows left in this round. */
  private final Set<History.Gap> done = new HashSet<>();

  /** Returns the next gap to record and rows to delete, or null if nothing is left to erase. */
  HistoryShares.@Nullable Cut next(History history, History.State state, KeyIndexView view)
      throws LogException {
    for (History.Gap gap : requested(view)) {
      if (!done.contains(gap)) {
        History.Ended rows = history.within(gap);
        if (rows.ids().length == 0) {
          done.add(gap);
        }
        if (rows.ids().length > 0
            || (gap.until() > state.completeFrom() && !state.gaps().contains(gap))) {
          return new HistoryShares.Cut(gap, rows);
        }
      }
    }
    return null;
  }

  /** Begins a round, which checks every request again. */
  void begin() {
    done.clear();
  }

  private static List<History.Gap> requested(KeyIndexView view) {
    List<History.Gap> gaps = new ArrayList<>();
    view.forEachLive(
        REQUESTS.from(),
        REQUESTS.to(),
        (entry, id) -> {
          ByteString keys =
              UnsafeByteOperations.unsafeWrap(entry.key()).substring(SettingKeys.ERASED.size());
          if (History.Gap.isNameable(keys)) {
            Kind kind = keys.byteAt(keys.size() - 1) == '/' ? Kind.OMITTED : Kind.OMITTED_KEY;
            gaps.add(new History.Gap(kind, keys, RowId.revision(id)));
          }
          return true;
        });
    return gaps;
  }
}
