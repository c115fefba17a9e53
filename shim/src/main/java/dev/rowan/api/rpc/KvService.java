package dev.rowan.api.rpc;

import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.CompactionResponse;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.DeleteRangeResponse;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.PutResponse;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.etcdserverpb.RangeStreamResponse;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.etcdserverpb.TxnResponse;
import dev.rowan.store.Store;
import dev.rowan.store.request.Credentials;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

/** The KV service. */
public final class KvService extends KVGrpc.KVImplBase {
  private final Store store;

  public KvService(Store store) {
    this.store = store;
  }

  @Override
  public void range(RangeRequest request, StreamObserver<RangeResponse> reply) {
    store.range(request, Credentials.current(), reply);
  }

  @Override
  public void rangeStream(RangeRequest request, StreamObserver<RangeStreamResponse> reply) {
    store.rangeStream(
        request, Credentials.current(), (ServerCallStreamObserver<RangeStreamResponse>) reply);
  }

  @Override
  public void put(PutRequest request, StreamObserver<PutResponse> reply) {
    store.put(request, Credentials.current(), reply);
  }

  @Override
  public void deleteRange(DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> reply) {
    store.deleteRange(request, Credentials.current(), reply);
  }

  @Override
  public void txn(TxnRequest request, StreamObserver<TxnResponse> reply) {
    store.txn(request, Credentials.current(), reply);
  }

  @Override
  public void compact(CompactionRequest request, StreamObserver<CompactionResponse> reply) {
    store.compact(request, Credentials.current(), reply);
  }
}
