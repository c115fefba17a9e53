package dev.rowan.it.linearizability;

import static dev.rowan.it.conformance.Requests.OPEN;
import static dev.rowan.it.conformance.Requests.bytes;
import static dev.rowan.it.conformance.Requests.delete;
import static dev.rowan.it.conformance.Requests.op;
import static dev.rowan.it.conformance.Requests.put;
import static dev.rowan.it.conformance.Requests.then;
import static dev.rowan.it.conformance.Requests.watch;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.it.linearizability.WatchRecord.Arrival;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest.FilterType;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import dev.rowan.proto.mvccpb.Event;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that the checker detects each kind of incorrect watch response, and accepts correct ones.
 */
final class WatchRulesTest {
  private final ScriptedRun run = new ScriptedRun();
  private final List<Arrival> arrivals = new ArrayList<>();

  /** Writes the test's log: revision 2 puts a, 3 puts a and b, 4 deletes b, and 5 puts a. */
  @BeforeEach
  void write() {
    run.apply(put("a", "1").build());
    run.apply(then(op(put("a", "2")), op(put("b", "2"))).build());
    run.apply(delete("b").build());
    run.apply(put("a", "3").build());
  }

  private List<Event> events(long revision) {
    return run.events(revision);
  }

  private Event event(long revision, int sub) {
    return events(revision).get(sub);
  }

  private WatchResponse.Builder at(long revision) {
    WatchResponse.Builder response = WatchResponse.newBuilder();
    response.getHeaderBuilder().setRevision(revision);
    arrivals.add(new Arrival(arrivals.size(), response.build()));
    return response;
  }

  private void receive(WatchResponse.Builder response) {
    arrivals.set(arrivals.size() - 1, new Arrival(arrivals.size(), response.build()));
  }

  private void receive(long revision) {
    receive(at(revision).addAllEvents(events(revision)));
  }

  private void receiveCreatedAt(long revision) {
    receive(at(revision).setCreated(true));
  }

  private List<String> findings(WatchCreateRequest.Builder request) {
    WatchRecord record = new WatchRecord("w", request.build(), arrivals);
    return WatchRules.check(record, run.log(), run.compacted);
  }

  private void assertFound(WatchCreateRequest.Builder request, String text) {
    assertThat(findings(request)).singleElement().asString().contains(text);
  }

  private static WatchCreateRequest.Builder all() {
    return watch(OPEN, OPEN);
  }

  @Test
  void correctResponsesHaveNoViolations() {
    receiveCreatedAt(1);
    receive(2);
    receive(3);
    receive(at(4));
    arrivals.removeLast();
    receive(4);
    receive(5);
    receive(at(5));

    assertThat(findings(all())).isEmpty();
  }

  @Test
  void catchUpMayDeliverSeveralRevisionsInOneResponse() {
    receiveCreatedAt(5);
    receive(at(5).addAllEvents(events(2)).addAllEvents(events(3)).addAllEvents(events(4)));
    receive(5);

    assertThat(findings(all().setStartRevision(2))).isEmpty();
  }

  @Test
  void eventsExcludedByRangeOrFilterAreNotExpected() {
    receiveCreatedAt(1);
    receive(at(3).addEvents(event(3, 1)));
    receive(at(5));

    assertThat(findings(watch("b").addFilters(FilterType.NODELETE))).isEmpty();
    assertFound(watch("b"), "revision 4 was lost before progress");
    assertThat(findings(watch("b", "c"))).hasSize(1);
    assertThat(findings(all())).isNotEmpty();
  }

  @Test
  void lostEventIsDetected() {
    receiveCreatedAt(1);
    receive(2);
    receive(3);
    receive(5);

    assertFound(all(), "revision 4 was lost before revision 5");
  }

  @Test
  void lostFirstEventIsDetected() {
    receiveCreatedAt(1);
    receive(3);

    assertFound(all(), "revision 2 was lost before revision 3");
    assertThat(findings(all().setStartRevision(3))).isEmpty();
  }

  @Test
  void lostLastEventIsDetectedByProgressNotification() {
    receiveCreatedAt(3);
    receive(4);
    receive(at(5));

    assertFound(all(), "revision 5 was lost before progress");
  }

  @Test
  void progressNotificationBeforeItsEventsIsDetected() {
    receiveCreatedAt(3);
    receive(at(4));
    receive(4);

    assertThat(findings(all())).hasSize(2).first().asString().contains("lost before progress");
  }

  @Test
  void onlyProgressReplyMayArriveBeforeWatchIsCreated() {
    receive(at(5).setWatchId(-1));
    receiveCreatedAt(4);
    receive(5);
    assertThat(findings(all())).isEmpty();

    arrivals.set(0, new Arrival(0, at(5).build()));
    arrivals.removeLast();
    assertFound(all(), "before the watcher was created");
  }

  @Test
  void progressNotificationWithNonexistentRevisionIsDetected() {
    receiveCreatedAt(5);
    receive(at(9));

    assertFound(all(), "progress to a revision that is not in the log");
  }

  @Test
  void duplicateEventIsDetected() {
    receiveCreatedAt(1);
    receive(2);
    receive(2);

    assertFound(all(), "revision 2 arrived twice");
  }

  @Test
  void outOfOrderEventsAreDetected() {
    receiveCreatedAt(2);
    receive(4);
    receive(3);

    assertThat(findings(all())).hasSize(2).last().asString().contains("arrived twice or late");
  }

  @Test
  void outOfOrderEventsWithinTransactionAreDetected() {
    receiveCreatedAt(2);
    receive(at(3).addEvents(event(3, 1)).addEvents(event(3, 0)));

    assertFound(all(), "revision 3 has wrong events");
  }

  @Test
  void transactionSplitAcrossResponsesIsDetected() {
    receiveCreatedAt(2);
    receive(at(3).addEvents(event(3, 0)));
    receive(at(3).addEvents(event(3, 1)));

    assertThat(findings(all()))
        .satisfiesExactly(
            first -> assertThat(first).contains("revision 3 has wrong events"),
            second -> assertThat(second).contains("revision 3 was torn"));
  }

  @Test
  void requestedFragmentsAreTreatedAsOneResponse() {
    receiveCreatedAt(2);
    receive(at(3).addEvents(event(3, 0)).setFragment(true));
    receive(at(3).addEvents(event(3, 1)));

    assertThat(findings(all().setFragment(true))).isEmpty();
    assertFound(all(), "unrequested fragment");
  }

  @Test
  void wrongOrUnrequestedPreviousValueIsDetected() {
    receiveCreatedAt(4);
    Event right = event(5, 0).toBuilder().setPrevKv(event(3, 0).getKv()).build();
    receive(at(5).addEvents(right));
    assertThat(findings(all().setPrevKv(true))).isEmpty();
    assertFound(all(), "revision 5 has wrong events");

    Event wrong = right.toBuilder().setPrevKv(event(2, 0).getKv()).build();
    arrivals.removeLast();
    receive(at(5).addEvents(wrong));
    assertFound(all().setPrevKv(true), "revision 5 has wrong events");
  }

  @Test
  void previousValueMayBeMissingOnlyIfCompacted() {
    receiveCreatedAt(4);
    receive(5);
    assertFound(all().setPrevKv(true), "revision 5 has wrong events");

    run.compacted = 5;
    assertThat(findings(all().setPrevKv(true))).isEmpty();
  }

  @Test
  void wrongCreateRevisionVersionOrLeaseIsDetected() {
    receiveCreatedAt(4);
    for (String field : List.of("create_revision", "version", "lease")) {
      Event.Builder wrong = event(5, 0).toBuilder();
      wrong
          .getKvBuilder()
          .setField(wrong.getKv().getDescriptorForType().findFieldByName(field), 77L);
      receive(at(5).addEvents(wrong));
      assertFound(all(), "revision 5 has wrong events");
      arrivals.removeLast();
    }
  }

  @Test
  void eventThatIsNotInLogIsDetected() {
    receiveCreatedAt(5);
    Event.Builder never = event(5, 0).toBuilder();
    never.getKvBuilder().setModRevision(6).setValue(bytes("9"));
    receive(at(6).addEvents(never));

    assertFound(all(), "revision 6 is not in the log");
  }

  @Test
  void eventBeforeStartRevisionIsDetected() {
    receiveCreatedAt(5);
    receive(4);

    assertFound(all().setStartRevision(5), "revision 4 is before the start");
  }

  @Test
  void headerRevisionOlderThanEventsIsDetected() {
    receiveCreatedAt(4);
    receive(at(4).addAllEvents(events(5)));

    assertFound(all(), "the header is behind");
  }

  @Test
  void unjustifiedCancellationIsDetected() {
    receiveCreatedAt(5);
    receive(at(0).setCanceled(true).setCompactRevision(4));
    assertFound(all().setStartRevision(2), "cancelled without a reason");

    run.compacted = 4;
    assertThat(findings(all().setStartRevision(2))).isEmpty();
    assertFound(all().setStartRevision(4), "cancelled without a reason");
  }

  @Test
  void eventBeforeCreationOrAfterCancellationIsDetected() {
    receive(2);
    assertFound(all().setStartRevision(2), "before the watcher was created");

    arrivals.clear();
    receiveCreatedAt(1);
    receive(at(0).setCanceled(true).setCompactRevision(4));
    receive(2);
    run.compacted = 4;
    assertFound(all().setStartRevision(2), "after the cancellation");
  }
}
