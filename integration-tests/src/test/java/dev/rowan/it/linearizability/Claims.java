package dev.rowan.it.linearizability;

import dev.rowan.it.linearizability.Operation.Succeeded;
import dev.rowan.it.linearizability.Operation.Unknown;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseRevokeRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.mvccpb.Event;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Matches each revision to the operation that wrote it. Single use, not thread-safe.
 *
 * <p>The response to an acknowledged write contains its revision. Every other revision must match a
 * write with an unknown outcome. That write must produce the same events when applied to the
 * preceding state, and must have started before any client saw the revision.
 *
 * <p>Several writes may fit the same revision, such as two deletions of the same key. The class
 * therefore computes a maximum matching with augmenting paths, so that an unlucky guess is never
 * reported as a violation.
 */
final class Claims {
  private final Log log;
  private final List<Operation> operations;
  private final List<String> findings;
  private final Map<Long, Operation> writers = new HashMap<>();
  private final Map<Integer, Long> unknowns = new HashMap<>();

  /** The ids of the leases whose revocation was acknowledged. */
  private final Set<Long> revoked = new HashSet<>();

  /** For each lease, the last revision that attached a key to it. */
  private final Map<Long, Long> attached = new HashMap<>();

  /** Matches the acknowledged writes to their revisions. */
  Claims(Log log, List<Operation> operations, List<String> findings) {
    this.log = log;
    this.operations = operations;
    this.findings = findings;
    for (Operation operation : operations) {
      if (operation.outcome() instanceof Succeeded(var response) && Responses.wrote(response)) {
        claim(operation, Responses.revision(response));
      }
    }
    for (Operation operation : operations) {
      if (operation.outcome() instanceof Succeeded(var response)
          && operation.request() instanceof LeaseRevokeRequest revoke) {
        revoked.add(revoke.getID());
        claimIfRevoked(operation, Responses.revision(response));
      }
    }
  }

  private void claim(Operation operation, long revision) {
    Operation other = writers.putIfAbsent(revision, operation);
    if (other != null) {
      findings.add("two writes at revision " + revision + ": " + other + " and " + operation);
    }
  }

  /**
   * Matches a lease revocation to the revision in its response, provided that the revocation
   * deleted keys. Revoking a lease without keys creates no revision.
   */
  private void claimIfRevoked(Operation revoke, long revision) {
    if (log.has(revision)
        && revision > Log.FIRST_REVISION
        && !writers.containsKey(revision)
        && producesEvents(revoke, revision)) {
      writers.put(revision, revoke);
    }
  }

  /**
   * Returns whether the operation produces a revision's events when applied to the preceding state.
   */
  private boolean producesEvents(Operation operation, long revision) {
    List<Event> events = log.events(revision);
    return Model.apply(operation.request(), log, revision - 1).events().equals(events);
  }

  /**
   * Matches writes with an unknown outcome to the remaining revisions. Reports a violation for each
   * revision that no write explains.
   */
  void assignUnknownWrites(RealTime time) {
    List<Operation> unknown =
        operations.stream()
            .filter(operation -> operation.outcome() instanceof Unknown && canWrite(operation))
            .toList();
    for (long revision = Log.FIRST_REVISION; revision <= log.last(); revision++) {
      for (Event event : log.events(revision)) {
        attached.put(event.getKv().getLease(), revision);
      }
    }
    List<Long> unexplained = new ArrayList<>();
    Map<Long, List<Operation>> candidates = new HashMap<>();
    for (long revision = Log.FIRST_REVISION + 1; revision <= log.last(); revision++) {
      if (!writers.containsKey(revision)) {
        long at = revision;
        unexplained.add(at);
        candidates.put(
            at, unknown.stream().filter(operation -> couldHaveWritten(operation, at)).toList());
      }
    }
    for (long revision : unexplained) {
      List<Operation> possible = candidates.getOrDefault(revision, List.of());
      if (!assign(revision, candidates, time, new HashSet<>())) {
        findings.add(describeUnmatched(revision, possible, time));
      }
    }
  }

  /**
   * Returns whether the operation may have written keys. Reads and lease grants never do. A lease
   * revocation is also ruled out if another revocation of the same lease was acknowledged.
   */
  private boolean canWrite(Operation operation) {
    return switch (operation.request()) {
      case RangeRequest ignored -> false;
      case LeaseGrantRequest ignored -> false;
      case LeaseRevokeRequest revoke -> !revoked.contains(revoke.getID());
      default -> true;
    };
  }

  /**
   * Returns whether the operation could have written the revision. A revocation is ruled out if a
   * later revision attaches a key to the same lease.
   */
  private boolean couldHaveWritten(Operation operation, long revision) {
    boolean tooEarly =
        operation.request() instanceof LeaseRevokeRequest revoke
            && attached.getOrDefault(revoke.getID(), 0L) > revision;
    return !tooEarly && producesEvents(operation, revision);
  }

  /**
   * Matches a revision to one of its candidate writes. If that write is already matched to another
   * revision, tries to find a different write for the other revision.
   */
  private boolean assign(
      long revision, Map<Long, List<Operation>> candidates, RealTime time, Set<Integer> tried) {
    for (Operation operation : candidates.getOrDefault(revision, List.of())) {
      if (operation.invoked() > time.firstSeen(revision) || !tried.add(operation.id())) {
        continue;
      }
      @Nullable Long taken = unknowns.get(operation.id());
      if (taken == null || assign(taken, candidates, time, tried)) {
        unknowns.put(operation.id(), revision);
        writers.put(revision, operation);
        return true;
      }
    }
    return false;
  }

  private String describeUnmatched(long revision, List<Operation> possible, RealTime time) {
    StringBuilder text = new StringBuilder("revision " + revision);
    List<Event> events = log.events(revision);
    if (possible.isEmpty()) {
      text.append(" matches no write of unknown outcome");
    } else if (possible.stream().allMatch(one -> one.invoked() > time.firstSeen(revision))) {
      text.append(" was seen before its request started: ").append(possible.getFirst());
    } else {
      text.append(" repeats a write that was requested once: ").append(possible.getFirst());
    }
    events.forEach(event -> text.append("; ").append(Operation.text(event)));
    for (long other = Log.FIRST_REVISION + 1; other <= log.last(); other++) {
      if (other != revision && sameValue(log.events(other), events)) {
        text.append("; the same value is at revision ").append(other);
      }
    }
    return text.toString();
  }

  private static boolean sameValue(List<Event> some, List<Event> others) {
    return others.stream()
        .filter(other -> other.getType() == Event.EventType.PUT)
        .anyMatch(other ->
            some.stream().anyMatch(one -> one.getKv().getValue().equals(other.getKv().getValue())));
  }

  /** Returns whether the operation wrote the revision. */
  boolean wrote(Operation operation, long revision) {
    Operation writer = writers.get(revision);
    return writer != null && writer.id() == operation.id();
  }

  /**
   * Returns the revision that a write with an unknown outcome created, or null if it created none.
   */
  @Nullable Long revisionOf(Operation unknown) {
    return unknowns.get(unknown.id());
  }
}
