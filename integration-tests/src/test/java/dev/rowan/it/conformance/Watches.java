package dev.rowan.it.conformance;

import dev.rowan.it.Etcd;
import dev.rowan.it.StreamSession.Received;
import dev.rowan.it.WatchSession;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import dev.rowan.proto.mvccpb.Event;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * A Watch stream that records its responses in the transcript of a {@link Side}. Not thread-safe.
 *
 * <p>Where the contract fully determines each response, {@link #next} records whole responses.
 * While a watcher catches up, however, the server may batch events freely. {@link #events} and
 * {@link #settle} therefore keep only the events, and flag any revision that was split across
 * responses.
 */
public final class Watches implements AutoCloseable {
  /** A progress request that gets no response within this time is considered dropped. */
  private static final Duration PROGRESS_MAX = Duration.ofMillis(100);

  private static final Duration SETTLE_MAX = Duration.ofSeconds(30);

  private final WatchSession session;
  private final Side side;
  private final Set<Long> live = new HashSet<>();
  private final Map<Long, List<String>> buffered = new HashMap<>();
  private final Map<Long, Long> lastRevision = new HashMap<>();
  private long startRevisionMax;
  private boolean settled;

  Watches(WatchSession session, Side side) {
    this.session = session;
    this.side = side;
  }

  /** Returns the underlying stream. */
  public WatchSession session() {
    return session;
  }

  /** Creates a watcher and records the next response, which should confirm the creation. */
  public WatchResponse create(WatchCreateRequest.Builder request) {
    startRevisionMax = Math.max(startRevisionMax, request.getStartRevision());
    session.create(request);
    WatchResponse created = next(side.text(request.build()));
    if (created.getCreated() && !created.getCanceled()) {
      live.add(created.getWatchId());
    }
    return created;
  }

  /** Cancels a watcher and records the next response. */
  public WatchResponse cancel(long watchId) {
    session.cancelWatch(watchId);
    return next("cancel " + watchId);
  }

  /** Requests progress and records the next response. Don't call it after {@link #settle}. */
  public WatchResponse progress() {
    session.progress();
    return next("progress");
  }

  /** Waits for the next response and records it verbatim. */
  public WatchResponse next() {
    return next("next");
  }

  /** Waits for the next response without recording it. */
  public WatchResponse take() {
    return takeResponse();
  }

  /** Waits for the stream to end, and records how it ended. No further response is expected. */
  public void end() {
    next("end");
  }

  /**
   * Waits for the given number of events, which may arrive in any number of responses. The events
   * are recorded per watcher, because the order between watchers is unspecified.
   */
  public void events(int count) {
    Map<Long, List<String>> events = new TreeMap<>();
    int seen = 0;
    while (seen < count
        && session.next() instanceof Received.Response<WatchResponse>(WatchResponse response)) {
      List<String> lines = events.computeIfAbsent(response.getWatchId(), id -> new ArrayList<>());
      lines.addAll(render(response));
      if (response.getEventsCount() == 0) {
        lines.add(side.text(response));
      }
      seen += Math.max(1, response.getEventsCount());
    }
    side.recordStep("events", events.toString());
  }

  /**
   * Sends progress requests until the stream has delivered all events up to a revision, and buffers
   * the events for {@link #report}. Returns immediately if a watcher starts at a later revision,
   * because that watcher would receive neither events nor progress notifications.
   *
   * @param revision the store's current revision
   */
  public void settle(long revision) {
    Instant deadline = Instant.now().plus(SETTLE_MAX);
    settled = true;
    while (!live.isEmpty() && startRevisionMax <= revision) {
      session.progress();
      if (takeUntilProgress(revision)) {
        return;
      }
      if (Instant.now().isAfter(deadline)) {
        throw new IllegalStateException(
            side.name() + ": no progress to " + revision + " of watchers " + live);
      }
    }
  }

  /**
   * Creates a watcher and records the response that confirms its creation. All other responses are
   * buffered for {@link #report}.
   *
   * <p>etcd can send the first events of a watcher with ID -1 before the confirmation, because it
   * treats them as progress notifications. Only in that case are the responses put in order.
   */
  public void open(WatchCreateRequest.Builder request) {
    startRevisionMax = Math.max(startRevisionMax, request.getStartRevision());
    session.create(request);
    List<WatchResponse> responses = new ArrayList<>();
    WatchResponse response;
    do {
      response = response(session.next());
      responses.add(response);
    } while (!response.getCreated());
    if (request.getWatchId() == -1 && side.name().equals(Etcd.NAME)) {
      responses.addFirst(responses.removeLast());
    }
    responses.forEach(this::keep);
    side.recordStep(side.text(request.build()), side.text(response));
  }

  /** Cancels all watchers. Call {@link #settle} first. */
  public void cancelAll() {
    live.forEach(session::cancelWatch);
    while (!live.isEmpty()) {
      takeResponse();
    }
  }

  /** Records the buffered responses of each watcher. */
  public void report() {
    buffered.entrySet().stream()
        .sorted(Map.Entry.comparingByKey())
        .forEach(watcher ->
            side.recordStep("watcher " + watcher.getKey(), String.join("\n", watcher.getValue())));
  }

  @Override
  public void close() {
    session.close();
  }

  private WatchResponse next(String request) {
    return switch (session.next()) {
      // Skip late responses to the progress requests that settle() sent.
      case Received.Response<WatchResponse>(WatchResponse response)
          when settled && isProgress(response) ->
          next(request);
      case Received.Response<WatchResponse>(WatchResponse response) -> {
        side.recordStep(request, side.text(response));
        yield response;
      }
      case Received.End<WatchResponse>(var status) -> {
        side.recordStep(request, "end: " + side.text(status));
        yield WatchResponse.getDefaultInstance();
      }
    };
  }

  private boolean takeUntilProgress(long revision) {
    while (true) {
      var received = session.poll(PROGRESS_MAX);
      if (received.isEmpty()) {
        return false;
      }
      WatchResponse response = keep(received.get());
      if (isProgress(response) && response.getHeader().getRevision() >= revision) {
        return true;
      }
    }
  }

  private WatchResponse takeResponse() {
    return keep(session.next());
  }

  private WatchResponse keep(Received<WatchResponse> received) {
    WatchResponse response = response(received);
    keep(response);
    return response;
  }

  private void keep(WatchResponse response) {
    if (isProgress(response)) {
      return;
    }
    long watchId = response.getWatchId();
    List<String> lines = buffered.computeIfAbsent(watchId, id -> new ArrayList<>());
    if (response.getCreated() && !response.getCanceled()) {
      live.add(watchId);
    }
    if (response.getCanceled()) {
      live.remove(watchId);
    }
    if (response.getCreated() || response.getCanceled()) {
      lines.add(side.text(response));
    }
    lines.addAll(render(response));
  }

  private static WatchResponse response(Received<WatchResponse> received) {
    return switch (received) {
      case Received.Response<WatchResponse>(WatchResponse response) -> response;
      case Received.End<WatchResponse>(var status) ->
          throw new IllegalStateException("the watch stream ended: " + status);
    };
  }

  private static boolean isProgress(WatchResponse response) {
    return response.getEventsCount() == 0 && !response.getCreated() && !response.getCanceled();
  }

  private List<String> render(WatchResponse response) {
    List<String> lines = new ArrayList<>();
    long last = lastRevision.getOrDefault(response.getWatchId(), Long.MIN_VALUE);
    for (Event event : response.getEventsList()) {
      long revision = event.getKv().getModRevision();
      boolean torn = lines.isEmpty() && revision <= last;
      String header = response.getHeader().getRevision() < revision ? " AHEAD OF ITS HEADER" : "";
      lines.add((torn ? "TORN REVISION " : "") + side.text(event) + header);
      last = revision;
    }
    lastRevision.put(response.getWatchId(), response.getFragment() ? last - 1 : last);
    return lines;
  }
}
