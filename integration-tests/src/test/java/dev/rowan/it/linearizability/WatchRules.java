package dev.rowan.it.linearizability;

import dev.rowan.it.linearizability.WatchRecord.Arrival;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import dev.rowan.proto.mvccpb.Event;
import dev.rowan.proto.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks one watcher's responses against the log. Single use, not thread-safe.
 *
 * <ul>
 *   <li>Every event in the range arrives once and in order, from the start revision on.
 *   <li>The events of a revision arrive in one response, or in one sequence of fragments.
 *   <li>Each event has the right previous value.
 *   <li>A progress notification never overtakes the events that it covers.
 * </ul>
 *
 * <pre>
 * log       5: a=1    6: a=2 b=2    7: b deleted
 * watcher   created at 4   | 5: a=1 | 6: a=2 b=2 | progress 6 |     correct; 7 may still follow
 *           created at 4   | 5: a=1 | 6: a=2 |                      6 is incomplete
 *           created at 4   | 5: a=1 | progress 6 |                  6 is lost
 *           created at 4   | 6: a=2 b=2 |                           5 is lost
 * </pre>
 */
final class WatchRules {
  /** The watch id in a response to a progress request. */
  private static final long PROGRESS_WATCH_ID = -1;

  private final WatchRecord record;
  private final Log log;
  private final long compacted;
  private final List<String> findings = new ArrayList<>();
  private final List<Event> fragments = new ArrayList<>();
  private boolean created;
  private boolean ended;
  private long next;

  private WatchRules(WatchRecord record, Log log, long compacted) {
    this.record = record;
    this.log = log;
    this.compacted = compacted;
    this.next = record.request().getStartRevision();
  }

  /**
   * Checks one watcher's responses and returns the violations. The list is empty if the responses
   * are correct.
   *
   * @param compacted the highest revision in any compaction request, or 0 if there was none
   */
  static List<String> check(WatchRecord record, Log log, long compacted) {
    WatchRules rules = new WatchRules(record, log, compacted);
    for (Arrival arrival : record.arrivals()) {
      rules.checkResponse(arrival.response());
    }
    return rules.findings;
  }

  private void checkResponse(WatchResponse response) {
    if (ended) {
      addFinding("response after the cancellation", response);
    } else if (response.getCreated()) {
      checkCreated(response);
    } else if (!created) {
      checkBeforeCreated(response);
    } else if (response.getCanceled()) {
      checkCanceled(response);
    } else if (response.getEventsCount() == 0) {
      checkProgress(response);
    } else {
      checkEvents(response);
    }
  }

  /**
   * Checks a response that arrives before the "created" response. Only a reply to a progress
   * request may arrive this early, and such a reply doesn't apply to this watcher (W-15).
   */
  private void checkBeforeCreated(WatchResponse response) {
    if (response.getWatchId() != PROGRESS_WATCH_ID || response.getEventsCount() > 0) {
      addFinding("response before the watcher was created", response);
    }
  }

  private void checkCreated(WatchResponse response) {
    if (created || response.getCanceled()) {
      addFinding("creation was rejected or repeated", response);
    }
    created = true;
    if (next == 0) {
      next = response.getHeader().getRevision() + 1;
    }
  }

  private void checkCanceled(WatchResponse response) {
    ended = true;
    if (next >= compacted || response.getCompactRevision() <= next) {
      addFinding("cancelled without a reason", response);
    }
  }

  /**
   * Checks a progress notification: all events up to the revision in its header must already have
   * arrived.
   */
  private void checkProgress(WatchResponse response) {
    long revision = response.getHeader().getRevision();
    if (revision > log.last()) {
      addFinding("progress to a revision that is not in the log", response);
      return;
    }
    for (; next <= revision; next++) {
      if (!expected(next).isEmpty()) {
        addFinding("revision " + next + " was lost before progress", response);
      }
    }
  }

  private void checkEvents(WatchResponse response) {
    if (response.getFragment() && !record.request().getFragment()) {
      addFinding("unrequested fragment", response);
    }
    fragments.addAll(response.getEventsList());
    if (response.getFragment()) {
      return;
    }
    List<Event> whole = List.copyOf(fragments);
    fragments.clear();
    long last = revision(whole.getLast());
    if (response.getHeader().getRevision() < last) {
      addFinding("the header is behind the events", response);
    }
    for (int from = 0; from < whole.size(); ) {
      long revision = revision(whole.get(from));
      int to = from + 1;
      while (to < whole.size() && revision(whole.get(to)) == revision) {
        to++;
      }
      checkTransaction(revision, whole.subList(from, to));
      from = to;
    }
  }

  private void checkTransaction(long revision, List<Event> events) {
    if (!log.has(revision)) {
      addFinding("revision " + revision + " is not in the log", events);
      return;
    }
    if (revision < next) {
      addFinding(describeOldRevision(revision, events), events);
      return;
    }
    for (; next < revision; next++) {
      if (!expected(next).isEmpty()) {
        addFinding("revision " + next + " was lost before revision " + revision, expected(next));
      }
    }
    next = revision + 1;
    List<Event> expected = expected(revision);
    if (!equal(expected, events)) {
      addFinding("revision " + revision + " has wrong events; expected " + expected, events);
    }
  }

  /**
   * Describes the violation when a watcher receives an old revision again. The events are either
   * duplicates or the rest of a transaction that was split across responses.
   */
  private String describeOldRevision(long revision, List<Event> events) {
    if (revision < record.request().getStartRevision()) {
      return "revision " + revision + " is before the start";
    }
    boolean whole = equal(expected(revision), events);
    return "revision "
        + revision
        + (whole ? " arrived twice or late" : " was torn, or arrived twice");
  }

  private List<Event> expected(long revision) {
    List<Event> expected = new ArrayList<>();
    for (Event event : log.events(revision)) {
      if (record.sees(event)) {
        expected.add(withPrevious(event, revision));
      }
    }
    return expected;
  }

  private Event withPrevious(Event event, long revision) {
    @Nullable KeyValue old = log.at(revision - 1).get(event.getKv().getKey());
    return record.request().getPrevKv() && old != null
        ? event.toBuilder().setPrevKv(old).build()
        : event;
  }

  /**
   * Compares two lists of events, allowing a previous value to be missing if it has been compacted
   * (W-8).
   */
  private boolean equal(List<Event> expected, List<Event> events) {
    if (expected.equals(events)) {
      return true;
    }
    if (expected.size() != events.size()) {
      return false;
    }
    for (int i = 0; i < events.size(); i++) {
      Event wanted = expected.get(i);
      boolean prevKvMayBeMissing = revision(wanted) - 1 < compacted && !events.get(i).hasPrevKv();
      if (!events
          .get(i)
          .equals(prevKvMayBeMissing ? wanted.toBuilder().clearPrevKv().build() : wanted)) {
        return false;
      }
    }
    return true;
  }

  private static long revision(Event event) {
    return event.getKv().getModRevision();
  }

  private void addFinding(String what, WatchResponse response) {
    findings.add(what + ": " + Operation.text(response) + " at " + context());
  }

  private void addFinding(String what, List<Event> events) {
    findings.add(what + ": " + events.stream().map(Operation::text).toList() + " at " + context());
  }

  private String context() {
    return record.name() + " {" + Operation.text(record.request()) + "}, next " + next;
  }
}
