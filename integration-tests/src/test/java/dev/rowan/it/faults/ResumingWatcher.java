package dev.rowan.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.it.Client;
import dev.rowan.it.Server;
import dev.rowan.it.StreamSession.Received;
import dev.rowan.it.WatchSession;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import dev.rowan.proto.mvccpb.Event;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Watches all keys and, like a real client, resumes after the last received revision when the
 * server restarts. Fails immediately if a revision is missing, repeated, or split across responses.
 * Not thread-safe.
 */
final class ResumingWatcher implements AutoCloseable {
  private static final Duration CAUGHT_UP_MAX = Duration.ofSeconds(60);

  private final List<Transaction> seen = new ArrayList<>();
  private Client client;
  private WatchSession session;
  private long next;

  private ResumingWatcher(Server server, long from) {
    next = from;
    client = server.client();
    session = open();
  }

  /** Starts watching all keys at the given revision. */
  static ResumingWatcher from(Server server, long revision) {
    return new ResumingWatcher(server, revision);
  }

  /** Drains the broken stream, and opens a new one at the next revision. */
  void resume(Server server) {
    awaitEnd();
    close();
    client = server.client();
    session = open();
  }

  /** Reads responses until the stream ends. */
  void awaitEnd() {
    for (Received<WatchResponse> got = session.next();
        got instanceof Received.Response<WatchResponse>(WatchResponse response);
        got = session.next()) {
      add(response);
    }
  }

  /**
   * Reads responses until the given revision has arrived, and returns all transactions received so
   * far.
   */
  List<Transaction> awaitRevision(long revision) {
    long deadline = System.nanoTime() + CAUGHT_UP_MAX.toNanos();
    while (next <= revision) {
      Duration left = Duration.ofNanos(deadline - System.nanoTime());
      Optional<Received<WatchResponse>> got = session.poll(left);
      switch (got.orElse(null)) {
        case null -> throw new AssertionError("timeout at revision " + next + " of " + revision);
        case Received.Response<WatchResponse>(WatchResponse response) -> add(response);
        case Received.End<WatchResponse> end ->
            throw new AssertionError("the stream ended: " + end.status());
      }
    }
    return seen;
  }

  /** Returns all transactions received so far. */
  List<Transaction> seen() {
    return seen;
  }

  private WatchSession open() {
    WatchSession opened = client.watch();
    opened.create(
        WatchCreateRequest.newBuilder()
            .setKey(Requests.bytes(Requests.OPEN))
            .setRangeEnd(Requests.bytes(Requests.OPEN))
            .setStartRevision(next)
            .setPrevKv(true));
    return opened;
  }

  private void add(WatchResponse response) {
    assertThat(response.getCanceled()).as(response.getCancelReason()).isFalse();
    List<Event> events = response.getEventsList();
    for (int from = 0; from < events.size(); next++) {
      long revision = revision(events.get(from));
      assertThat(revision).as("revision after " + (next - 1)).isEqualTo(next);
      int to = from;
      while (to < events.size() && revision(events.get(to)) == revision) {
        to++;
      }
      seen.add(new Transaction(revision, List.copyOf(events.subList(from, to))));
      from = to;
    }
  }

  private static long revision(Event event) {
    return event.getKv().getModRevision();
  }

  @Override
  public void close() {
    session.close();
    client.close();
  }
}
