package dev.rowan.api.rpc;

import com.google.protobuf.ByteString;
import dev.rowan.api.access.Authenticator;
import dev.rowan.api.access.Credentials;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.Identity;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest.FilterType;
import dev.rowan.proto.etcdserverpb.WatchGrpc;
import dev.rowan.proto.etcdserverpb.WatchRequest;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import dev.rowan.store.commit.ReadGate;
import dev.rowan.store.watch.WatchFrame;
import dev.rowan.store.watch.WatchHub;
import dev.rowan.store.watch.WatchStream;
import dev.rowan.store.watch.WatchStreams;
import dev.rowan.store.watch.Watcher;
import dev.rowan.store.watch.Watcher.WatchOptions;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.function.Consumer;

/** The Watch service: checks the requests of each stream and passes them to the hub. */
public final class WatchService {
  /** Bytes that may wait in a stream that has room for more. gRPC's default is 32 KiB. */
  private static final int STREAM_BYTES_MAX = 512 << 10;

  private static final ByteString FIRST_KEY = ByteString.copyFrom(new byte[] {0});

  private final Identity identity;
  private final Authenticator authenticator;
  private final ReadGate gate;
  private final WatchHub hub;
  private final int fragmentBytes;

  /**
   * Creates the service.
   *
   * @param fragmentBytes a response of this size or more may be split (W-16)
   */
  public WatchService(
      Identity identity,
      Authenticator authenticator,
      ReadGate gate,
      WatchHub hub,
      int fragmentBytes) {
    this.identity = identity;
    this.authenticator = authenticator;
    this.gate = gate;
    this.hub = hub;
    this.fragmentBytes = fragmentBytes;
  }

  /** The service for gRPC. Its responses are {@link WatchFrame}s, which are encoded already. */
  public ServerServiceDefinition definition() {
    MethodDescriptor<WatchRequest, WatchResponse> generated = WatchGrpc.getWatchMethod();
    MethodDescriptor<WatchRequest, WatchFrame> method =
        generated.toBuilder(generated.getRequestMarshaller(), new WatchFrame.Marshaller()).build();
    return ServerServiceDefinition.builder(WatchGrpc.SERVICE_NAME)
        .addMethod(method, ServerCalls.asyncBidiStreamingCall(this::open))
        .build();
  }

  private StreamObserver<WatchRequest> open(StreamObserver<WatchFrame> responses) {
    ServerCallStreamObserver<WatchFrame> call = (ServerCallStreamObserver<WatchFrame>) responses;
    WatchStream stream = new WatchStream(call, fragmentBytes);
    call.disableAutoRequest();
    call.setOnReadyThreshold(STREAM_BYTES_MAX);
    call.setOnReadyHandler(() -> hub.execute(streams -> streams.ready(stream)));
    call.setOnCancelHandler(() -> hub.execute(streams -> streams.closed(stream)));
    hub.execute(streams -> streams.opened(stream));
    return new Requests(stream, Credentials.current());
  }

  /** The requests of one stream. Each is accepted after the hub has carried out the one before. */
  private final class Requests implements StreamObserver<WatchRequest> {
    private final WatchStream stream;
    private final Credentials credentials;

    Requests(WatchStream stream, Credentials credentials) {
      this.stream = stream;
      this.credentials = credentials;
    }

    /**
     * Permissions are checked once, when a watcher is created. If other instances may have changed
     * them, the check waits until this instance has read those changes.
     */
    @Override
    public void onNext(WatchRequest request) {
      boolean checked = request.hasCreateRequest() && authenticator.state().enabled();
      if (!checked || !authenticator.shared()) {
        execute(streams -> handle(streams, request));
        return;
      }
      gate.whenCurrent(
          new ReadGate.Read() {
            @Override
            public void run() {
              execute(streams -> handle(streams, request));
            }

            @Override
            public void reject(EtcdException rejection) {
              execute(
                  streams -> rejectWatcher(streams.currentRevision(), rejection.error().goText()));
            }
          });
    }

    /** A cancelled call has a handler of its own. */
    @Override
    public void onError(Throwable t) {}

    /** Watchers outlive the client's last request (W-1). */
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
        authenticator.permitRead(credentials, key, request.getRangeEnd()).confirm();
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
          .setHeader(identity.header(currentRevision))
          .setWatchId(watchId)
          .setCreated(true);
    }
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
