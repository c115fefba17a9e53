package dev.rowan.it.linearizability;

import dev.rowan.it.linearizability.Operation.Succeeded;
import dev.rowan.it.linearizability.Operation.Unknown;
import dev.rowan.it.linearizability.WatchRecord.Arrival;
import dev.rowan.proto.mvccpb.Event;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * Runs both checks on a run: {@link Linearizability} on the responses, and {@link WatchRules} on
 * the events.
 */
final class RunCheck {
  private RunCheck() {}

  /**
   * Checks the responses and the watch events of a run, and returns any violations.
   *
   * @param records one record per watcher. The first is from the watcher that read the final log.
   *     Together, the watchers on the whole keyspace must cover every revision.
   */
  static List<String> check(Journal journal, List<WatchRecord> records) {
    List<Operation> operations = journal.operations();
    Log log = Log.of(transactions(records));
    printSummary(operations, records, log);
    List<Observation> observations =
        records.stream().flatMap(record -> record.observations().stream()).toList();
    List<String> findings =
        new ArrayList<>(Linearizability.check(log, operations, observations, journal.compacted()));
    for (WatchRecord record : records) {
      findings.addAll(WatchRules.check(record, log, journal.compacted()));
    }
    return findings;
  }

  /** Collects each revision's events from the first record that contains them. */
  private static NavigableMap<Long, List<Event>> transactions(List<WatchRecord> records) {
    NavigableMap<Long, List<Event>> all = new TreeMap<>();
    for (WatchRecord record : records) {
      if (record.seesAll()) {
        transactions(record).forEach(all::putIfAbsent);
      }
    }
    return all;
  }

  private static Map<Long, List<Event>> transactions(WatchRecord record) {
    Map<Long, List<Event>> seen = new TreeMap<>();
    Set<Long> unfinished = new HashSet<>();
    for (Arrival arrival : record.arrivals()) {
      for (Event event : arrival.response().getEventsList()) {
        long revision = event.getKv().getModRevision();
        seen.computeIfAbsent(revision, _ -> new ArrayList<>()).add(event);
        if (arrival.response().getFragment()) {
          unfinished.add(revision);
        }
      }
      if (!arrival.response().getFragment()) {
        unfinished.clear();
      }
    }
    unfinished.forEach(seen::remove);
    return seen;
  }

  private static void printSummary(List<Operation> operations, List<WatchRecord> records, Log log) {
    long succeeded = operations.stream().filter(one -> one.outcome() instanceof Succeeded).count();
    long unknown = operations.stream().filter(one -> one.outcome() instanceof Unknown).count();
    long events =
        records.stream()
            .flatMap(record -> record.arrivals().stream())
            .mapToLong(arrival -> arrival.response().getEventsCount())
            .sum();
    long fragments =
        records.stream()
            .flatMap(record -> record.arrivals().stream())
            .filter(arrival -> arrival.response().getFragment())
            .count();
    System.out.printf(
        "%s operations (%s succeeded, %s unknown), %s revisions, %s watch streams, %s events,"
            + " %s fragments%n",
        operations.size(), succeeded, unknown, log.last(), records.size(), events, fragments);
  }
}
