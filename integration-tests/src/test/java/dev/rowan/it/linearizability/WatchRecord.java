package dev.rowan.it.linearizability;

import com.google.protobuf.ByteString;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import dev.rowan.proto.mvccpb.Event;
import java.util.List;

/**
 * The request and all responses of one watcher, which has its own stream.
 *
 * @param name identifies the watcher in failure messages
 */
record WatchRecord(String name, WatchCreateRequest request, List<Arrival> arrivals) {
  /**
   * A response and its arrival time.
   *
   * @param time when the response arrived, from {@link System#nanoTime}
   */
  record Arrival(long time, WatchResponse response) {}

  /** Returns whether the watcher must receive every event of the store. */
  boolean seesAll() {
    return request.getFiltersCount() == 0
        && request.getKey().equals(ByteString.copyFrom(new byte[1]))
        && request.getRangeEnd().equals(request.getKey());
  }

  /** Returns whether the watcher must receive the given event. */
  boolean sees(Event event) {
    WatchCreateRequest.FilterType filter =
        event.getType() == Event.EventType.PUT
            ? WatchCreateRequest.FilterType.NOPUT
            : WatchCreateRequest.FilterType.NODELETE;
    return !request.getFiltersList().contains(filter)
        && Keys.contain(request.getKey(), request.getRangeEnd(), event.getKv().getKey());
  }

  /** Returns the revisions that the watcher received, with their arrival times. */
  List<Observation> observations() {
    return arrivals.stream()
        .map(arrival -> Observation.of(arrival.time(), seen(arrival.response()), name))
        .toList();
  }

  private static long seen(WatchResponse response) {
    long last =
        response.getEventsCount() == 0
            ? Log.FIRST_REVISION
            : response.getEvents(response.getEventsCount() - 1).getKv().getModRevision();
    return Math.max(last, response.getHeader().getRevision());
  }
}
