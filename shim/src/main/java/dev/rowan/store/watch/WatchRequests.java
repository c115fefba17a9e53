package dev.rowan.store.watch;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest.FilterType;
import dev.rowan.proto.etcdserverpb.WatchRequest;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import dev.rowan.store.request.LinearizableRead;
import dev.rowan.store.request.WatchFrame;
import dev.rowan.store.watch.Watcher.WatchOptions;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.function.Consumer;

/**
 * Handles the requests on one watch stream. Each request is accepted only after the hub has
 * processed the previous request.
 */
public final class WatchRequests implements StreamObserver<WatchRequest> {
  /**
   * The number of buffered bytes below which a stream is ready for more responses. gRPC's default
   * is 32 KiB.
   */
  private static final int STREAM_BYTES_MAX = 512 << 10;

  private static final ByteString FIRST_KEY = ByteString.copyFrom(new byte[] {0});

  private final WatchHub hub;
  private final WatchStream stream;
  private final Access access;

  /**
   * Connects a stream to its store, and determines which keys its client may watch. Access is
   * checked only once, when a watcher is created.
   */
  public interface Access {
    /**
     * Runs a permission check as soon as this instance has applied the latest permission changes.
     */
    void whenPermissionsCurrent(LinearizableRead check);

    /**
     * Runs the response to a progress request once this instance has read the writes that only a
     * poll would find.
     */
    void whenProgressCurrent(LinearizableRead response);

    /** Throws an exception unless the client may read the given range. */
    void require(ByteString key, ByteString rangeEnd);
  }

  private WatchRequests(WatchHub hub, WatchStream stream, Access access) {
    this.hub = hub;
    this.stream = stream;
    this.access = access;
  }

  /** Opens a watch stream, and returns the observer for its requests. */
  public static StreamObserver<WatchRequest> open(
      WatchHub hub, Access access, int fragmentBytes, StreamObserver<WatchFrame> responses) {
    ServerCallStreamObserver<WatchFrame> call = (ServerCallStreamObserver<WatchFrame>) responses;
    WatchStream stream = new WatchStream(call, fragmentBytes, hub.memory());
    call.disableAutoRequest();
    call.setOnReadyThreshold(STREAM_BYTES_MAX);
    call.setOnReadyHandler(() -> hub.execute(streams -> streams.ready(stream)));
    call.setOnCancelHandler(() -> hub.execute(streams -> streams.closed(stream)));
    hub.execute(streams -> streams.opened(stream));
    return new WatchRequests(hub, stream, access);
  }

  @Override
  public void onNext(WatchRequest request) {
    Runnable accept = () -> execute(streams -> handle(streams, request));
    if (request.hasCreateRequest()) {
      access.whenPermissionsCurrent(LinearizableRead.of(accept, this::reject));
    } else if (request.hasProgressRequest()) {
      // If the database is unavailable, the client still learns how far this instance has read.
      access.whenProgressCurrent(LinearizableRead.of(accept, _ -> accept.run()));
    } else {
      accept.run();
    }
  }

  private void reject(EtcdException rejection) {
    execute(streams -> rejectWatcher(streams.currentRevision(), rejection.error().goText()));
  }

  /** Does nothing, because cancellation has its own handler. */
  @Override
  public void onError(Throwable t) {}

  /**
   * Does nothing, because watchers remain active after the client has sent its last request (W-1).
   */
  @Override
  public void onCompleted() {}

  private void execute(Consumer<WatchStreams> step) {
    hub.execute(streams -> {
      try {
        step.accept(streams);
      } finally {
        stream.acceptNext();
      }
    });
  }

  private void handle(WatchStreams streams, WatchRequest request) {
    switch (request.getRequestUnionCase()) {
      case CREATE_REQUEST -> create(streams, request.getCreateRequest());
      case CANCEL_REQUEST -> streams.cancel(stream, request.getCancelRequest().getWatchId());
      case PROGRESS_REQUEST -> streams.requestProgress(stream);
      case REQUESTUNION_NOT_SET -> {}
    }
  }

  private void create(WatchStreams streams, WatchCreateRequest request) {
    long current = streams.currentRevision();
    ByteString key = request.getKey().isEmpty() ? FIRST_KEY : request.getKey();
    KeyRange range = KeyRange.of(key, request.getRangeEnd());
    if (request.getStartRevision() < 0) {
      rejectWatcher(current, EtcdError.COMPACTED.text());
      return;
    }
    try {
      access.require(key, request.getRangeEnd());
    } catch (EtcdException rejection) {
      rejectWatcher(current, rejection.error().goText());
      return;
    }
    if (range.empty()) {
      rejectWatcher(current, "mvcc: watcher range is empty");
      return;
    }
    long id = stream.idFor(request.getWatchId());
    if (stream.watcher(id) != null) {
      rejectWatcher(current, "mvcc: duplicate watch ID provided on the WatchStream");
      return;
    }
    if (!stream.admit(range)) {
      rejectWatcher(current, "rowan: the server has too little memory for more watchers");
      return;
    }
    long start = request.getStartRevision() == 0 ? current + 1 : request.getStartRevision();
    stream.send(created(current, id).build());
    streams.add(new Watcher(stream, id, range, options(request), start));
  }

  private void rejectWatcher(long currentRevision, String reason) {
    stream.send(
        created(currentRevision, WatchStream.NO_WATCHER)
            .setCanceled(true)
            .setCancelReason(reason)
            .build());
  }

  private WatchResponse.Builder created(long currentRevision, long watchId) {
    return WatchResponse.newBuilder()
        .setHeader(hub.header(currentRevision))
        .setWatchId(watchId)
        .setCreated(true);
  }

  private static WatchOptions options(WatchCreateRequest request) {
    List<FilterType> filters = request.getFiltersList();
    return new WatchOptions(
        !filters.contains(FilterType.NOPUT),
        !filters.contains(FilterType.NODELETE),
        request.getPrevKv(),
        request.getProgressNotify(),
        request.getFragment());
  }
}
