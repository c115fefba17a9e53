package dev.rowan.features.mirror.takeover;

import dev.rowan.base.command.CommandException;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.features.mirror.source.MirrorConfig;
import dev.rowan.features.mirror.source.SourceClient;
import dev.rowan.features.mirror.source.SourceLostException;
import dev.rowan.proto.rowanpb.SwitchRequest;
import dev.rowan.proto.rowanpb.SwitchResponse;
import dev.rowan.proto.rowanpb.TakeoverGrpc;
import dev.rowan.store.host.Host;
import io.grpc.BindableService;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The gRPC service behind {@code rowan switch}. Each call runs on its own thread, named {@code
 * rowan-switch}, and a switch continues even if its client disconnects.
 */
public final class TakeoverService extends TakeoverGrpc.TakeoverImplBase {
  /** The maximum time for which the source is watched for writes that bypass the mirror. */
  public static final Duration OBSERVE_MAX = Duration.ofMinutes(10);

  private static final Logger log = LoggerFactory.getLogger(TakeoverService.class);

  /** The maximum number of concurrent calls. Each call uses a thread and a watch on the source. */
  private static final int CALLS_MAX = 4;

  private final Switch actions;
  private final Host host;
  private final Set<Thread> running = ConcurrentHashMap.newKeySet();

  public TakeoverService(Switch actions, Host host) {
    this.actions = actions;
    this.host = host;
  }

  /**
   * Returns a service that refuses every request, for a server that runs without {@code --follow}.
   */
  public static BindableService absent() {
    return new TakeoverGrpc.TakeoverImplBase() {
      @Override
      public void switch_(SwitchRequest request, StreamObserver<SwitchResponse> reply) {
        reply.onError(refusal("this server runs without --follow, and owns its store"));
      }
    };
  }

  private static StatusRuntimeException refusal(@Nullable String reason) {
    return Status.FAILED_PRECONDITION.withDescription(reason).asRuntimeException();
  }

  @Override
  public void switch_(SwitchRequest request, StreamObserver<SwitchResponse> reply) {
    var call = (ServerCallStreamObserver<SwitchResponse>) reply;
    // Without a cancel handler, gRPC would throw when a progress line is sent to a disconnected
    // client.
    call.setOnCancelHandler(() -> {});
    boolean needsUrls = request.getAction() == SwitchRequest.Action.FOLLOW;
    if (needsUrls == request.getUrlsList().isEmpty()
        || !request.getUrlsList().stream().allMatch(MirrorConfig::isUrl)) {
      call.onError(
          refusal(
              "only FOLLOW accepts URLs, such as https://10.0.0.1:2379, and it needs at least one"));
    } else if (request.getObserveMs() > OBSERVE_MAX.toMillis()) {
      call.onError(refusal("a check can observe the source for at most 10 minutes"));
    } else if (running.size() >= CALLS_MAX) {
      call.onError(EtcdError.TOO_MANY_REQUESTS.exception());
    } else {
      Thread thread = host.named("rowan-switch", () -> run(request, call));
      running.add(thread);
      thread.start();
    }
  }

  private void run(SwitchRequest request, ServerCallStreamObserver<SwitchResponse> call) {
    try {
      actions.run(
          request,
          line -> call.onNext(SwitchResponse.newBuilder().setLine(line).build()),
          call::isCancelled);
      call.onCompleted();
    } catch (CommandException e) {
      call.onError(refusal(e.getMessage()));
    } catch (SourceLostException e) {
      call.onError(refusal(e.reason));
    } catch (StatusRuntimeException e) {
      call.onError(
          refusal(SourceClient.describe(e) + ". Run rowan switch --status to see the state"));
    } catch (InterruptedException e) {
      call.onError(EtcdError.STOPPED.exception());
    } catch (RuntimeException e) {
      log.atError().setCause(e).log("a switch failed");
      call.onError(EtcdError.INTERNAL.exception());
    } finally {
      running.remove(Thread.currentThread());
    }
  }

  /** Interrupts the running calls. An unfinished switch is abandoned at the next startup. */
  public void stop() {
    running.forEach(Thread::interrupt);
  }
}
