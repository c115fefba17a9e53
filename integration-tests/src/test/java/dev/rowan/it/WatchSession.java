package dev.rowan.it;

import dev.rowan.it.StreamSession.Received;
import dev.rowan.proto.etcdserverpb.WatchCancelRequest;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import dev.rowan.proto.etcdserverpb.WatchProgressRequest;
import dev.rowan.proto.etcdserverpb.WatchRequest;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import java.time.Duration;
import java.util.Optional;

/** A raw Watch stream. Requests and responses are passed through unchanged. */
public record WatchSession(StreamSession<WatchRequest, WatchResponse> stream)
    implements AutoCloseable {
  /** Sends a create request. */
  public void create(WatchCreateRequest.Builder request) {
    stream.send(WatchRequest.newBuilder().setCreateRequest(request).build());
  }

  /** Sends a cancel request. */
  public void cancelWatch(long watchId) {
    WatchCancelRequest request = WatchCancelRequest.newBuilder().setWatchId(watchId).build();
    stream.send(WatchRequest.newBuilder().setCancelRequest(request).build());
  }

  /** Sends a progress request. */
  public void progress() {
    WatchProgressRequest request = WatchProgressRequest.getDefaultInstance();
    stream.send(WatchRequest.newBuilder().setProgressRequest(request).build());
  }

  /** Waits for the next response or the end of the stream. Fails after a timeout. */
  public Received<WatchResponse> next() {
    return stream.next();
  }

  /** Waits for the next response. Fails after a timeout, or if the stream ends. */
  public WatchResponse response() {
    Received<WatchResponse> next = next();
    if (next instanceof Received.Response<WatchResponse>(WatchResponse response)) {
      return response;
    }
    throw new AssertionError("the watch ended: " + next);
  }

  /** Waits for the next response or the end of the stream. Returns empty after the timeout. */
  public Optional<Received<WatchResponse>> poll(Duration atMost) {
    return stream.poll(atMost);
  }

  @Override
  public void close() {
    stream.close();
  }
}
