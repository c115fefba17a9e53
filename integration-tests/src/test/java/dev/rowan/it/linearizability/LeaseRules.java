package dev.rowan.it.linearizability;

import dev.rowan.it.linearizability.Operation.Rejected;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseRevokeRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.mvccpb.Event;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks lease operations against the order of the writes. Single use, not thread-safe.
 *
 * <p>Leases have no revisions. However, each id is granted only once, so a lease's lifetime is a
 * single interval in the order of the writes. A key may be attached to the lease only inside that
 * interval, and "not found" may be returned only outside it.
 */
final class LeaseRules {
  private final List<String> findings;
  private final Map<Long, Lifetime> lifetimes = new HashMap<>();

  /** The grant and the revocations of one lease. */
  private static final class Lifetime {
    private @Nullable Operation grant;
    private @Nullable OrderedOperation granted;
    private final List<Operation> revokes = new ArrayList<>();
    private @Nullable OrderedOperation revoked;

    /** Returns whether the lease may have been absent at some point during the operation. */
    boolean mayBeAbsent(Operation asked) {
      boolean maybeNotYet = grant == null || granted == null || grant.returned() >= asked.invoked();
      return maybeNotYet
          || revokes.stream().anyMatch(revoke -> revoke.invoked() <= asked.returned());
    }
  }

  LeaseRules(List<Operation> operations, List<OrderedOperation> placed, List<String> findings) {
    this.findings = findings;
    for (Operation operation : operations) {
      boolean rejected = operation.outcome() instanceof Rejected;
      if (operation.request() instanceof LeaseGrantRequest grant && !rejected) {
        lifetime(grant.getID()).grant = operation;
      } else if (operation.request() instanceof LeaseRevokeRequest revoke && !rejected) {
        lifetime(revoke.getID()).revokes.add(operation);
      }
    }
    placed.forEach(this::place);
  }

  private Lifetime lifetime(long leaseId) {
    return lifetimes.computeIfAbsent(leaseId, _ -> new Lifetime());
  }

  private void place(OrderedOperation placed) {
    if (placed.operation().request() instanceof LeaseGrantRequest grant) {
      lifetime(grant.getID()).granted = placed;
    } else if (placed.operation().request() instanceof LeaseRevokeRequest revoke) {
      Lifetime lifetime = lifetime(revoke.getID());
      if (lifetime.revoked != null) {
        findings.add("a lease was revoked twice: " + lifetime.revoked + " and " + placed);
      }
      lifetime.revoked = placed;
    }
  }

  /** Reports a violation for each key that was attached to a lease outside the lease's lifetime. */
  void checkAttachments(Log log) {
    for (long revision = Log.FIRST_REVISION + 1; revision <= log.last(); revision++) {
      for (Event event : log.events(revision)) {
        long leaseId = event.getKv().getLease();
        if (leaseId != 0) {
          check(lifetime(leaseId), OrderedOperation.at(revision), event);
        }
      }
    }
  }

  private void check(Lifetime lifetime, long place, Event event) {
    String text = Operation.text(event);
    if (lifetime.grant == null) {
      findings.add("attached to a lease that was never granted: " + text);
    } else if (lifetime.granted != null && place < lifetime.granted.position()) {
      findings.add("attached to a lease before its grant, " + lifetime.granted + ": " + text);
    }
    if (lifetime.revoked != null && place > lifetime.revoked.position()) {
      findings.add("attached to a lease after its revocation, " + lifetime.revoked + ": " + text);
    }
  }

  /**
   * Reports a violation for each "not found" error about a lease that must have existed at the
   * time.
   */
  void checkRejections(List<Operation> operations) {
    for (Operation operation : operations) {
      if (operation.outcome() instanceof Rejected(Status.Code code, String ignored)
          && code == Status.Code.NOT_FOUND
          && leases(operation).noneMatch(id -> lifetime(id).mayBeAbsent(operation))) {
        findings.add("an existing lease was not found: " + operation);
      }
    }
  }

  /**
   * Returns the lease revocations that clients observed indirectly, through "not found" errors. An
   * error proves a revocation only if the lease had already been granted and exactly one request
   * tried to revoke it.
   */
  List<Observation> observations(List<Operation> operations) {
    List<Observation> all = new ArrayList<>();
    for (Operation operation : operations) {
      if (operation.outcome() instanceof Rejected(Status.Code code, String ignored)
          && code == Status.Code.NOT_FOUND) {
        List<Lifetime> asked = leases(operation).distinct().map(this::lifetime).toList();
        Lifetime only = asked.size() == 1 ? asked.getFirst() : null;
        if (only != null
            && only.revoked != null
            && only.granted != null
            && only.granted.operation().returned() < operation.invoked()
            && only.revokes.size() == 1) {
          all.add(
              new Observation(operation.returned(), only.revoked.position(), operation.toString()));
        }
      }
    }
    return all;
  }

  /**
   * Returns the leases that the operation refers to, any of which may have caused a "not found"
   * error.
   */
  private static Stream<Long> leases(Operation operation) {
    return switch (operation.request()) {
      case PutRequest put -> Stream.of(put.getLease());
      case LeaseRevokeRequest revoke -> Stream.of(revoke.getID());
      case TxnRequest txn ->
          Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
              .filter(RequestOp::hasRequestPut)
              .map(op -> op.getRequestPut().getLease())
              .filter(id -> id != 0);
      default -> Stream.empty();
    };
  }
}
