package dev.rowan.features.history;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.dialects.History;
import dev.rowan.dialects.History.Gap.Kind;
import dev.rowan.dialects.LogException;
import dev.rowan.store.index.ClusterPrefix;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.model.ResourceName;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the rows to delete from a history that exceeds its quota: the oldest ones of the cluster
 * that uses most of it. Keys outside Kubernetes count as one cluster for each top-level directory.
 * Used by one thread at a time, which blocks on the database.
 */
final class HistoryShares {
  /** With more directories than this, measuring takes too long, and the history shrinks evenly. */
  private static final int DIRECTORIES_MAX = 2_000;

  /** Measuring reads every row, so it is repeated only after this fraction has been deleted. */
  private static final int REMEASURE_DIVISOR = 10;

  /** The size of each cluster when it was measured, less what has been deleted since. */
  private Map<ByteString, Long> shares = Map.of();

  private long bytesUntilMeasuring;

  /** Rows to delete, and the gap that they leave. */
  record Cut(History.Gap gap, History.Ended rows) {}

  /** Returns the rows to delete next, or null to delete the oldest rows of all keys. */
  @Nullable Cut next(History history, History.State state, KeyIndexView view) throws LogException {
    if (bytesUntilMeasuring <= 0) {
      shares = measure(history, view);
      bytesUntilMeasuring = state.bytes() / REMEASURE_DIVISOR;
    }
    if (shares.isEmpty()) {
      return null;
    }
    ByteString largest = Collections.max(shares.entrySet(), Map.Entry.comparingByValue()).getKey();
    long fromEnd =
        state.gaps().stream()
            .filter(gap -> gap.kind() == Kind.SHORTENED && gap.prefix().equals(largest))
            .mapToLong(History.Gap::until)
            .findAny()
            .orElse(0);
    History.Ended rows = history.oldest(History.Keys.under(largest), fromEnd);
    if (rows.ids().length == 0 && fromEnd > 0) {
      // Pruning goes by key, so it may have added rows with earlier ends.
      rows = history.oldest(History.Keys.under(largest), 0);
    }
    if (rows.ids().length == 0) {
      forget();
    }
    return new Cut(new History.Gap(Kind.SHORTENED, largest, rows.lastEnd()), rows);
  }

  /** Accounts for a deletion, whether it followed a cut or covered all keys. */
  void deleted(@Nullable Cut cut, long bytes) {
    bytesUntilMeasuring -= bytes;
    if (cut != null) {
      shares.computeIfPresent(cut.gap.prefix(), (_, share) -> share - bytes);
    }
  }

  /** Discards the measurement. */
  void forget() {
    bytesUntilMeasuring = 0;
  }

  /** Returns no shares unless several clusters have rows, and one has more than the other keys. */
  private static Map<ByteString, Long> measure(History history, KeyIndexView view)
      throws LogException {
    List<ByteString> clusters = new ArrayList<>();
    ByteString key = history.firstKey(ByteString.EMPTY);
    for (int seen = 0; key != null; seen++) {
      if (seen == DIRECTORIES_MAX) {
        return Map.of();
      }
      ByteString cluster = clusterOf(key, view);
      if (History.Gap.isNameable(cluster)) {
        clusters.add(cluster);
        key = history.firstKey(KeyRange.endOf(cluster));
      } else {
        key = history.firstKey(new History.Cursor(0, key).nextKey());
      }
    }
    if (clusters.size() < 2) {
      return Map.of();
    }
    Map<ByteString, Long> shares = new HashMap<>();
    long rest = history.state().bytes();
    for (ByteString cluster : clusters) {
      shares.put(cluster, history.bytes(History.Keys.under(cluster)));
      rest -= requireNonNull(shares.get(cluster));
    }
    return Collections.max(shares.values()) > rest ? shares : Map.of();
  }

  /** Returns the prefix of a key's cluster, which contains no other cluster. Empty for none. */
  private static ByteString clusterOf(ByteString key, KeyIndexView view) {
    int end = ClusterPrefix.length(key, view);
    if (end == 0) {
      end = ResourceName.afterSlash(key, 1);
      while (end > 0 && ClusterPrefix.isBelow(key.substring(0, end), view)) {
        end = ResourceName.afterSlash(key, end);
      }
    }
    return key.substring(0, end);
  }
}
