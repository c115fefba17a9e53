package dev.rowan.store.watch;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RowId;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.apply.Change;
import dev.rowan.store.apply.ResponseRows;
import dev.rowan.store.apply.RowRefs;
import dev.rowan.store.apply.ValueCache;
import dev.rowan.store.index.KeyEntry;
import dev.rowan.store.index.KeyIndexView;
import java.util.ArrayList;
import java.util.Arrays;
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
      int end = endOfRevision(eventsMax);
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

  /** Removes the first {@code count} events after they have been sent. */
  void removeFirst(int count) {
    found.subList(0, count).clear();
  }

  /** Returns the rows needed to encode the first events: each put, and each previous value. */
  private RowRefs refs(int count) {
    var refs = new RowRefs();
    found.subList(0, count).forEach(change -> addRows(change, refs));
    return refs;
  }

  private void addRows(Found change, RowRefs refs) {
    if (change.deletion) {
      // Events are charged twice, but this one is the only copy.
      refs.addBytes(RowRefs.bareBytes(change.entry) / 2);
    } else {
      refs.add(change.entry, change.id);
    }
    if (wantsPrevious(change)) {
      refs.add(change.entry, change.previousId);
    }
  }

  /** Returns the number of events in the next revision, and in as many more as fit in a burst. */
  int burst() {
    var refs = new RowRefs();
    int count = 0;
    while (count < found.size()) {
      int end = endOfRevision(count);
      found.subList(count, end).forEach(change -> addRows(change, refs));
      if (count > 0 && refs.heapBytes() > WatchStream.BURST_BYTES) {
        break;
      }
      count = end;
    }
    return count;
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

  /** Returns the index just past the events of a revision, which are never split (W-10). */
  private int endOfRevision(int from) {
    long revision = RowId.revision(found.get(from).id);
    int at = from;
    while (at < found.size() && RowId.revision(found.get(at).id) == revision) {
      at++;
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
  @Nullable List<EncodedEvent> encodeCached(ValueCache values) {
    RowRefs refs = refs(found.size());
    return refs.heapBytes() > WatchStream.BURST_BYTES
        ? null
        : encode(found.size(), values.cached(refs.ids()));
  }

  /** Encodes the first events, or returns null if a compaction has deleted one of their rows. */
  @Nullable List<EncodedEvent> encode(int count, ResponseRows values) throws LogException {
    return encode(count, values.read(refs(count)));
  }

  private @Nullable List<EncodedEvent> encode(int count, @Nullable KeyValue[] rows) {
    if (Arrays.asList(rows).contains(null)) {
      return null;
    }
    List<EncodedEvent> events = new ArrayList<>(count);
    int next = 0;
    for (Found change : found.subList(0, count)) {
      KeyValue put = change.deletion ? null : rows[next++];
      KeyValue previous = wantsPrevious(change) ? rows[next++] : null;
      ByteString key = UnsafeByteOperations.unsafeWrap(change.entry.key());
      events.add(EventEncoder.event(new Change(change.id, key, put, change.previousId), previous));
    }
    return events;
  }
}
