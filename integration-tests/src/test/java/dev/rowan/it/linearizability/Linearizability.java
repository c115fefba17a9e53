package dev.rowan.it.linearizability;

import com.google.protobuf.Message;
import dev.rowan.it.linearizability.Operation.Rejected;
import dev.rowan.it.linearizability.Operation.Succeeded;
import dev.rowan.it.linearizability.Operation.Unknown;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Checks that the recorded operations of a run are linearizable, that is, that a single total order
 * explains every response and is consistent with real time.
 *
 * <p>In general, a checker must search all orders of overlapping operations (Wing and Gong; Lowe
 * and Porcupine prune the search with a cache of states). This checker needs no search, because the
 * revision in each response fixes the operation's position in the order. A write acknowledged at
 * revision 7 is placed at that revision. A read, or a write that changed nothing, whose response
 * has revision 7 lies between the writes at revisions 7 and 8. The responses therefore allow only
 * one order, which the checker verifies:
 *
 * <ol>
 *   <li>The log contains the events that a watcher of all keys received. For each write, the {@link
 *       Model} must produce the same events and the same response from the preceding state.
 *   <li>For every other operation, the model must produce the same response at that revision.
 *   <li>No operation is placed before an operation that had already finished when it started. Nor
 *       is it placed before an event that a watcher had already received. A serializable read may
 *       be stale, but must not precede the earlier responses of its own instance.
 *   <li>Each revision that no acknowledged write explains must match a write with an unknown
 *       outcome that started before any client saw the revision ({@link Claims}). Each such write
 *       matches at most one revision. Unmatched writes are considered not to have happened.
 * </ol>
 *
 * <pre>
 *     client 1   |-- put a=1: rev 2 --|        |---- get a: a=2 at rev 3 ----|
 *     client 2        |------ put a=2: connection lost (unknown)
 *     client 3                                          |-- get a: a=1 at rev 2 --|
 *     watcher          2: a=1    3: a=2                                     --> time
 *     log         2: a=1    3: a=2
 *     position 4  put a=1 (client 1)
 *     position 5  get a=1 (client 3): correct for revision 2. But the read started after the
 *                 watcher had received revision 3 (position 7 > 5). Violation: the read is stale.
 *     position 6  no response. Only client 2's put produces this event, and it started before
 *                 revision 3 was first seen. That put therefore wrote revision 3.
 *     position 7  get a=2 (client 1): correct for revision 3.
 * </pre>
 *
 * <p>A run without violations is linearizable, because a valid order exists. A run with a violation
 * is not, because no other order is possible. Lease operations are the only ones without revisions.
 * {@link LeaseRules} checks them, using the fact that each lease id is granted only once.
 */
final class Linearizability {
  private final Log log;
  private final List<Operation> operations;
  private final long compacted;
  private final List<String> findings = new ArrayList<>();
  private final List<OrderedOperation> placed = new ArrayList<>();
  private final Claims claims;

  private Linearizability(Log log, List<Operation> operations, long compacted) {
    this.log = log;
    this.operations = operations;
    this.compacted = compacted;
    claims = new Claims(log, operations, findings);
  }

  /**
   * Checks a run and returns the violations. The list is empty if the run is linearizable.
   *
   * @param watched the revisions that watchers received, and when they received them
   * @param compacted the highest revision in any compaction request, or 0 if there was none
   */
  static List<String> check(
      Log log, List<Operation> operations, List<Observation> watched, long compacted) {
    return new Linearizability(log, operations, compacted).check(watched);
  }

  private List<String> check(List<Observation> watched) {
    for (Operation operation : operations) {
      if (operation.outcome() instanceof Succeeded(Message response)) {
        checkResponse(operation, response);
      }
    }
    List<Observation> observations = new ArrayList<>(watched);
    placed.forEach(one -> observations.add(observation(one)));
    claims.assignUnknownWrites(new RealTime(observations, log.last()));
    for (Operation operation : operations) {
      Long revision = claims.revisionOf(operation);
      if (operation.outcome() instanceof Unknown && revision != null) {
        placed.add(new OrderedOperation(operation, revision, true));
      }
    }
    LeaseRules leases = new LeaseRules(operations, placed, findings);
    leases.checkAttachments(log);
    leases.checkRejections(operations);
    observations.addAll(leases.observations(operations));
    checkOrder(new RealTime(observations, log.last()));
    checkRejections();
    return findings;
  }

  private static Observation observation(OrderedOperation one) {
    return new Observation(one.operation().returned(), one.position(), one.operation().toString());
  }

  private void checkResponse(Operation operation, Message response) {
    long revision = Responses.revision(response);
    if (!log.has(revision)) {
      findings.add(
          "the log ends at %s, before this response's revision: %s"
              .formatted(log.last(), operation));
      return;
    }
    boolean wrote = claims.wrote(operation, revision);
    placed.add(new OrderedOperation(operation, revision, wrote));
    Model.Result expected = Model.apply(operation.request(), log, wrote ? revision - 1 : revision);
    if (!expected.response().equals(Responses.normalize(response))) {
      findings.add(
          "wrong response; expected {%s}: %s"
              .formatted(Operation.text(expected.response()), operation));
    } else if (!expected.events().equals(wrote ? log.events(revision) : List.of())) {
      findings.add(
          "wrong events in the log: revision %s has %s; expected %s: %s"
              .formatted(revision, log.events(revision), expected.events(), operation));
    }
  }

  private void checkOrder(RealTime time) {
    time.check(placed.stream().filter(one -> !one.operation().serializable()).toList(), findings);
    Map<String, List<OrderedOperation>> byInstance =
        placed.stream()
            .filter(one -> one.operation().outcome() instanceof Succeeded)
            .filter(one -> !one.operation().instance().isEmpty())
            .collect(Collectors.groupingBy(one -> one.operation().instance()));
    for (List<OrderedOperation> own : byInstance.values()) {
      List<Observation> observations = own.stream().map(Linearizability::observation).toList();
      new RealTime(observations, log.last())
          .check(own.stream().filter(one -> one.operation().serializable()).toList(), findings);
    }
  }

  private void checkRejections() {
    for (Operation operation : operations) {
      if (operation.outcome() instanceof Rejected rejected && !mayBeRejected(operation, rejected)) {
        findings.add("rejected without a reason: " + operation);
      }
    }
  }

  private boolean mayBeRejected(Operation operation, Rejected rejected) {
    if (rejected.code() == Status.Code.NOT_FOUND) {
      return true; // LeaseRules checks "not found" errors.
    }
    if (rejected.code() != Status.Code.OUT_OF_RANGE
        || !(operation.request() instanceof RangeRequest range)
        || range.getRevision() == 0) {
      return false;
    }
    return range.getRevision() < compacted
        || (range.getSerializable() && rejected.text().contains("future"));
  }
}
