package dev.rowan.it.linearizability;

import com.google.protobuf.Message;
import dev.rowan.proto.mvccpb.Event;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Builds the history of a correct server step by step, so that tests can then corrupt it. Each step
 * specifies the times of its request and response. The order of the steps is the total order. Not
 * thread-safe.
 */
final class ScriptedRun {
  final NavigableMap<Long, List<Event>> transactions = new TreeMap<>();
  final List<Operation> operations = new ArrayList<>();
  final List<Observation> observations = new ArrayList<>();
  long compacted;

  Log log() {
    return Log.of(transactions);
  }

  /** Returns the events of a revision. */
  List<Event> events(long revision) {
    return Objects.requireNonNull(transactions.get(revision));
  }

  /** Drops all events of a revision except the first. */
  void keepFirstEvent(long revision) {
    transactions.put(revision, events(revision).subList(0, 1));
  }

  /** Applies a request, records its response, and returns the response. */
  Message applyAndRecord(Message request, long invoked, long returned) {
    Message response = apply(request);
    recordResponse(request, invoked, returned, response);
    return response;
  }

  /** Records a response, which need not be correct, without applying the request. */
  void recordResponse(Message request, long invoked, long returned, Message response) {
    add(request, invoked, returned, new Operation.Succeeded(response));
  }

  /** Records a rejection. */
  void recordRejection(
      Message request, long invoked, long returned, Status.Code code, String text) {
    add(request, invoked, returned, new Operation.Rejected(code, text));
  }

  /** Records a request whose outcome is unknown. */
  void recordUnknown(Message request, long invoked) {
    add(request, invoked, Long.MAX_VALUE, new Operation.Unknown("UNAVAILABLE"));
  }

  /** Applies a request without recording an operation. */
  Message apply(Message request) {
    Log log = log();
    Model.Result result = Model.apply(request, log, log.last());
    if (!result.events().isEmpty()) {
      transactions.put(log.last() + 1, result.events());
    }
    return result.response();
  }

  /** Records a read that was served from an older state. */
  void recordReadAt(long revision, Message request, long invoked, long returned) {
    recordResponse(request, invoked, returned, Model.apply(request, log(), revision).response());
  }

  private void add(Message request, long invoked, long returned, Operation.Outcome outcome) {
    operations.add(new Operation(operations.size(), "0", request, invoked, returned, outcome));
  }

  List<String> findings() {
    return Linearizability.check(log(), operations, observations, compacted);
  }
}
