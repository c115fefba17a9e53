package dev.rowan.store.watch;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.store.index.KeyIndexView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The watchers that have been sent every event up to {@link #view}. Single-key watchers are indexed
 * in a hash map, and range watchers in an interval tree. Only the hub thread uses this class.
 */
final class SyncedWatchers {
  private final Map<ByteString, List<Watcher>> byKey = new HashMap<>();
  private RangeTree<List<Watcher>> byRange = new RangeTree<>();
  private int size;
  private int withPrevious;
  private KeyIndexView view;

  SyncedWatchers(KeyIndexView view) {
    this.view = view;
  }

  KeyIndexView view() {
    return view;
  }

  void setView(KeyIndexView view) {
    this.view = view;
  }

  /** Returns whether a watcher is synced and is not waiting for a future start revision. */
  boolean upToDate(Watcher watcher) {
    return watcher.synced() && watcher.nextRevision() <= view.revision() + 1;
  }

  void add(Watcher watcher) {
    group(watcher.range()).add(watcher);
    watcher.setSynced(true);
    size++;
    withPrevious += watcher.options().previous() ? 1 : 0;
  }

  private List<Watcher> group(KeyRange range) {
    if (range.single()) {
      return byKey.computeIfAbsent(key(range), k -> new ArrayList<>(1));
    }
    List<Watcher> group = byRange.get(range);
    if (group == null) {
      group = new ArrayList<>(1);
      byRange.add(range, group);
    }
    return group;
  }

  private static ByteString key(KeyRange range) {
    return UnsafeByteOperations.unsafeWrap(range.from());
  }

  void remove(Watcher watcher) {
    KeyRange range = watcher.range();
    List<Watcher> group = group(range);
    group.remove(watcher);
    if (group.isEmpty()) {
      if (range.single()) {
        byKey.remove(key(range));
      } else {
        byRange.remove(range);
      }
    }
    watcher.setSynced(false);
    size--;
    withPrevious -= watcher.options().previous() ? 1 : 0;
  }

  /** Removes and returns all watchers. */
  List<Watcher> removeAll() {
    List<Watcher> all = new ArrayList<>(size);
    byKey.values().forEach(all::addAll);
    byRange.forEach(all::addAll);
    all.forEach(watcher -> watcher.setSynced(false));
    byKey.clear();
    byRange = new RangeTree<>();
    size = 0;
    withPrevious = 0;
    return all;
  }

  int size() {
    return size;
  }

  /** Returns whether any watcher has requested previous values. */
  boolean wantPrevious() {
    return withPrevious > 0;
  }

  /** Visits the watchers of a key. The visitor must not add or remove watchers. */
  void forEach(ByteString key, Consumer<Watcher> visitor) {
    List<Watcher> group = byKey.get(key);
    if (group != null) {
      group.forEach(visitor);
    }
    if (!byRange.isEmpty()) {
      byRange.forEachContaining(key.toByteArray(), watchers -> watchers.forEach(visitor));
    }
  }
}
