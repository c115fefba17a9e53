package dev.rowan.store.read;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.Replies;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.etcdserverpb.RangeStreamResponse;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.etcdserverpb.TxnResponse;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.store.model.MirrorRows;
import dev.rowan.store.request.Command;
import dev.rowan.store.request.Credentials;
import dev.rowan.store.request.Upstream;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Serves the reads of a store that may mirror another store. Reads are served locally, unless the
 * mirror is bypassed. In that case they are forwarded to the source as transactions. The methods
 * may be called from any thread and never block.
 */
public record UpstreamReads(KvReads local, Upstream upstream, Supplier<Ownership> ownership) {
  public void range(RangeRequest request, Credentials caller, StreamObserver<RangeResponse> reply) {
    read(here -> local.range(request, caller, here), () -> relay(request, caller, reply), reply);
  }

  public void txn(TxnRequest request, Credentials caller, StreamObserver<TxnResponse> reply) {
    read(here -> local.txn(request, caller, here), () -> relay(request, caller, reply), reply);
  }

  public void rangeStream(
      RangeRequest request,
      int chunkBytes,
      Credentials caller,
      ServerCallStreamObserver<RangeStreamResponse> call) {
    read(
        here -> local.rangeStream(request, chunkBytes, caller, call, here),
        () -> relayInOneChunk(request, caller, call),
        call);
  }

  /**
   * Responds with the whole range in a single chunk, because the source may run a version that
   * doesn't support range streams.
   */
  private void relayInOneChunk(
      RangeRequest request, Credentials caller, StreamObserver<RangeStreamResponse> reply) {
    relay(
        request,
        caller,
        Replies.of(
            range ->
                Replies.respond(
                    reply, RangeStreamResponse.newBuilder().setRangeResponse(range).build()),
            reply::onError));
  }

  private <R> void read(
      Consumer<StreamObserver<R>> locally, Runnable remotely, StreamObserver<R> reply) {
    if (MirrorRows.isBypassed(ownership.get())) {
      remotely.run();
      return;
    }
    locally.accept(
        Replies.of(
            response -> Replies.respond(reply, response),
            failure -> {
              if (mustReadFromSource(failure)) {
                remotely.run();
              } else {
                reply.onError(failure);
              }
            }));
  }

  /**
   * Returns whether a waiting read failed because the mirror is bypassed. Such a read must be
   * forwarded to the source.
   */
  public static boolean mustReadFromSource(Throwable failure) {
    return failure instanceof EtcdException e && e.error() == EtcdError.OWNER_CHANGED;
  }

  private void relay(
      RangeRequest request, Credentials caller, StreamObserver<RangeResponse> reply) {
    var txn = TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestRange(request));
    relay(
        txn.build(),
        caller,
        Replies.<TxnResponse>of(
            response -> {
              RangeResponse.Builder range = response.getResponses(0).getResponseRange().toBuilder();
              Replies.respond(reply, range.setHeader(response.getHeader()).build());
            },
            reply::onError));
  }

  private void relay(TxnRequest request, Credentials caller, StreamObserver<TxnResponse> reply) {
    try {
      upstream.submit(new Command.Txn(request), local.authenticator().caller(caller), reply);
    } catch (EtcdException rejection) {
      reply.onError(rejection);
    }
  }
}
