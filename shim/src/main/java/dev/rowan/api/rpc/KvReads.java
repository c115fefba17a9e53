package dev.rowan.api.rpc;

import dev.rowan.api.access.Authenticator;
import dev.rowan.api.access.Credentials;
import dev.rowan.api.access.ReadPermit;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.Identity;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.etcdserverpb.RangeStreamResponse;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.etcdserverpb.TxnResponse;
import dev.rowan.store.apply.AnswerRows;
import dev.rowan.store.apply.ReadView;
import dev.rowan.store.apply.TxnApplier;
import dev.rowan.store.apply.ValueCache;
import dev.rowan.store.commit.ReadGate;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.index.KeyIndexView;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

/**
 * The reads of the KV service. Each one waits until the index has every acknowledged write, unless
 * it is serializable. Then the caller's permission is checked. Any thread; never waits.
 *
 * @param readers run what may ask the database
 */
public record KvReads(
    Identity identity,
    Authenticator authenticator,
    KeyIndex index,
    ValueCache values,
    ReadGate gate,
    Readers readers) {
  /** Attempts at a read of the newest state whose rows are pruned while it reads them. */
  static final int ATTEMPTS_MAX = 10;

  void range(RangeRequest request, StreamObserver<RangeResponse> reply) {
    Credentials credentials = Credentials.current();
    whenCurrent(
        request.getSerializable(),
        () -> new RangeCall(this, request, permit(credentials, request)).answer(reply),
        reply);
  }

  /**
   * Sends a range in chunks.
   *
   * @param chunkBytes that a chunk should have
   */
  void rangeStream(
      RangeRequest request, int chunkBytes, ServerCallStreamObserver<RangeStreamResponse> call) {
    RangeStream stream = new RangeStream(this, request, chunkBytes, call);
    call.setOnReadyHandler(stream::resume);
    call.setOnCancelHandler(() -> {}); // else a chunk to a client that has left throws
    Credentials credentials = Credentials.current();
    whenCurrent(request.getSerializable(), () -> stream.start(permit(credentials, request)), call);
  }

  /** Answers a transaction that writes nothing. */
  void txn(TxnRequest request, StreamObserver<TxnResponse> reply) {
    Credentials credentials = Credentials.current();
    whenCurrent(
        RequestChecks.serializable(request),
        () -> {
          ReadPermit permit = authenticator.permitRead(credentials, request);
          readers.run(
              timed -> {
                try (AnswerRows rows = new AnswerRows(values, timed::progress)) {
                  TxnResponse response = txn(request, rows);
                  permit.confirm();
                  timed.onNext(response);
                }
              },
              reply);
        },
        reply);
  }

  private TxnResponse txn(TxnRequest request, AnswerRows rows) throws LogException {
    for (int attempt = 1; ; attempt++) {
      KeyIndexView view = index.view();
      try {
        return TxnApplier.read(request, new ReadView.Published(view, rows::read))
            .setHeader(identity.header(view.revision()))
            .build();
      } catch (EtcdException refusal) {
        boolean prunedMeanwhile =
            refusal.error() == EtcdError.COMPACTED
                && view.compactRevision() < index.view().compactRevision();
        if (!prunedMeanwhile || attempt == ATTEMPTS_MAX) {
          throw refusal;
        }
      }
    }
  }

  private ReadPermit permit(Credentials credentials, RangeRequest request) {
    return authenticator.permitRead(credentials, request.getKey(), request.getRangeEnd());
  }

  private void whenCurrent(boolean serializable, Runnable read, StreamObserver<?> reply) {
    Runnable answered =
        () -> {
          try {
            read.run();
          } catch (EtcdException refusal) {
            reply.onError(refusal);
          }
        };
    if (serializable && !authenticator.behind()) {
      answered.run();
    } else {
      gate.whenCurrent(ReadGate.Read.of(answered, reply::onError));
    }
  }
}
