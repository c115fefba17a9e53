package dev.rowan.features.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.features.mirror.source.SourceWatch;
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
 * Records the responses that clients received in one simulation run, and checks the following
 * invariants against them. Thread-safe.
 *
 * <ol>
 *   <li>A revision has the same content regardless of which server reports it, which shows that two
 *       stores were never writable at the same time.
 *   <li>The store that is writable at the end contains every acknowledged write exactly once, and
 *       every acknowledged lease.
 *   <li>A linearizable read sees every write that any server acknowledged before it.
 *   <li>A watch receives every revision exactly once and in order, and is terminated only when its
 *       server stops, the source is compacted past it, or a deletion is too large for the mirror.
 *   <li>A mirror that is marked as complete after a bypass has every write that it acknowledged.
 * </ol>
 */
final class TakeoverPromises {
  /**
   * The acknowledgement of a write. A direct write went straight to the source, bypassing the
   * mirror.
   */
  record Ack(long revision, ByteString value, boolean direct) {}

  private final Queue<String> broken = new ConcurrentLinkedQueue<>();
  private final Queue<Ack> acks = new ConcurrentLinkedQueue<>();
  private final NavigableMap<Long, List<Event>> revisions = new ConcurrentSkipListMap<>();

  /** The expected TTL of each lease by ID, or 0 if the lease must not exist. */
  final Map<Long, Long> leases = new ConcurrentHashMap<>();

  /** The latest revision that the source or a mirror has acknowledged. */
  final LongAccumulator newest = new LongAccumulator(Math::max, 0);

  /**
   * The latest revision that a mirror has acknowledged. Direct writes to the source are excluded
   * because a forced switch may lose them.
   */
  final LongAccumulator newestOfMirror = new LongAccumulator(Math::max, 0);

  /**
   * Whether the source has lost a member, in which case requests may fail even in a fault-free run.
   */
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
      newestOfMirror.accumulate(ack.revision);
    }
  }

  void markedComplete(long revision) {
    long acknowledged = newestOfMirror.get();
    if (revision < acknowledged) {
      broken("the mirror is complete at %s, but acknowledged %s".formatted(revision, acknowledged));
    }
  }

  int acknowledgements() {
    return acks.size();
  }

  /** Records a watcher's events, and returns the latest revision that it has received. */
  long watched(long seen, List<Event> events) {
    long last = seen;
    for (var revision :
        events.stream()
            .collect(
                Collectors.groupingBy(
                    SourceWatch::revision, LinkedHashMap::new, Collectors.toList()))
            .entrySet()) {
      if (revision.getKey() != ++last) {
        broken("a watcher got revision %s in place of %s".formatted(revision.getKey(), last));
      }
      List<Event> other = revisions.putIfAbsent(revision.getKey(), revision.getValue());
      if (other != null && !other.equals(revision.getValue())) {
        broken("revision " + revision.getKey() + " has two contents");
      }
    }
    return last;
  }

  /**
   * Checks the acknowledged writes against the watch events, and those events against the final
   * contents of the writable store.
   *
   * @param forcedAt the revision of the forced switch, or {@code Long.MAX_VALUE} if there was none
   */
  void checkFinalState(List<KeyValue> keys, Map<Long, Long> leasesKept, long forcedAt) {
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
        assertThat(leasesKept.getOrDefault(id, 0L)).as("lease %s", id).isEqualTo(ttlSeconds));
  }
}
