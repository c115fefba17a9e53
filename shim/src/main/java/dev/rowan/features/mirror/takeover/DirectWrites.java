package dev.rowan.features.mirror.takeover;

import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.TextFormat;
import dev.rowan.base.command.CommandException;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.features.mirror.copy.LocalCopy;
import dev.rowan.features.mirror.copy.MirrorTiming;
import dev.rowan.features.mirror.source.BlockingCalls;
import dev.rowan.features.mirror.source.SourceClient;
import dev.rowan.features.mirror.source.SourceWatch;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.rowan.proto.mvccpb.Event;
import dev.rowan.proto.mvccpb.Event.EventType;
import dev.rowan.proto.rowanpb.RelayedSpan;
import dev.rowan.store.host.Deadline;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;

/**
 * Detects clients that bypass the mirror and write keys or renew leases directly on the source.
 * After the switch, such a client would fail or read stale keys. The methods block.
 *
 * <p>A check watches the source for a while, and then stores the observed revision range and the
 * renewed leases in a meta row. Each instance replies with the revisions and renewals that it
 * relayed. If an instance doesn't reply, its writes count as direct writes, so a missing reply can
 * never make a check pass.
 */
public final class DirectWrites {
  private static final ByteString QUERY = ByteString.copyFromUtf8("question");
  private static final ByteString ANSWER = ByteString.copyFromUtf8("relayed/");

  private final LocalCopy copy;
  private final RelayedWrites relayed;
  private final MirrorTiming timing;
  private final Path directory;
  private final ByteString ownAnswer =
      ANSWER.concat(ByteString.copyFromUtf8(UUID.randomUUID().toString()));

  public DirectWrites(LocalCopy copy, RelayedWrites relayed, MirrorTiming timing, Path directory) {
    this.copy = copy;
    this.relayed = relayed;
    this.timing = timing;
    this.directory = directory;
  }

  /**
   * The revisions that the watch has delivered, as bit sets. Bit 0 is the first observed revision.
   */
  private static final class Observed {
    final long first;
    final BitSet puts = new BitSet();

    /**
     * The revisions that contain only deletions, grouped by the lease of the deleted keys.
     * Revisions with mixed leases are grouped under 0.
     */
    final Map<Long, BitSet> deletions = new HashMap<>();

    long newest;

    Observed(long first) {
      this.first = first;
      newest = first - 1;
    }

    void add(List<Event> events) {
      var revisions = events.stream().collect(Collectors.groupingBy(SourceWatch::revision));
      revisions.forEach((revision, changes) -> {
        int bit = Math.toIntExact(revision - first);
        newest = Math.max(newest, revision);
        if (changes.stream().anyMatch(event -> event.getType() == EventType.PUT)) {
          puts.set(bit);
        } else if (changes.stream().allMatch(Event::hasPrevKv)) {
          // Deletions without previous values are ignored. A compaction has removed those values,
          // so it is unknown whether the keys had leases.
          var leases =
              changes.stream().map(event -> event.getPrevKv().getLease()).distinct().toList();
          deletions
              .computeIfAbsent(leases.size() == 1 ? leases.getFirst() : 0, _ -> new BitSet())
              .set(bit);
        }
      });
    }

    /** Returns the revisions whose deletions can't be explained by the expiry of a lease. */
    BitSet deletionsOfClients(LongPredicate mayHaveExpired) {
      BitSet found = new BitSet();
      deletions.forEach((lease, revisions) -> {
        if (lease == 0 || !mayHaveExpired.test(lease)) {
          found.or(revisions);
        }
      });
      return found;
    }
  }

  /**
   * Watches the source for the given time, and reports what was observed.
   *
   * @throws CommandException if a write or a renewal bypassed this store
   */
  void observe(SourceClient member, Duration time, Consumer<String> report)
      throws CommandException, InterruptedException {
    long term = member.status().getRaftTerm();
    LeaseTimes before = LeaseTimes.of(member, timing.clock());
    Observed seen = watch(member, time);
    LeaseTimes after = LeaseTimes.of(member, timing.clock());
    BitSet deletions = seen.deletionsOfClients(lease -> after.mayHaveExpired(lease, before));
    Set<Long> renewed = after.renewedSince(before);
    String summary =
        "all %s puts came through Rowan, and so did %s deletions and the renewals of %s leases"
            .formatted(seen.puts.cardinality(), deletions.cardinality(), renewed.size());
    BitSet writes = (BitSet) seen.puts.clone();
    writes.or(deletions);
    int all = writes.cardinality();
    if (all > 0 || !renewed.isEmpty()) {
      removeRelayed(writes, seen.first, renewed, before.startNanos());
    }
    if (!writes.isEmpty()) {
      long revision = seen.first + writes.length() - 1;
      throw new CommandException(
          ("a client still writes to the source directly: %s of %s puts and deletions did not come"
                  + " through Rowan, the last at revision %s%s. Point that client at Rowan")
              .formatted(writes.cardinality(), all, revision, key(member, revision)));
    }
    if (!renewed.isEmpty()) {
      throw after.term() != term
          ? new CommandException(
              "the source has elected a new leader, which renews all leases. Try again")
          : renewedDirectly(member, renewed);
    }
    report.accept(summary);
    reportUnchecked(after.notYetDue(before), report);
  }

  private static CommandException renewedDirectly(SourceClient member, Set<Long> leases) {
    long id = leases.iterator().next();
    String key = member.keysOf(id).stream().map(DirectWrites::describeKey).findFirst().orElse("");
    return new CommandException(
        ("a client still renews leases at the source directly: %s of them, such as %x%s. Point"
                + " that client at Rowan")
            .formatted(leases.size(), id, key));
  }

  private static void reportUnchecked(
      List<LeaseTimeToLiveResponse> leases, Consumer<String> report) {
    if (!leases.isEmpty()) {
      long longest =
          leases.stream().mapToLong(LeaseTimeToLiveResponse::getGrantedTTL).max().orElseThrow();
      report.accept(
          "%s leases with a TTL of up to %s s were not due for renewal during the check, so their holders are unknown"
              .formatted(leases.size(), longest));
    }
  }

  private Observed watch(SourceClient member, Duration time) throws InterruptedException {
    Observed seen = new Observed(member.revision() + 1);
    try (SourceWatch watch = SourceWatch.withPrevious(member, seen.first, directory)) {
      for (Deadline end = timing.clock().after(time); !end.hasPassed(); ) {
        seen.add(watch.take(end.remaining(), copy.mirrorStore::canApply));
      }
      // The watch may be lagging, so wait until it has reached the source's current revision before
      // concluding that there were no writes.
      Deadline end = timing.requestDeadline();
      for (long last = member.revision(); seen.newest < last; ) {
        if (end.hasPassed()) {
          throw EtcdError.TIMED_OUT.exception();
        }
        seen.add(watch.take(timing.retry(), copy.mirrorStore::canApply));
      }
    }
    return seen;
  }

  /**
   * Removes the relayed writes and lease renewals from the given sets, so that only direct ones
   * remain. Waits for each instance to report what it relayed, and for relayed requests that are
   * still in flight.
   */
  private void removeRelayed(BitSet writes, long first, Set<Long> leases, long beganNanos)
      throws InterruptedException {
    // Add a margin to the period that is checked for renewals. A renewal may have been sent before
    // the check started, and the other instances learn of the check with a delay.
    Duration age = timing.clock().since(beganNanos).plus(timing.answerMax().multipliedBy(2));
    var span =
        RelayedSpan.newBuilder()
            .setFirst(first)
            .setLast(first + writes.length() - 1)
            .addAllLeases(leases)
            .setAgeMs(age.toMillis());
    copy.putMetaRow(QUERY, span.build().toByteString());
    Deadline end = timing.responseDeadline();
    do {
      TimeUnit.NANOSECONDS.sleep(timing.retry().toNanos());
      var _ = BlockingCalls.await(copy.currentOwnership());
      for (ByteString blob : answers().values()) {
        RelayedSpan answer = parse(blob);
        if (answer.getFirst() == first) {
          writes.andNot(BitSet.valueOf(answer.getRelayed().asReadOnlyByteBuffer()));
        }
        if (answer.getFirst() == first && answer.getAgeMs() == span.getAgeMs()) {
          answer.getRelayedLeasesList().forEach(leases::remove);
        }
      }
    } while ((!writes.isEmpty() || !leases.isEmpty()) && !end.hasPassed());
    copy.putMetaRow(QUERY, null);
    for (ByteString id : answers().keySet()) {
      copy.putMetaRow(id, null);
    }
  }

  private Map<ByteString, ByteString> answers() {
    return Maps.filterKeys(copy.mirrorStore.rows(), id -> id.startsWith(ANSWER));
  }

  /**
   * If a check for direct writes is pending, stores the revisions and renewals that this instance
   * has relayed, unless they are unchanged. Returns whether a check is pending.
   */
  boolean answer() throws InterruptedException {
    Map<ByteString, ByteString> rows = copy.mirrorStore.rows();
    ByteString question = rows.get(QUERY);
    if (question == null) {
      relayed.forgetRenewals(TakeoverService.OBSERVE_MAX.multipliedBy(2));
      return false;
    }
    RelayedSpan span = parse(question);
    byte[] bits = relayed.between(span.getFirst(), span.getLast()).toByteArray();
    Duration age = Duration.ofMillis(span.getAgeMs());
    List<Long> leases =
        span.getLeasesList().stream().filter(id -> relayed.hasRenewed(id, age)).toList();
    ByteString answer =
        span.toBuilder()
            .setRelayed(ByteString.copyFrom(bits))
            .clearLeases()
            .addAllRelayedLeases(leases)
            .build()
            .toByteString();
    if ((bits.length > 0 || !leases.isEmpty()) && !answer.equals(rows.get(ownAnswer))) {
      copy.putMetaRow(ownAnswer, answer);
    }
    return true;
  }

  private static RelayedSpan parse(ByteString blob) {
    try {
      return RelayedSpan.parseFrom(blob);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a meta row of the check for direct writes is corrupt", e);
    }
  }

  /**
   * Returns a message fragment that names a key changed at the given revision, which usually
   * reveals the client that wrote it. Returns an empty string if the revision has been compacted.
   */
  private String key(SourceClient member, long revision) throws InterruptedException {
    try (SourceWatch watch = SourceWatch.open(member, revision, directory)) {
      Deadline end = timing.responseDeadline();
      while (!end.hasPassed()) {
        List<Event> events = watch.take(timing.retry(), copy.mirrorStore::canApply);
        if (!events.isEmpty()) {
          return describeKey(events.getFirst().getKv().getKey());
        }
      }
      return "";
    } catch (StatusRuntimeException e) {
      return "";
    }
  }

  private static String describeKey(ByteString key) {
    return ", for the key " + TextFormat.escapeBytes(key);
  }
}
