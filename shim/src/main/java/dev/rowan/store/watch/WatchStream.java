package dev.rowan.store.watch;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.base.memory.Reservation;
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
 * A single Watch call and its watchers. Only the hub thread may use it, except for {@link #ready}
 * and the methods that send events. Those are thread-safe, because a {@link CatchUp} sends events
 * concurrently with the hub.
 */
final class WatchStream {
  /**
   * The size of a burst of events, in bytes. After this many bytes, a sender finishes the current
   * revision and then checks again whether the stream is ready.
   */
  static final int BURST_BYTES = 512 << 10;

  /**
   * The maximum size of the events in a multi-revision response. It is far below any client's
   * message size limit, because clients don't expect large responses: etcd sends a synced watcher
   * only one revision at a time.
   */
  static final int MERGED_BYTES_MAX = 32 << 10;

  /** The watch id for responses that don't belong to a particular watcher. */
  static final long NO_WATCHER = -1;

  /** The heap for a watcher, excluding its keys. */
  private static final long WATCHER_BYTES = 384;

  private final ServerCallStreamObserver<WatchFrame> call;
  private final int fragmentBytes;
  private final Reservation memory;
  private final Map<Long, Watcher> watchers = new HashMap<>();
  private long nextId;
  private long nextProgressNanos;
  private boolean nextRequestDeferred;
  private boolean ended;

  /**
   * Creates a stream.
   *
   * @param fragmentBytes the size at or above which a response is split into fragments, if its
   *     watcher allows that
   */
  WatchStream(ServerCallStreamObserver<WatchFrame> call, int fragmentBytes, MemoryPool pool) {
    this.memory = pool.reservation(Account.WATCHERS);
    this.call = call;
    this.fragmentBytes = fragmentBytes;
  }

  /**
   * Returns whether the stream can accept another response. Senders must check this, because gRPC
   * would otherwise buffer responses without limit.
   */
  boolean ready() {
    return call.isReady();
  }

  Map<Long, Watcher> watchers() {
    return watchers;
  }

  /** Reserves the memory for a new watcher, and returns whether there was enough. */
  synchronized boolean admit(KeyRange range) {
    return !ended && memory.tryResize(memory.bytes() + heapBytes(range));
  }

  private static long heapBytes(KeyRange range) {
    byte[] to = range.to();
    return WATCHER_BYTES + range.from().length + (to == null ? 0L : to.length);
  }

  @Nullable Watcher watcher(long id) {
    return watchers.get(id);
  }

  /**
   * Returns the id for a new watcher: the requested id, or the next unused id if the requested id
   * is 0 (W-2).
   */
  long idFor(long requestedId) {
    if (requestedId != 0) {
      return requestedId;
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

  /** Accepts the client's next request as soon as the stream is ready to send the response. */
  void acceptNext() {
    nextRequestDeferred = !ready();
    if (!nextRequestDeferred) {
      call.request(1);
    }
  }

  /** Resumes accepting requests. Must be called when the stream becomes ready again. */
  void resume() {
    if (nextRequestDeferred) {
      acceptNext();
    }
  }

  void send(WatchResponse response) {
    send(new WatchFrame().add(response.toByteArray()));
  }

  /**
   * Tells the client that all of its watchers have been sent every event up to the header's
   * revision.
   */
  void sendProgress(ResponseHeader header) {
    send(WatchResponse.newBuilder().setHeader(header).setWatchId(NO_WATCHER).build());
  }

  /**
   * Tells the client that the given watcher has been sent every event up to the header's revision.
   */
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
   * Sends the events of one or more complete revisions. The events of one revision are kept
   * together (W-10).
   *
   * @param header returns the header for a response, given the last revision in that response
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

  /**
   * Returns the index just past the last event of the next response. A response contains the first
   * revision and as many of the following revisions as fit.
   */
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

  /**
   * Sends one response, splitting it into fragments if it is large and the watcher allows that
   * (W-16).
   */
  private void sendResponse(Watcher watcher, byte[] header, List<EncodedEvent> events) {
    WatchFrame whole = frame(watcher, header, events);
    if (watcher.options().fragments() && whole.size() >= fragmentBytes && events.size() > 1) {
      sendFragments(watcher, header, events);
    } else {
      send(whole);
    }
  }

  private static WatchFrame frame(Watcher watcher, byte[] header, List<EncodedEvent> events) {
    WatchFrame frame = new WatchFrame().add(header).add(watcher.encodedId());
    events.forEach(event -> frame.add(event.bytes));
    return frame;
  }

  private void sendFragments(Watcher watcher, byte[] header, List<EncodedEvent> events) {
    List<EncodedEvent> fragmentEvents = new ArrayList<>();
    int empty = frame(watcher, header, fragmentEvents).add(EventEncoder.fragment()).size();
    int size = empty;
    for (EncodedEvent event : events) {
      if (!fragmentEvents.isEmpty() && size + event.bytes.length >= fragmentBytes) {
        send(frame(watcher, header, fragmentEvents).add(EventEncoder.fragment()));
        fragmentEvents.clear();
        size = empty;
      }
      fragmentEvents.add(event);
      size += event.bytes.length;
    }
    send(frame(watcher, header, fragmentEvents));
  }

  /** Closes a watcher and sends its cancellation response. */
  synchronized void cancel(
      Watcher watcher, ResponseHeader header, long compactRevision, String reason) {
    watcher.close();
    if (watchers.remove(watcher.id(), watcher)) {
      memory.resize(memory.bytes() - heapBytes(watcher.range()));
    }
    send(
        WatchResponse.newBuilder()
            .setHeader(header)
            .setWatchId(watcher.id())
            .setCanceled(true)
            .setCompactRevision(compactRevision)
            .setCancelReason(reason)
            .build());
  }

  /** Closes the call with an error that makes the client reconnect. */
  synchronized void stop() {
    if (!ended) {
      ended = true;
      if (!call.isCancelled()) {
        call.onError(EtcdError.STOPPED.exception());
      }
    }
  }

  /** Marks the stream as closed. Must be called when the client has closed the call. */
  synchronized void close() {
    ended = true;
    memory.close();
  }
}
