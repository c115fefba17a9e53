package dev.rowan.api.rpc;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.dialects.LogException;
import dev.rowan.features.backup.continuous.BackupStatus;
import dev.rowan.features.history.HistoryExpiry;
import dev.rowan.features.history.HistoryStore;
import dev.rowan.features.history.RunningHistory;
import dev.rowan.proto.etcdserverpb.ResponseHeader;
import dev.rowan.proto.rowanpb.FollowState;
import dev.rowan.proto.rowanpb.HistoryActivityRequest;
import dev.rowan.proto.rowanpb.HistoryActivityResponse;
import dev.rowan.proto.rowanpb.HistoryChangesRequest;
import dev.rowan.proto.rowanpb.HistoryChangesResponse;
import dev.rowan.proto.rowanpb.HistoryGrpc;
import dev.rowan.proto.rowanpb.HistoryManifestsRequest;
import dev.rowan.proto.rowanpb.HistoryManifestsResponse;
import dev.rowan.proto.rowanpb.HistoryRangeRequest;
import dev.rowan.proto.rowanpb.HistoryRangeResponse;
import dev.rowan.proto.rowanpb.HistoryResourcesRequest;
import dev.rowan.proto.rowanpb.HistoryResourcesResponse;
import dev.rowan.proto.rowanpb.KeyFilter;
import dev.rowan.store.Store;
import dev.rowan.store.access.Authenticator;
import dev.rowan.store.access.ReadPermit;
import dev.rowan.store.host.Readers;
import dev.rowan.store.request.Credentials;
import dev.rowan.store.request.LinearizableRead;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The History service, which etcd doesn't have. Its reads are linearizable and require the same
 * permissions as a Range over the same keys. They run on dedicated threads, so that they don't
 * delay other reads.
 */
public final class HistoryService extends HistoryGrpc.HistoryImplBase {
  private static final Logger log = LoggerFactory.getLogger(HistoryService.class);

  /**
   * The timeout for a history read, as a multiple of the request timeout. It is longer because
   * these reads are interactive, and because the first read loads jOOQ, which takes seconds on a
   * busy host.
   */
  private static final int TIMEOUT_FACTOR = 4;

  private final Store store;
  private final Authenticator authenticator;

  private final Readers readers;
  private final HistoryStore history;
  private final HistoryExpiry expiry;

  private final @Nullable BackupStatus backups;
  private final Supplier<@Nullable FollowState> follow;

  public HistoryService(
      Store store,
      RunningHistory running,
      Duration requestTimeout,
      @Nullable BackupStatus backups,
      Supplier<@Nullable FollowState> follow) {
    this.follow = follow;
    this.backups = backups;
    this.store = store;
    this.authenticator = store.authenticator();
    this.readers = store.scheduler().historyReads(requestTimeout.multipliedBy(TIMEOUT_FACTOR));
    this.history = running.reader();
    this.expiry = running.expiry();
  }

  @Override
  public void range(HistoryRangeRequest request, StreamObserver<HistoryRangeResponse> reply) {
    RequestedKeys scope =
        new RequestedKeys(
            request.getKey(), request.getRangeEnd(), request.getFilter(), request.getShowSecrets());
    read(scope, () -> history.range(request).setHeader(header()).build(), reply);
  }

  @Override
  public void changes(HistoryChangesRequest request, StreamObserver<HistoryChangesResponse> reply) {
    RequestedKeys scope =
        new RequestedKeys(
            request.getKey(), request.getRangeEnd(), request.getFilter(), request.getShowSecrets());
    Credentials credentials = Credentials.current();
    read(
        scope,
        () ->
            history
                .changes(request, authenticator.readablePrefixes(credentials))
                .setHeader(header())
                .build(),
        reply);
  }

  /** Requires no key permissions, because every response header already reveals the revision. */
  @Override
  public void activity(
      HistoryActivityRequest request, StreamObserver<HistoryActivityResponse> reply) {
    whenCurrent(
        () ->
            readers.run(
                timed -> timed.onNext(history.activity(request).setHeader(header()).build()),
                reply),
        reply);
  }

  @Override
  public void manifests(
      HistoryManifestsRequest request, StreamObserver<HistoryManifestsResponse> reply) {
    var call = (ServerCallStreamObserver<HistoryManifestsResponse>) reply;
    ManifestStream stream = new ManifestStream(readers, call);
    call.setOnReadyHandler(stream::resume);
    call.setOnCancelHandler(stream::cancel);
    RequestedKeys scope =
        new RequestedKeys(
            request.getKey(), request.getRangeEnd(), request.getFilter(), request.getShowSecrets());
    Credentials credentials = Credentials.current();
    whenPermitted(
        scope,
        permit -> {
          Predicate<ByteString> readable = authenticator.readablePrefixes(credentials);
          stream.start(permit, history.manifests(request, readable));
        },
        reply);
  }

  /** Lists the resources that the caller is permitted to read. */
  @Override
  public void resources(
      HistoryResourcesRequest request, StreamObserver<HistoryResourcesResponse> reply) {
    Credentials credentials = Credentials.current();
    whenCurrent(
        () -> {
          Predicate<ByteString> readable = authenticator.readablePrefixes(credentials);
          readers.run(timed -> timed.onNext(overview(request.getPrefix(), readable)), reply);
        },
        reply);
  }

  private HistoryResourcesResponse overview(ByteString prefix, Predicate<ByteString> readable) {
    HistoryResourcesResponse.Builder response =
        store.resources(prefix, readable).setHistoryBytes(expiry.bytes()).setHeader(header());
    if (backups != null) {
      response.setBackup(backups.state());
    }
    FollowState state = follow.get();
    if (state != null) {
      response.setFollow(state);
    }
    return response.build();
  }

  private ResponseHeader header() {
    return store.identity().header(store.view().revision());
  }

  /**
   * The parts of a request that are relevant to authorization. The caller needs permission for the
   * whole key range, before the filter is applied.
   */
  private record RequestedKeys(
      ByteString key, ByteString rangeEnd, KeyFilter filter, boolean secrets) {}

  private interface ResponseSupplier<R> {
    R make() throws LogException;
  }

  private <R> void read(RequestedKeys scope, ResponseSupplier<R> answer, StreamObserver<R> reply) {
    Context call = Context.current();
    whenPermitted(
        scope,
        permit ->
            readers.run(
                timed -> {
                  // Skip the read if the call has been cancelled, because it may take a second and
                  // would delay other reads.
                  if (call.isCancelled()) {
                    throw Status.CANCELLED.asRuntimeException();
                  }
                  R response = answer.make();
                  permit.confirm();
                  timed.onNext(response);
                },
                reply),
        reply);
  }

  /** Runs a read once this instance has caught up and the caller has been authorized. */
  private void whenPermitted(
      RequestedKeys scope, Consumer<ReadPermit> read, StreamObserver<?> reply) {
    if (scope.key.isEmpty()) {
      reply.onError(EtcdError.EMPTY_KEY.exception());
      return;
    }
    Credentials credentials = Credentials.current();
    whenCurrent(() -> read.accept(permit(scope, credentials)), reply);
  }

  /**
   * Runs a read once this instance has caught up. If the read is rejected, the error is returned to
   * the client.
   */
  private void whenCurrent(Runnable read, StreamObserver<?> reply) {
    store.whenCurrent(LinearizableRead.reportingErrorsTo(reply, read));
  }

  private ReadPermit permit(RequestedKeys scope, Credentials credentials) {
    ReadPermit permit = authenticator.permitRead(credentials, scope.key, scope.rangeEnd);
    if (scope.secrets) {
      log.atInfo()
          .addKeyValue("user", authenticator.nameOf(credentials))
          .addKeyValue("key", scope.key.toStringUtf8())
          .addKeyValue("range-end", scope.rangeEnd.toStringUtf8())
          .addKeyValue("namespace", scope.filter.getNamespace())
          .log("the values of secrets were asked for");
    }
    return permit;
  }
}
