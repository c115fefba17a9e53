package dev.rowan.follow;

import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.TextFormat;
import dev.rowan.backup.snapshot.CommandException;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.proto.mvccpb.Event;
import dev.rowan.proto.mvccpb.Event.EventType;
import dev.rowan.proto.rowanpb.RelayedSpan;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * Finds puts that clients send to the source directly. Such a client would fail after the switch,
 * or read stale keys. Deletions don't count, because the expiry of a lease looks the same. Blocks.
 *
 * <p>A check watches the source for a while. It then stores the span of revisions as a question,
 * and each instance stores which of them it has relayed. An instance that doesn't answer makes its
 * puts look direct, so its silence never lets a check pass.
 */
final class DirectWrites {
  private static final ByteString QUESTION = ByteString.copyFromUtf8("question");
  private static final ByteString ANSWER = ByteString.copyFromUtf8("relayed/");

  private final LocalCopy copy;
  private final RelayedRevisions relayed;
  private final Timing timing;
  private final Path folder;
  private final ByteString ownAnswer =
      ANSWER.concat(ByteString.copyFromUtf8(UUID.randomUUID().toString()));

  DirectWrites(LocalCopy copy, RelayedRevisions relayed, Timing timing, Path folder) {
    this.copy = copy;
    this.relayed = relayed;
    this.timing = timing;
    this.folder = folder;
  }

  /**
   * Watches the source, and returns the number of revisions with puts.
   *
   * @throws CommandException if one of them didn't come through this store
   */
  int observe(Member member, Duration time) throws CommandException, InterruptedException {
    long first = member.revision() + 1;
    BitSet puts = puts(member, first, time);
    int all = puts.cardinality();
    if (all > 0) {
      removeRelayed(puts, first);
    }
    if (!puts.isEmpty()) {
      long revision = first + puts.length() - 1;
      throw new CommandException(
          ("a client still writes to the source directly: %d of %d puts did not come through Rowan,"
                  + " the last at revision %d%s. Point that client at Rowan")
              .formatted(puts.cardinality(), all, revision, key(member, revision)));
    }
    return all;
  }

  private BitSet puts(Member member, long first, Duration time) throws InterruptedException {
    BitSet puts = new BitSet();
    try (SourceWatch watch = SourceWatch.open(member, first, folder)) {
      long seen = first - 1;
      for (long end = System.nanoTime() + time.toNanos(); end - System.nanoTime() > 0; ) {
        seen = note(watch.take(Duration.ofNanos(end - System.nanoTime())), puts, first, seen);
      }
      // A silent watch proves nothing.
      long end = System.nanoTime() + timing.requestMax().toNanos();
      for (long last = member.revision(); seen < last; ) {
        if (end - System.nanoTime() < 0) {
          throw EtcdError.TIMED_OUT.exception();
        }
        seen = note(watch.take(timing.retry()), puts, first, seen);
      }
    }
    return puts;
  }

  /** Returns the newest revision that was seen. */
  private static long note(List<Event> events, BitSet puts, long first, long seen) {
    for (Event event : events) {
      if (event.getType() == EventType.PUT) {
        puts.set(Math.toIntExact(SourceWatch.revision(event) - first));
      }
    }
    return events.isEmpty() ? seen : SourceWatch.revision(events.getLast());
  }

  /** Waits for the instances' answers, and for the responses that are still on their way. */
  private void removeRelayed(BitSet puts, long first) throws InterruptedException {
    var span = RelayedSpan.newBuilder().setFirst(first).setLast(first + puts.length() - 1).build();
    copy.note(QUESTION, span.toByteString());
    long end = System.nanoTime() + timing.answerMax().toNanos();
    do {
      TimeUnit.NANOSECONDS.sleep(timing.retry().toNanos());
      var _ = LocalCopy.await(copy.confirmed());
      for (ByteString blob : answers().values()) {
        RelayedSpan answer = parse(blob);
        if (answer.getFirst() == first) {
          puts.andNot(BitSet.valueOf(answer.getRelayed().asReadOnlyByteBuffer()));
        }
      }
    } while (!puts.isEmpty() && end - System.nanoTime() > 0);
    copy.note(QUESTION, null);
    for (ByteString id : answers().keySet()) {
      copy.note(id, null);
    }
  }

  private Map<ByteString, ByteString> answers() {
    return Maps.filterKeys(copy.store.replica().rows(), id -> id.startsWith(ANSWER));
  }

  /** Stores this instance's answer if it has changed. Returns whether a question is open. */
  boolean answer() throws InterruptedException {
    Map<ByteString, ByteString> rows = copy.store.replica().rows();
    ByteString question = rows.get(QUESTION);
    if (question == null) {
      return false;
    }
    RelayedSpan span = parse(question);
    byte[] bits = relayed.between(span.getFirst(), span.getLast()).toByteArray();
    ByteString answer =
        span.toBuilder().setRelayed(ByteString.copyFrom(bits)).build().toByteString();
    if (bits.length > 0 && !answer.equals(rows.get(ownAnswer))) {
      copy.note(ownAnswer, answer);
    }
    return true;
  }

  private static RelayedSpan parse(ByteString blob) {
    try {
      return RelayedSpan.parseFrom(blob);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a row of a check in the meta table is damaged", e);
    }
  }

  /** Names a key of a revision, which usually shows the client. Empty if it is compacted. */
  private String key(Member member, long revision) throws InterruptedException {
    try (SourceWatch watch = SourceWatch.open(member, revision, folder)) {
      long end = System.nanoTime() + timing.answerMax().toNanos();
      while (end - System.nanoTime() > 0) {
        for (Event event : watch.take(timing.retry())) {
          if (event.getType() == EventType.PUT) {
            return ", of the key " + TextFormat.escapeBytes(event.getKv().getKey());
          }
        }
      }
      return "";
    } catch (StatusRuntimeException e) {
      return "";
    }
  }
}
