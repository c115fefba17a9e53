package dev.rowan.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.proto.mvccpb.Event;
import dev.rowan.proto.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Replays the store's log one part at a time, and checks it against the outcomes that the writers
 * observed:
 *
 * <ul>
 *   <li>an acknowledged write appears in full at its revision, and nowhere else;
 *   <li>a write with an unknown outcome appears either once and in full, or not at all;
 *   <li>a rejected write does not appear;
 *   <li>every revision is one of these writes, and the write's condition was true at that revision;
 *   <li>each event's previous value, create revision and version are consistent with the preceding
 *       events.
 * </ul>
 *
 * <p>Not thread-safe.
 */
final class Audit {
  private final Map<ByteString, KeyValue> state = new HashMap<>();
  private long next;

  /**
   * Creates an audit of an empty store.
   *
   * @param next the revision of the store's first write
   */
  Audit(long next) {
    this.next = next;
  }

  /** Checks the next part of the log against all writes that were sent during the same period. */
  void check(List<Transaction> part, List<Write> writes) {
    Map<Long, Write> acknowledged = acknowledged(writes);
    Map<ByteString, Write> unknown = new HashMap<>();
    List<ByteString> unknownDeletions = new ArrayList<>();
    Set<ByteString> rejected = new HashSet<>();
    for (Write write : writes) {
      switch (write.outcome()) {
        case Write.Acknowledged ignored -> {}
        case Write.Rejected ignored -> write.value().ifPresent(rejected::add);
        case Write.Unknown ignored ->
            write
                .value()
                .ifPresentOrElse(
                    value -> unknown.put(value, write),
                    () -> unknownDeletions.add(write.effects().getFirst().key()));
      }
    }
    for (Transaction transaction : part) {
      assertThat(transaction.revision()).as("the next revision").isEqualTo(next++);
      Write write = acknowledged.remove(transaction.revision());
      if (write == null) {
        write = matchUnknownWrite(transaction, unknown, unknownDeletions, rejected);
      }
      assertThat(transaction.effects())
          .as("revision " + transaction.revision())
          .isEqualTo(write.effects());
      replay(transaction, write.condition());
    }
    assertThat(acknowledged).as("acknowledged writes that the log lacks").isEmpty();
  }

  private static Map<Long, Write> acknowledged(List<Write> writes) {
    Map<Long, Write> byRevision = new TreeMap<>();
    for (Write write : writes) {
      if (write.outcome() instanceof Write.Acknowledged(long revision)) {
        assertThat(byRevision.put(revision, write)).as("two writes at " + revision).isNull();
      }
    }
    return byRevision;
  }

  /**
   * Finds the write that produced a transaction, among the writes whose outcome is unknown. Each
   * write matches at most once.
   */
  private static Write matchUnknownWrite(
      Transaction transaction,
      Map<ByteString, Write> unknown,
      List<ByteString> unknownDeletions,
      Set<ByteString> rejected) {
    List<Effect> effects = transaction.effects();
    Effect last = effects.getLast();
    if (last.isDeletion()) {
      assertThat(unknownDeletions.remove(last.key()))
          .as("a client requested this deletion: " + transaction)
          .isTrue();
      return new Write(List.of(last), null, new Write.Acknowledged(transaction.revision()));
    }
    assertThat(rejected)
        .as("the log contains a rejected write: " + transaction)
        .doesNotContain(last.value());
    Write write = unknown.remove(last.value());
    assertThat(write).as("an unmatched write of unknown outcome for " + transaction).isNotNull();
    return Objects.requireNonNull(write);
  }

  private void replay(Transaction transaction, @Nullable Long condition) {
    ByteString first = transaction.events().getFirst().getKv().getKey();
    if (condition != null) {
      KeyValue before = state.get(first);
      assertThat(before == null ? 0 : before.getModRevision())
          .as("the mod revision compared at revision " + transaction.revision())
          .isEqualTo(condition);
    }
    for (Event event : transaction.events()) {
      KeyValue before = state.get(event.getKv().getKey());
      assertThat(event.hasPrevKv() ? event.getPrevKv() : null)
          .as("previous value at " + transaction.revision())
          .isEqualTo(before);
      assertThat(event).isEqualTo(expected(event, transaction.revision(), before));
    }
    for (Event event : transaction.events()) {
      if (event.getType() == Event.EventType.DELETE) {
        state.remove(event.getKv().getKey());
      } else {
        state.put(event.getKv().getKey(), event.getKv());
      }
    }
  }

  private static Event expected(Event event, long revision, @Nullable KeyValue before) {
    Event.Builder expected = event.toBuilder();
    KeyValue.Builder kv =
        KeyValue.newBuilder().setKey(event.getKv().getKey()).setModRevision(revision);
    if (event.getKv().getValue().isEmpty()) {
      return expected.setType(Event.EventType.DELETE).setKv(kv).build();
    }
    kv.setValue(event.getKv().getValue())
        .setCreateRevision(before == null ? revision : before.getCreateRevision())
        .setVersion(before == null ? 1 : before.getVersion() + 1);
    return expected.setType(Event.EventType.PUT).setKv(kv).build();
  }

  /** Returns the last revision that was checked. */
  long revision() {
    return next - 1;
  }

  /** Returns the store's expected contents at the last checked revision, in no particular order. */
  List<KeyValue> state() {
    return List.copyOf(state.values());
  }
}
