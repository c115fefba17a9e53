package dev.rowan.api.rpc;

import com.google.protobuf.MessageLite;
import dev.rowan.api.access.Authenticator;
import dev.rowan.api.access.Credentials;
import dev.rowan.base.etcd.EtcdException;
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
import dev.rowan.store.apply.Command;
import dev.rowan.store.auth.Caller;
import dev.rowan.store.commit.Sequencer;
import dev.rowan.store.compaction.Pruner;
import dev.rowan.store.maintenance.Quota;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

/** The KV service: checks requests, then gives writes to the sequencer and reads to KvReads. */
public final class KvService extends KVGrpc.KVImplBase {
  private final RequestChecks checks;
  private final Authenticator authenticator;
  private final Quota quota;
  private final Sequencer sequencer;
  private final KvReads reads;
  private final Pruner pruner;

  public KvService(
      Store store, Authenticator authenticator, RequestChecks checks, Readers readers) {
    this.checks = checks;
    this.authenticator = authenticator;
    this.quota = store.maintenance().quota();
    this.sequencer = store.sequencer();
    this.pruner = store.pruner();
    this.reads =
        new KvReads(
            store.identity(),
            authenticator,
            store.index(),
            store.state().values(),
            store.gate(),
            readers);
  }

  @Override
  public void range(RangeRequest request, StreamObserver<RangeResponse> reply) {
    try {
      checks.range(request);
      reads.range(request, reply);
    } catch (EtcdException rejection) {
      reply.onError(rejection);
    }
  }

  @Override
  public void rangeStream(RangeRequest request, StreamObserver<RangeStreamResponse> reply) {
    try {
      checks.rangeStream(request);
      reads.rangeStream(
          request,
          checks.requestBytesMax() / 2,
          (ServerCallStreamObserver<RangeStreamResponse>) reply);
    } catch (EtcdException rejection) {
      reply.onError(rejection);
    }
  }

  @Override
  public void put(PutRequest request, StreamObserver<PutResponse> reply) {
    if (!quota.allows(request)) {
      quota.reject(reply);
      return;
    }
    try {
      checks.put(request);
      submit(new Command.Put(request), request, reply);
    } catch (EtcdException rejection) {
      reply.onError(rejection);
    }
  }

  @Override
  public void deleteRange(DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> reply) {
    try {
      checks.deleteRange(request);
      submit(new Command.DeleteRange(request), request, reply);
    } catch (EtcdException rejection) {
      reply.onError(rejection);
    }
  }

  @Override
  public void txn(TxnRequest request, StreamObserver<TxnResponse> reply) {
    if (!quota.allows(request)) {
      quota.reject(reply);
      return;
    }
    try {
      checks.txn(request);
      if (RequestChecks.readOnly(request)) {
        reads.txn(request, reply);
      } else {
        submit(new Command.Txn(request), request, reply);
      }
    } catch (EtcdException rejection) {
      reply.onError(rejection);
    }
  }

  @Override
  public void compact(CompactionRequest request, StreamObserver<CompactionResponse> reply) {
    try {
      submit(
          new Command.Compact(request),
          request,
          request.getPhysical() ? pruner.afterPruning(reply) : reply);
    } catch (EtcdException rejection) {
      reply.onError(rejection);
    }
  }

  /** Submits a write. The token is checked before the size (C-11). */
  private <R> void submit(Command<R> command, MessageLite request, StreamObserver<R> reply) {
    Caller caller = authenticator.caller(Credentials.current());
    checks.size(request);
    sequencer.submit(command, caller, reply);
  }
}
