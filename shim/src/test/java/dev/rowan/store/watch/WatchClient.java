package dev.rowan.store.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.proto.etcdserverpb.WatchCancelRequest;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import dev.rowan.proto.etcdserverpb.WatchGrpc;
import dev.rowan.proto.etcdserverpb.WatchProgressRequest;
import dev.rowan.proto.etcdserverpb.WatchRequest;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import dev.rowan.proto.mvccpb.Event;
import dev.rowan.proto.mvccpb.KeyValue;
import io.grpc.Channel;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * A watch client with manual flow control: it accepts only as many responses as the test has
 * requested.
 */
final class WatchClient {
  /** A number of responses that is large enough for any test. */
  static final int ALL = 1_000_000;

  private static final int WAIT_SECONDS = 30;

  /** Completes with the error that closed the stream. */
  final CompletableFuture<Throwable> terminalError = new CompletableFuture<>();

  private final BlockingQueue<WatchResponse> responses = new LinkedBlockingQueue<>();
  private final ClientCallStreamObserver<WatchRequest> call;

  WatchClient(Channel channel) {
    call =
        (ClientCallStreamObserver<WatchRequest>) WatchGrpc.newStub(channel).watch(new Responses());
  }

  private final class Responses implements ClientResponseObserver<WatchRequest, WatchResponse> {
    @Override
    public void beforeStart(ClientCallStreamObserver<WatchRequest> started) {
      started.disableAutoRequestWithInitial(0);
    }

    @Override
    public void onNext(WatchResponse response) {
      responses.add(response);
    }

    @Override
    public void onError(Throwable t) {
      terminalError.complete(t);
    }

    @Override
    public void onCompleted() {
      terminalError.completeExceptionally(
          new AssertionError("the server never ends a watch like this"));
    }
  }

  /** Builds a request to watch a range, or a single key if {@code rangeEnd} is empty. */
  static WatchCreateRequest.Builder range(String key, String rangeEnd) {
    return WatchCreateRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setRangeEnd(ByteString.copyFromUtf8(rangeEnd));
  }

  /** Creates a watcher, and returns the revision in the response header. */
  long create(WatchCreateRequest.Builder request) {
    call.onNext(WatchRequest.newBuilder().setCreateRequest(request).build());
    WatchResponse created = next();
    assertThat(created.getCreated()).isTrue();
    return created.getHeader().getRevision();
  }

  void cancel(long watchId) {
    var cancel = WatchCancelRequest.newBuilder().setWatchId(watchId);
    call.onNext(WatchRequest.newBuilder().setCancelRequest(cancel).build());
  }

  void requestProgress() {
    var progress = WatchProgressRequest.getDefaultInstance();
    call.onNext(WatchRequest.newBuilder().setProgressRequest(progress).build());
  }

  void disconnect() {
    call.cancel("the test is over", null);
  }

  void requestResponses(int more) {
    call.request(more);
  }

  /** Requests one more response and waits for it. */
  WatchResponse next() {
    requestResponses(1);
    return take();
  }

  /** Waits for a response that has already been requested. */
  WatchResponse take() {
    try {
      WatchResponse response = responses.poll(WAIT_SECONDS, TimeUnit.SECONDS);
      if (response == null) {
        throw new AssertionError("no response");
      }
      return response;
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /** Waits for the given number of events, which may arrive in any number of responses. */
  List<String> takeEvents(int count) {
    List<String> events = new ArrayList<>();
    while (events.size() < count) {
      events.addAll(text(take()));
    }
    return events;
  }

  /** Returns whether the test has consumed every response received so far. */
  boolean idle() {
    return responses.isEmpty();
  }

  /** Formats the events in a response with {@link #text(KeyValue, KeyValue)}. */
  static List<String> text(WatchResponse response) {
    return response.getEventsList().stream().map(WatchClient::text).toList();
  }

  private static String text(Event event) {
    return text(event.getKv(), event.getPrevKv());
  }

  /**
   * Formats an event as its revision, key, value and previous value (if any), for example "5 a=2
   * (1)".
   */
  static String text(KeyValue kv, KeyValue previous) {
    String deletedOrValue = kv.getVersion() == 0 ? " deleted" : "=" + kv.getValue().toStringUtf8();
    String before =
        previous.getVersion() == 0 ? "" : " (" + previous.getValue().toStringUtf8() + ")";
    return kv.getModRevision() + " " + kv.getKey().toStringUtf8() + deletedOrValue + before;
  }
}
