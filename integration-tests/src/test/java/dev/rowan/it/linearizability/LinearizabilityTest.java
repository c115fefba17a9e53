package dev.rowan.it.linearizability;

import static dev.rowan.it.conformance.Requests.all;
import static dev.rowan.it.conformance.Requests.bytes;
import static dev.rowan.it.conformance.Requests.compare;
import static dev.rowan.it.conformance.Requests.delete;
import static dev.rowan.it.conformance.Requests.get;
import static dev.rowan.it.conformance.Requests.op;
import static dev.rowan.it.conformance.Requests.put;
import static dev.rowan.it.conformance.Requests.then;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Message;
import dev.rowan.proto.etcdserverpb.Compare.CompareResult;
import dev.rowan.proto.etcdserverpb.Compare.CompareTarget;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseRevokeRequest;
import dev.rowan.proto.etcdserverpb.PutResponse;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.etcdserverpb.TxnResponse;
import dev.rowan.proto.mvccpb.Event;
import io.grpc.Status;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that the checker detects each kind of violation, and accepts correct histories. */
final class LinearizabilityTest {
  private final ScriptedRun run = new ScriptedRun();

  private static TxnRequest move(String from, String to, String value) {
    return then(op(delete(from)), op(put(to, value)))
        .addCompare(compare(CompareResult.GREATER, CompareTarget.CREATE, from).setCreateRevision(0))
        .addFailure(op(get(from)))
        .build();
  }

  private static LeaseGrantRequest grant(long id) {
    return LeaseGrantRequest.newBuilder().setID(id).setTTL(1000).build();
  }

  private static LeaseRevokeRequest revoke(long id) {
    return LeaseRevokeRequest.newBuilder().setID(id).build();
  }

  private void assertFound(String... texts) {
    List<String> findings = run.findings();
    assertThat(findings).hasSize(texts.length);
    for (int i = 0; i < texts.length; i++) {
      assertThat(findings.get(i)).contains(texts[i]);
    }
  }

  @Test
  void correctHistoryHasNoViolations() {
    run.applyAndRecord(grant(7), 1, 3);
    run.applyAndRecord(put("a", "1").setLease(7).setPrevKv(true).build(), 2, 4);
    run.applyAndRecord(put("b", "2").build(), 5, 9);
    run.applyAndRecord(move("a", "c", "3"), 6, 8);
    run.applyAndRecord(move("a", "c", "4"), 10, 20);
    run.applyAndRecord(get("a").build(), 11, 12);
    run.applyAndRecord(delete("b").setPrevKv(true).build(), 13, 14);
    run.applyAndRecord(put("d", "5").setLease(7).build(), 15, 16);
    run.applyAndRecord(revoke(7), 17, 18);
    run.recordRejection(put("d", "6").setLease(7).build(), 18, 19, Status.Code.NOT_FOUND, "lease");
    run.applyAndRecord(all().build(), 21, 22);
    run.recordReadAt(3, all().setSerializable(true).build(), 1, 23);

    assertFound();
  }

  @Test
  void overlappingOperationsMayTakeEffectInEitherOrder() {
    run.applyAndRecord(put("a", "1").build(), 5, 20);
    run.applyAndRecord(put("a", "2").build(), 1, 10);
    run.recordReadAt(2, get("a").build(), 2, 30);
    assertFound();

    run.recordReadAt(2, get("a").build(), 11, 12);
    assertFound("real-time order violated: at revision 2");
  }

  @Test
  void lostWriteIsDetected() {
    run.applyAndRecord(put("a", "1").build(), 1, 2);
    run.applyAndRecord(put("a", "2").build(), 3, 4);
    run.transactions.remove(3L);

    assertFound("the log ends at 2");
  }

  @Test
  void twoWritesAtSameRevisionAreDetected() {
    run.applyAndRecord(put("a", "1").build(), 1, 2);
    Message response = run.applyAndRecord(put("b", "2").build(), 3, 4);
    run.recordResponse(put("a", "3").build(), 3, 4, response);

    assertFound("two writes at revision 3", "wrong response");
  }

  @Test
  void staleReadIsDetected() {
    run.applyAndRecord(put("a", "1").build(), 1, 2);
    run.applyAndRecord(put("a", "2").build(), 3, 4);
    run.recordReadAt(2, get("a").build(), 5, 6);

    assertFound("real-time order violated: at revision 2, but started after revision 3");
  }

  @Test
  void readThatMissesAlreadyDeliveredWatchEventIsDetected() {
    run.applyAndRecord(put("a", "1").build(), 1, 2);
    run.applyAndRecord(put("a", "2").build(), 3, 9);
    run.observations.add(Observation.of(5, 3, "a watcher"));
    run.recordReadAt(2, get("a").build(), 6, 7);

    assertFound("revision 3 had been seen by a watcher");
  }

  @Test
  void readThatReturnsOlderDataThanPreviousReadIsDetected() {
    run.applyAndRecord(put("a", "1").build(), 1, 2);
    run.applyAndRecord(put("a", "2").build(), 3, 20);
    run.applyAndRecord(get("a").build(), 5, 6);
    run.recordReadAt(2, get("a").build(), 7, 8);

    assertFound("real-time order violated");
  }

  @Test
  void staleResponseToFailedCompareIsDetected() {
    run.applyAndRecord(put("a", "1").build(), 1, 2);
    Message failed = Model.apply(move("b", "c", "3"), run.log(), 2).response();
    run.applyAndRecord(put("b", "2").build(), 3, 4);
    run.recordResponse(move("b", "c", "3"), 5, 6, failed);

    assertFound("real-time order violated: at revision 2");
  }

  @Test
  void serializableReadMayBeStaleButMustNotGoBackwards() {
    run.applyAndRecord(put("a", "1").build(), 1, 2);
    run.applyAndRecord(put("a", "2").build(), 3, 4);
    run.recordReadAt(2, get("a").setSerializable(true).build(), 1, 6);
    assertFound();

    run.recordReadAt(2, get("a").setSerializable(true).build(), 7, 8);
    assertFound("real-time order violated: at revision 2");
  }

  @Test
  void serializableReadOfFutureRevisionIsDetected() {
    run.applyAndRecord(put("a", "1").build(), 1, 2);
    run.applyAndRecord(put("a", "2").build(), 9, 10);
    run.recordReadAt(3, get("a").setSerializable(true).build(), 3, 4);

    assertFound("at revision 3, but started after revision 3");
  }

  @Test
  void readOfValueThatWasNeverWrittenIsDetected() {
    run.applyAndRecord(put("a", "1").build(), 1, 2);
    RangeResponse response =
        (RangeResponse) run.applyAndRecord(get("a").setSerializable(true).build(), 3, 4);
    run.operations.removeLast();
    RangeResponse.Builder wrong = response.toBuilder();
    wrong.getKvsBuilder(0).setValue(bytes("2"));
    run.recordResponse(get("a").setSerializable(true).build(), 3, 4, wrong.build());

    assertFound("wrong response");
  }

  @Test
  void readAtNonexistentRevisionIsDetected() {
    run.applyAndRecord(put("a", "1").build(), 1, 2);
    RangeResponse response = (RangeResponse) run.apply(get("a").build());
    RangeResponse.Builder wrong = response.toBuilder();
    wrong.getHeaderBuilder().setRevision(9);
    run.recordResponse(get("a").build(), 3, 4, wrong.build());

    assertFound("the log ends at 2");
  }

  @Test
  void revisionOrderThatContradictsRealTimeIsDetected() {
    run.applyAndRecord(put("a", "1").build(), 5, 6);
    run.applyAndRecord(put("b", "2").build(), 1, 2);

    assertFound("real-time order violated: at revision 2, but started after revision 3");
  }

  @Test
  void partiallyAppliedTransactionIsDetected() {
    run.applyAndRecord(put("a", "1").build(), 1, 2);
    run.applyAndRecord(move("a", "b", "2"), 3, 4);
    run.keepFirstEvent(3);

    assertFound("wrong events in the log");
  }

  @Test
  void partiallyAppliedTransactionWithUnknownOutcomeIsDetected() {
    run.applyAndRecord(put("a", "1").build(), 1, 2);
    run.recordUnknown(move("a", "b", "2"), 3);
    run.apply(move("a", "b", "2"));
    assertFound();

    run.keepFirstEvent(3);
    assertFound("revision 3 matches no write of unknown outcome");
  }

  @Test
  void transactionThatSucceededDespiteFalseCompareIsDetected() {
    TxnRequest create =
        then(op(put("a", "2")))
            .addCompare(compare(CompareResult.EQUAL, CompareTarget.MOD, "a").setModRevision(0))
            .build();
    run.applyAndRecord(put("a", "1").build(), 1, 2);
    TxnResponse succeeded = (TxnResponse) Model.apply(create, run.log(), 1).response();
    run.apply(put("a", "2").build());
    TxnResponse.Builder response = succeeded.toBuilder();
    response.getHeaderBuilder().setRevision(3);
    response.getResponsesBuilder(0).getResponsePutBuilder().getHeaderBuilder().setRevision(3);
    run.recordResponse(create, 3, 4, response.build());

    assertFound("wrong response");
  }

  @Test
  void wrongPreviousValueIsDetected() {
    run.applyAndRecord(put("a", "1").build(), 1, 2);
    PutResponse response =
        (PutResponse) run.applyAndRecord(put("a", "2").setPrevKv(true).build(), 3, 4);
    run.operations.removeLast();
    PutResponse.Builder wrong = response.toBuilder();
    wrong.getPrevKvBuilder().setValue(bytes("0"));
    run.recordResponse(put("a", "2").setPrevKv(true).build(), 3, 4, wrong.build());

    assertFound("wrong response");
  }

  @Test
  void wrongVersionInLogIsDetected() {
    run.applyAndRecord(put("a", "1").build(), 1, 2);
    run.applyAndRecord(put("a", "2").build(), 3, 4);
    Event.Builder wrong = run.events(3).getFirst().toBuilder();
    wrong.getKvBuilder().setVersion(1);
    run.transactions.put(3L, List.of(wrong.build()));

    assertFound("wrong events in the log");
  }

  @Test
  void duplicatedWriteIsDetected() {
    run.applyAndRecord(put("a", "1").build(), 1, 2);
    run.apply(put("a", "1").build());

    assertFound("revision 3 matches no write of unknown outcome");
    assertFound("the same value is at revision 2");
  }

  @Test
  void writeWithUnknownOutcomeMayOrMayNotBeApplied() {
    run.recordUnknown(put("a", "1").build(), 1);
    run.recordUnknown(put("a", "2").build(), 2);
    run.apply(put("a", "2").build());

    assertFound();
  }

  @Test
  void writeWithUnknownOutcomeAppliedTwiceIsDetected() {
    run.recordUnknown(put("a", "1").build(), 1);
    run.apply(put("a", "1").build());
    Event.Builder again = run.events(2).getFirst().toBuilder();
    again.getKvBuilder().setModRevision(3).setVersion(2);
    run.transactions.put(3L, List.of(again.build()));

    assertFound("revision 3 repeats a write that was requested once");
  }

  @Test
  void writeObservedBeforeItWasSentIsDetected() {
    run.recordUnknown(put("a", "1").build(), 5);
    run.apply(put("a", "1").build());
    run.applyAndRecord(put("b", "2").build(), 2, 4);

    assertFound("revision 2 was seen before its request started");
  }

  @Test
  void eachDeleteWithUnknownOutcomeMatchesAtMostOneRevision() {
    run.applyAndRecord(put("a", "1").build(), 1, 2);
    run.recordUnknown(delete("a").build(), 3);
    run.apply(delete("a").build());
    run.applyAndRecord(put("a", "2").build(), 4, 5);
    run.recordUnknown(delete("a").build(), 6);
    run.apply(delete("a").build());
    assertFound();

    run.applyAndRecord(put("a", "3").build(), 7, 8);
    run.apply(delete("a").build());
    assertFound("revision 7 repeats a write that was requested once");
  }

  @Test
  void deleteIsNotMistakenForLeaseRevocation() {
    run.applyAndRecord(grant(7), 1, 2);
    run.applyAndRecord(put("a", "1").setLease(7).build(), 3, 4);
    run.recordUnknown(revoke(7), 5);
    run.recordUnknown(delete("a").build(), 5);
    run.apply(delete("a").build());
    run.applyAndRecord(put("a", "2").setLease(7).build(), 6, 7);
    assertFound();

    run.applyAndRecord(revoke(7), 8, 9);
    assertFound();
  }

  @Test
  void writeThatNoClientRequestedIsDetected() {
    run.apply(put("a", "1").build());
    assertFound("revision 2 matches no write of unknown outcome");
  }

  @Test
  void rejectedWriteInLogIsDetected() {
    run.applyAndRecord(grant(7), 1, 2);
    run.applyAndRecord(revoke(7), 3, 4);
    run.recordRejection(put("a", "1").setLease(7).build(), 5, 6, Status.Code.NOT_FOUND, "lease");
    assertFound();

    run.apply(put("a", "1").setLease(7).build());
    assertFound("matches no write", "attached to a lease after its revocation");
  }

  @Test
  void revisionMissingFromLogIsDetected() {
    run.applyAndRecord(put("a", "1").build(), 1, 2);
    run.applyAndRecord(put("a", "2").build(), 3, 4);
    run.transactions.remove(2L);

    assertThatThrownBy(run::findings).hasMessage("revision 2 is not in the log");
  }

  @Test
  void notFoundErrorForExistingLeaseIsDetected() {
    run.applyAndRecord(grant(7), 1, 2);
    run.recordRejection(put("a", "1").setLease(7).build(), 3, 4, Status.Code.NOT_FOUND, "lease");
    assertFound("an existing lease was not found");

    run.applyAndRecord(revoke(7), 4, 5);
    assertFound();
  }

  @Test
  void incompleteOrRepeatedLeaseRevocationIsDetected() {
    run.applyAndRecord(grant(7), 1, 2);
    run.applyAndRecord(put("a", "1").setLease(7).build(), 3, 4);
    run.applyAndRecord(put("b", "1").setLease(7).build(), 3, 4);
    run.applyAndRecord(revoke(7), 5, 6);
    assertFound();

    run.keepFirstEvent(4);
    assertFound("wrong response", "revision 4 matches no write");

    run.operations.removeLast();
    run.transactions.remove(4L);
    run.applyAndRecord(revoke(7), 5, 6);
    run.recordResponse(revoke(7), 7, 8, Model.apply(revoke(7), run.log(), 4).response());
    assertFound("a lease was revoked twice");
  }

  @Test
  void writeReorderedBeforeLeaseRevocationIsDetected() {
    run.applyAndRecord(grant(7), 1, 2);
    run.applyAndRecord(put("a", "0").setLease(7).build(), 3, 4);
    run.applyAndRecord(put("b", "1").build(), 8, 9);
    run.applyAndRecord(revoke(7), 5, 20);
    run.recordRejection(put("a", "2").setLease(7).build(), 6, 7, Status.Code.NOT_FOUND, "lease");

    assertFound("real-time order violated: at revision 3, but started after revision 4");
  }

  @Test
  void unjustifiedRejectionIsDetected() {
    run.applyAndRecord(put("a", "1").build(), 1, 2);
    run.recordRejection(get("a").build(), 3, 4, Status.Code.INTERNAL, "rowan: internal error");
    run.recordRejection(get("a").setRevision(2).build(), 3, 4, Status.Code.OUT_OF_RANGE, "future");
    assertFound("rejected without a reason", "rejected without a reason");

    run.operations.removeLast();
    run.operations.removeLast();
    run.recordRejection(
        get("a").setRevision(2).build(), 3, 4, Status.Code.OUT_OF_RANGE, "compacted");
    run.compacted = 3;
    assertFound();
  }
}
