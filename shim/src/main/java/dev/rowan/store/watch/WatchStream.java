package dev.rowan.store.watch;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.proto.etcdserverpb.ResponseHeader;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import dev.rowan.store.request.WatchFrame;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * One Watch call with its watchers. Belongs to the hub's thread. Only {@link #ready} and sending
 * events are safe for any thread, because a {@link CatchUp} sends while the hub does.
 */
final class WatchStream {
  /** Bytes of events after which a sender checks for room again, at the end of a revision. */
  static final int BURST_BYTES = 512 << 10;

  /**
   * Bytes of events in a response that holds several revisions. etcd sends each revision alone to a
   * watcher that keeps up, so such a response must be far below every client's limit.
   */
  static final int MERGED_BYTES_MAX = 32 << 10;

  /** The watch id of a response that belongs to no watcher. */
  static final long NO_WATCHER = -1;

  private final ServerCallStreamObserver<WatchFrame> call;
  private final int fragmentBytes;
  private final Map<Long, Watcher> watchers = new HashMap<>();
  private long nextId;
  private long nextProgressNanos;
  private boolean nextWaits;
  private boolean ended;

  /**
   * Creates a stream.
   *
   * @param fragmentBytes a response of this size or more is split if its watcher allows it
   */
  WatchStream(ServerCallStreamObserver<WatchFrame> call, int fragmentBytes) {
    this.call = call;
    this.fragmentBytes = fragmentBytes;
  }

  /** Whether there is room for a response. gRPC would queue more without limit. */
  boolean ready() {
    return call.isReady();
  }

  Map<Long, Watcher> watchers() {
    return watchers;
  }

  @Nullable Watcher watcher(long id) {
    return watchers.get(id);
  }

  /** The id of a new watcher: the wanted one, or the next free one if that is 0 (W-2). */
  long idFor(long wanted) {
    if (wanted != 0) {
      return wanted;
    }
    while (watchers.containsKey(nextId)) {
      nextId++;
    }
    return nextId++;
  }

  long nextProgressNanos() {
    return nextProgressNanos;
  }

  void setNextProgressNanos(long nanos) {
    nextProgressNanos = nanos;
  }

  /** Accepts the client's next request once there is room for the response. */
  void acceptNext() {
    nextWaits = !ready();
    if (!nextWaits) {
      call.request(1);
    }
  }

  /** Must be called when there is room again. */
  void resume() {
    if (nextWaits) {
      acceptNext();
    }
  }

  void send(WatchResponse response) {
    send(new WatchFrame().add(response.toByteArray()));
  }

  /** Confirms that all watchers have been sent every event up to the header's revision. */
  void sendProgress(ResponseHeader header) {
    send(WatchResponse.newBuilder().setHeader(header).setWatchId(NO_WATCHER).build());
  }

  /** Confirms that one watcher has been sent every event up to the header's revision. */
  synchronized void sendProgress(Watcher watcher, byte[] header) {
    if (!watcher.closed()) {
      send(frame(watcher, header, List.of()));
    }
  }

  private synchronized void send(WatchFrame frame) {
    if (!ended && !call.isCancelled()) {
      call.onNext(frame);
    }
  }

  /**
   * Sends events of whole revisions. The events of a revision stay together (W-10).
   *
   * @param header gives the header of a response, by its last revision
   * @return false if the watcher is closed
   */
  synchronized boolean send(
      Watcher watcher, LongFunction<byte[]> header, List<EncodedEvent> events) {
    if (watcher.closed()) {
      return false;
    }
    for (int from = 0, to; from < events.size(); from = to) {
      to = endOfResponse(events, from);
      sendResponse(watcher, header.apply(events.get(to - 1).revision), events.subList(from, to));
    }
    return true;
  }

  /** The index after the first revision, and after the later ones that fit into its response. */
  private static int endOfResponse(List<EncodedEvent> events, int from) {
    int end = from;
    long bytes = 0;
    for (int at = from; at < events.size(); at++) {
      EncodedEvent event = events.get(at);
      bytes += event.bytes.length;
      if (bytes > MERGED_BYTES_MAX && end > from) {
        break;
      }
      if (at + 1 == events.size() || events.get(at + 1).revision != event.revision) {
        end = at + 1;
      }
    }
    return end;
  }

  /** Sends fragments if the response is large and the watcher allows it (W-16). */
  private void sendResponse(Watcher watcher, byte[] header, List<EncodedEvent> events) {
    WatchFrame whole = frame(watcher, header, events);
    if (watcher.options().fragments() && whole.size() >= fragmentBytes && events.size() > 1) {
      sendFragments(watcher, header, events);
    } else {
      send(whole);
    }
  }

  private static WatchFrame frame(Watcher watcher, byte[] header, List<EncodedEvent> events) {
    WatchFrame frame = new WatchFrame().add(header).add(watcher.idPiece());
    events.forEach(event -> frame.add(event.bytes));
    return frame;
  }

  private void sendFragments(Watcher watcher, byte[] header, List<EncodedEvent> events) {
    List<EncodedEvent> some = new ArrayList<>();
    int empty = frame(watcher, header, some).add(EventEncoder.fragment()).size();
    int size = empty;
    for (EncodedEvent event : events) {
      if (!some.isEmpty() && size + event.bytes.length >= fragmentBytes) {
        send(frame(watcher, header, some).add(EventEncoder.fragment()));
        some.clear();
        size = empty;
      }
      some.add(event);
      size += event.bytes.length;
    }
    send(frame(watcher, header, some));
  }

  /** Closes a watcher and sends its last response. */
  synchronized void cancel(
      Watcher watcher, ResponseHeader header, long compactRevision, String reason) {
    watcher.close();
    watchers.remove(watcher.id());
    send(
        WatchResponse.newBuilder()
            .setHeader(header)
            .setWatchId(watcher.id())
            .setCanceled(true)
            .setCompactRevision(compactRevision)
            .setCancelReason(reason)
            .build());
  }

  /** Ends the call with an error on which clients reconnect. */
  synchronized void stop() {
    if (!ended) {
      ended = true;
      if (!call.isCancelled()) {
        call.onError(EtcdError.STOPPED.exception());
      }
    }
  }

  /** Must be called when the client has ended the call. */
  synchronized void close() {
    ended = true;
  }
}
