package dev.rowan.it.linearizability;

import com.google.protobuf.Message;
import dev.rowan.it.linearizability.Operation.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** Records the operations of all clients. Thread-safe. */
final class Journal {
  private final List<Operation> operations = new ArrayList<>();
  private final AtomicLong revision = new AtomicLong(Log.FIRST_REVISION);
  private final AtomicLong compacted = new AtomicLong();

  synchronized void add(
      String instance, Message request, long invoked, long returned, Outcome outcome) {
    operations.add(new Operation(operations.size(), instance, request, invoked, returned, outcome));
  }

  synchronized List<Operation> operations() {
    return List.copyOf(operations);
  }

  /** Records that a client received a revision. */
  void observeRevision(long seen) {
    revision.accumulateAndGet(seen, Math::max);
  }

  /** Returns the highest revision that any client has received. */
  long revision() {
    return revision.get();
  }

  /** Records a compaction. Call it before sending the request. */
  void recordCompaction(long asked) {
    compacted.accumulateAndGet(asked, Math::max);
  }

  /** Returns the highest revision in any compaction request, or 0 if there was none. */
  long compacted() {
    return compacted.get();
  }
}
