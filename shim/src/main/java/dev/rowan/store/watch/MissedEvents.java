package dev.rowan.store.watch;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RowId;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.apply.Change;
import dev.rowan.store.apply.ResponseRows;
import dev.rowan.store.apply.ValueCache;
import dev.rowan.store.index.KeyEntry;
import dev.rowan.store.index.KeyIndexView;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The events that a watcher missed between two revisions. They are looked up in the key index, so
 * the cost depends on the number of changes in the watcher's range rather than on the length of the
 * log. Their values are read from the value cache or the database.
 */
final class MissedEvents {
  private final Watcher watcher;
  private final long compactRevision;
  private final List<Found> found = new ArrayList<>();
  private long through;

  /** The number of events that remained after the latest trim. */
  private int trimmedSize;

  /** The last of the revisions that were too large to read together, or 0. */
  private long aloneThrough;

  /**
   * A change found in the index. {@code previousId} is 0 if there is no previous value to report.
   */
  private record Found(long id, KeyEntry entry, boolean deletion, long previousId) {}

  private MissedEvents(Watcher watcher, long compactRevision, long through) {
    this.watcher = watcher;
    this.compactRevision = compactRevision;
    this.through = through;
  }

  /**
   * Finds the events in revisions {@code from} to {@code through}, inclusive. The result ends
   * early, with the revision in which it exceeds {@code eventsMax} events.
   *
   * @param mayBeLarge decides whether the search continues once it has more events than the cache
   *     can keep. Otherwise the result is empty and ends before {@code from}
   */
  static MissedEvents find(
      KeyIndexView view,
      Watcher watcher,
      long from,
      long through,
      int eventsMax,
      BooleanSupplier mayBeLarge) {
    MissedEvents missed = new MissedEvents(watcher, view.compactRevision(), through);
    missed.find(view, from, eventsMax, mayBeLarge);
    return missed;
  }

  private void find(KeyIndexView view, long from, int eventsMax, BooleanSupplier mayBeLarge) {
    view.changes(
        watcher.range().from(),
        watcher.range().to(),
        from,
        through,
        (entry, id, deletion, previousId) -> {
          boolean wanted = deletion ? watcher.options().deletions() : watcher.options().puts();
          if (wanted && RowId.revision(id) <= through) {
            found.add(new Found(id, entry, deletion, previousId));
            // The index is in key order, so earlier revisions can still follow.
            if (found.size() > 2L * Math.max(eventsMax, trimmedSize)) {
              trim(eventsMax);
            }
            if (found.size() > UnsentEvents.EVENTS_MAX && !mayBeLarge.getAsBoolean()) {
              found.clear();
              through = from - 1;
            }
          }
        });
    trim(eventsMax);
  }

  /** Sorts the events, and drops the revisions after the one that exceeds the limit. */
  private void trim(int eventsMax) {
    found.sort((a, b) -> Long.compare(a.id, b.id));
    if (found.size() > eventsMax) {
      int end = endOf(eventsMax, 1);
      through = revisionBefore(end);
      found.subList(end, found.size()).clear();
    }
    trimmedSize = found.size();
  }

  int size() {
    return found.size();
  }

  /** Returns the last revision that was searched. */
  long through() {
    return through;
  }

  /**
   * Returns whether these events are still valid for a later view. A compaction invalidates them,
   * because it removes previous values.
   */
  boolean isValidFor(KeyIndexView view) {
    return view.compactRevision() == compactRevision;
  }

  /** Records that each revision up to the given one needs a response of its own. */
  void sendAloneThrough(long revision) {
    aloneThrough = revision;
  }

  boolean nextIsSentAlone() {
    return revisionBefore(1) <= aloneThrough;
  }

  /** Removes the first {@code count} events after they have been sent. */
  void removeFirst(int count) {
    found.subList(0, count).clear();
  }

  /**
   * Returns the ids of the rows needed to encode the events: one for each put, and one for each
   * previous value.
   */
  private long[] ids(int from, int to) {
    long[] ids = new long[2 * (to - from)];
    int n = 0;
    for (Found change : found.subList(from, to)) {
      if (!change.deletion) {
        ids[n++] = change.id;
      }
      if (wantsPrevious(change)) {
        ids[n++] = change.previousId;
      }
    }
    return Arrays.copyOf(ids, n);
  }

  /**
   * Returns whether an event should include its previous value. A previous value that has been
   * compacted is omitted (W-8).
   */
  private boolean wantsPrevious(Found change) {
    return watcher.options().previous()
        && change.previousId != 0
        && RowId.revision(change.id) - 1 >= compactRevision;
  }

  /**
   * Returns the index just past the events of the next {@code revisionsMax} revisions. The events
   * of one revision are never split (W-10).
   */
  int endOf(int from, int revisionsMax) {
    int revisions = 0;
    int at = from;
    while (at < found.size()) {
      long revision = RowId.revision(found.get(at).id);
      if (revisions++ == revisionsMax) {
        return at;
      }
      while (at < found.size() && RowId.revision(found.get(at).id) == revision) {
        at++;
      }
    }
    return at;
  }

  long revisionBefore(int index) {
    return RowId.revision(found.get(index - 1).id);
  }

  /**
   * Encodes events from the value cache. Returns null if some of their rows are not cached, or if
   * the rows are too large.
   */
  @Nullable List<EncodedEvent> encodeCached(int from, int to, ValueCache values) {
    long[] ids = ids(from, to);
    @Nullable KeyValue[] rows = values.cached(ids);
    boolean large = ValueCache.heapBytes(rows) > WatchStream.BURST_BYTES;
    return Arrays.asList(rows).contains(null) || large ? null : encode(from, to, rows);
  }

  /** Encodes events, or returns null if a compaction has deleted one of their rows. */
  @Nullable List<EncodedEvent> encode(int from, int to, ResponseRows values) throws LogException {
    IntSummaryStatistics deletedKeys =
        found.subList(from, to).stream()
            .filter(change -> change.deletion && !wantsPrevious(change))
            .mapToInt(change -> change.entry.key().length)
            .summaryStatistics();
    values.reserveDeletions(deletedKeys.getCount(), deletedKeys.getSum());
    @Nullable KeyValue[] rows = values.read(ids(from, to));
    return Arrays.asList(rows).contains(null) ? null : encode(from, to, rows);
  }

  private List<EncodedEvent> encode(int from, int to, @Nullable KeyValue[] rows) {
    List<EncodedEvent> events = new ArrayList<>(to - from);
    int next = 0;
    for (Found change : found.subList(from, to)) {
      KeyValue put = change.deletion ? null : rows[next++];
      KeyValue previous = wantsPrevious(change) ? rows[next++] : null;
      ByteString key = UnsafeByteOperations.unsafeWrap(change.entry.key());
      events.add(EventEncoder.event(new Change(change.id, key, put, change.previousId), previous));
    }
    return events;
  }
}
