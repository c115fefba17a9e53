package dev.rowan.follow;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.follow.source.SourceWatch;
import dev.rowan.proto.mvccpb.Event;
import dev.rowan.proto.mvccpb.Event.EventType;
import dev.rowan.proto.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.stream.Collectors;

/**
 * What the clients of one history were told, and what must follow from it. Any thread.
 *
 * <ol>
 *   <li>A revision has one content, whichever server reports it. So no two stores were writable.
 *   <li>The last owner has each acknowledged write, once, and each acknowledged lease.
 *   <li>A linearizable read sees each write that any server acknowledged before.
 *   <li>A watch gets each revision once, in order, and ends only with its server, or when the
 *       source is compacted past it.
 * </ol>
 */
final class TakeoverPromises {
  /** A write's acknowledgement. It is direct if the source gave it. */
  record Ack(long revision, ByteString value, boolean direct) {}

  private final Queue<String> broken = new ConcurrentLinkedQueue<>();
  private final Queue<Ack> acks = new ConcurrentLinkedQueue<>();
  private final NavigableMap<Long, List<Event>> revisions = new ConcurrentSkipListMap<>();

  /** The times to live of leases that must exist; 0 for those that must not. */
  final Map<Long, Long> leases = new ConcurrentHashMap<>();

  /** The newest revision that the source or a follower has acknowledged. */
  final LongAccumulator newest = new LongAccumulator(Math::max, 0);

  /** The same without the source, whose writes a forced switch may lose. */
  final LongAccumulator newestOfFollower = new LongAccumulator(Math::max, 0);

  /** Whether the source has lost a member, so that requests may fail in a calm history too. */
  volatile boolean mayFail;

  void broken(String promise) {
    broken.add(promise);
  }

  void check() {
    assertThat(broken).isEmpty();
  }

  void acknowledged(Ack ack) {
    acks.add(ack);
    newest.accumulate(ack.revision);
    if (!ack.direct) {
      newestOfFollower.accumulate(ack.revision);
    }
  }

  int acknowledgements() {
    return acks.size();
  }

  /** Notes a watcher's events, and returns its newest revision. */
  long watched(long seen, List<Event> events) {
    long last = seen;
    for (var revision :
        events.stream()
            .collect(
                Collectors.groupingBy(
                    SourceWatch::revision, LinkedHashMap::new, Collectors.toList()))
            .entrySet()) {
      if (revision.getKey() != ++last) {
        broken("a watcher got revision %d in place of %d".formatted(revision.getKey(), last));
      }
      List<Event> other = revisions.putIfAbsent(revision.getKey(), revision.getValue());
      if (other != null && !other.equals(revision.getValue())) {
        broken("revision " + revision.getKey() + " has two contents");
      }
    }
    return last;
  }

  /**
   * Compares the acknowledgements with the events, and the events with the last owner.
   *
   * @param forcedAt the revision of a forced switch; the greatest number without one
   */
  void checkKept(List<KeyValue> keys, Map<Long, Long> leasesKept, long forcedAt) {
    check();
    for (Ack ack : acks) {
      if (!ack.direct || ack.revision <= forcedAt) {
        assertThat(revisions.getOrDefault(ack.revision, List.of()))
            .as("the events of %s", ack)
            .anyMatch(event -> event.getKv().getValue().equals(ack.value));
      }
    }
    Map<ByteString, KeyValue> replayed = new HashMap<>();
    List<ByteString> values = new ArrayList<>();
    for (List<Event> events : revisions.values()) {
      for (Event event : events) {
        replayed.compute(
            event.getKv().getKey(),
            (_, _) -> event.getType() == EventType.PUT ? event.getKv() : null);
      }
      events.stream().map(event -> event.getKv().getValue()).distinct().forEach(values::add);
    }
    assertThat(values).filteredOn(value -> !value.isEmpty()).doesNotHaveDuplicates();
    assertThat(keys).containsExactlyInAnyOrderElementsOf(replayed.values());
    assertThat(keys).allMatch(kv -> kv.getLease() == 0 || leasesKept.containsKey(kv.getLease()));
    leases.forEach((id, ttlSeconds) ->
        assertThat(leasesKept.getOrDefault(id, 0L)).as("lease %d", id).isEqualTo(ttlSeconds));
  }
}
