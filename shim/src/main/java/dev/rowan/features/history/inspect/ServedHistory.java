package dev.rowan.features.history.inspect;

import dev.rowan.base.command.CommandException;
import dev.rowan.net.client.LiveEtcd;
import dev.rowan.net.client.LiveSource;
import dev.rowan.proto.rowanpb.HistoryActivityRequest;
import dev.rowan.proto.rowanpb.HistoryActivityResponse;
import dev.rowan.proto.rowanpb.HistoryChangesRequest;
import dev.rowan.proto.rowanpb.HistoryChangesResponse;
import dev.rowan.proto.rowanpb.HistoryGrpc;
import dev.rowan.proto.rowanpb.HistoryManifestsRequest;
import dev.rowan.proto.rowanpb.HistoryManifestsResponse;
import dev.rowan.proto.rowanpb.HistoryRangeRequest;
import dev.rowan.proto.rowanpb.HistoryRangeResponse;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/** Reads the history from a running server. */
public final class ServedHistory implements HistorySource {
  /** The timeouts for fetching one page of results and for streaming all manifests. */
  private static final int CALL_SECONDS = 60;

  private static final int MANIFESTS_SECONDS = 600;

  private final LiveEtcd server;

  private ServedHistory(LiveEtcd server) {
    this.server = server;
  }

  /** Connects to the first server that responds. */
  public static ServedHistory open(List<LiveSource> servers) throws CommandException {
    return new ServedHistory(LiveEtcd.connectAny(servers));
  }

  @Override
  public HistoryRangeResponse range(HistoryRangeRequest request) throws CommandException {
    return call(channel ->
        HistoryGrpc.newBlockingStub(channel)
            .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
            .range(request));
  }

  @Override
  public HistoryChangesResponse changes(HistoryChangesRequest request) throws CommandException {
    return call(channel ->
        HistoryGrpc.newBlockingStub(channel)
            .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
            .changes(request));
  }

  @Override
  public HistoryActivityResponse activity(HistoryActivityRequest request) throws CommandException {
    return call(channel ->
        HistoryGrpc.newBlockingStub(channel)
            .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
            .activity(request));
  }

  @Override
  public void manifests(HistoryManifestsRequest request, Consumer<HistoryManifestsResponse> parts)
      throws CommandException {
    if (request.getOwnership()) {
      // Check the server's version, because an older server would silently ignore the request's
      // ownership field.
      requireCurrent();
    }
    var _ =
        call(channel -> {
          HistoryGrpc.newBlockingStub(channel)
              .withDeadlineAfter(MANIFESTS_SECONDS, TimeUnit.SECONDS)
              .manifests(request)
              .forEachRemaining(parts);
          return true;
        });
  }

  /** Fails if the server is too old to support the full History service. */
  public void requireCurrent() throws CommandException {
    var _ =
        call(channel ->
            HistoryGrpc.newBlockingStub(channel)
                .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
                .activity(HistoryActivityRequest.newBuilder().setUntilMs(1).build()));
  }

  public LiveEtcd server() {
    return server;
  }

  <R> R call(Function<Channel, R> call) throws CommandException {
    try {
      return server.call(call);
    } catch (StatusRuntimeException e) {
      throw toCommandException(e);
    }
  }

  private CommandException toCommandException(StatusRuntimeException e) {
    if (e.getStatus().getCode() == Status.Code.UNIMPLEMENTED) {
      return new CommandException(
          server + " has no History service: it is an etcd server or an older version of Rowan", e);
    }
    return StoredHistory.isRejection(e)
        ? StoredHistory.toCommandException(e)
        : server.failed("reading", e);
  }

  @Override
  public void close() {
    server.close();
  }
}
