package dev.rowan.store;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.Identity;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.etcdserverpb.RangeStreamResponse;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.etcdserverpb.TxnResponse;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.apply.RangePlan;
import dev.rowan.store.apply.ReadView;
import dev.rowan.store.apply.ResponseRows;
import dev.rowan.store.apply.Selection;
import dev.rowan.store.apply.TxnApplier;
import dev.rowan.store.apply.ValueCache;
import dev.rowan.store.host.Readers;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.request.Credentials;
import dev.rowan.store.request.LinearizableRead;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The reads of keys. Each one waits until the index has every acknowledged write, unless it is
 * serializable. Then the caller's permission is checked. Any thread; never waits.
 *
 * <p>A short range whose values are in memory is answered at once, on the event loop. Any other
 * read is answered on a reader's thread, which may ask the database.
 *
 * @param smallReads runs reads of a few keys, which never wait behind lists
 * @param largeReads runs all other reads
 */
record KvReads(
    Identity identity,
    Authenticator authenticator,
    KeyIndex index,
    ValueCache values,
    Consumer<LinearizableRead> gate,
    Readers smallReads,
    Readers largeReads) {

  /** Attempts at a read of the newest state whose rows are pruned while it reads them. */
  private static final int ATTEMPTS_MAX = 10;

  /** Rows answered on the event loop: more would hold up the loop's other calls. */
  private static final int ROWS_AT_ONCE_MAX = 1_000;

  /** Rows of a small read: at most 24 MiB with etcd's default limit, and usually some KiB. */
  private static final int SMALL_ROWS_MAX = 16;

  /** The rows of a range in a view. */
  private record Found(KeyIndexView view, Selection selection) {}

  void range(RangeRequest request, Credentials credentials, StreamObserver<RangeResponse> reply) {

    whenCurrent(
        request.getSerializable(),
        () -> rangeNow(request, permit(credentials, request), reply),
        reply);
  }

  private void rangeNow(
      RangeRequest request, ReadPermit permit, StreamObserver<RangeResponse> reply) {
    Found found = isShort(request) ? find(request) : null;
    if (found != null && found.selection.ids().length <= ROWS_AT_ONCE_MAX) {
      @Nullable KeyValue[] rows = values.cached(found.selection.ids());
      if (!hasGap(rows)) {
        respond(found, rows, permit, reply);
        return;
      }
    }
    boolean small = found != null && found.selection.ids().length <= SMALL_ROWS_MAX;
    readers(small).run(timed -> read(request, found, permit, timed), reply);
  }

  private Readers readers(boolean small) {
    return small ? smallReads : largeReads;
  }

  /** Whether a transaction reads only a few single keys. */
  private static boolean isSmall(TxnRequest txn) {
    return txn.getCompareCount() + txn.getSuccessCount() + txn.getFailureCount() <= SMALL_ROWS_MAX
        && txn.getCompareList().stream().allMatch(compare -> compare.getRangeEnd().isEmpty())
        && Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
            .allMatch(op -> op.hasRequestRange() && op.getRequestRange().getRangeEnd().isEmpty());
  }

  /**
   * Whether the index finds the range's rows without walking many keys. At an older revision, many
   * keys may have to be counted one by one.
   */
  private boolean isShort(RangeRequest request) {
    if (request.getRangeEnd().isEmpty()) {
      return true;
    }
    if (request.getRevision() > 0) {
      return false;
    }
    KeyRange range = KeyRange.of(request.getKey(), request.getRangeEnd());
    return request.getCountOnly()
        || RangePlan.of(request).rowsMax() <= ROWS_AT_ONCE_MAX
        || range.empty()
        || index.view().count(range.from(), range.to()) <= ROWS_AT_ONCE_MAX;
  }

  private Found find(RangeRequest request) {
    KeyIndexView view = index.view();
    return new Found(view, Selection.of(request, view, view.revision(), view.compactRevision()));
  }

  /**
   * Reads a range on a reader's thread.
   *
   * @param first what the event loop has found; null if it didn't look
   */
  private void read(
      RangeRequest request,
      @Nullable Found first,
      ReadPermit permit,
      Readers.Reply<RangeResponse> reply)
      throws LogException {
    for (int attempt = 1; ; attempt++) {
      Found found = attempt == 1 && first != null ? first : find(request);
      try (ResponseRows read = new ResponseRows(values, reply::progress)) {
        @Nullable KeyValue[] rows = read.read(found.selection.ids());
        // Rows of the newest state are pruned once they are overwritten and compacted: read again.
        boolean again = request.getRevision() <= 0 && hasGap(rows);
        if (!again || attempt == ATTEMPTS_MAX) {
          respond(found, rows, permit, reply);
          return;
        }
      }
    }
  }

  private void respond(
      Found found,
      @Nullable KeyValue[] rows,
      ReadPermit permit,
      StreamObserver<RangeResponse> reply) {
    RangeResponse.Builder response = found.selection.answer(rows);
    permit.confirm();
    reply.onNext(response.setHeader(identity.header(found.view.revision())).build());
    reply.onCompleted();
  }

  private static boolean hasGap(@Nullable KeyValue[] rows) {
    for (@Nullable KeyValue row : rows) {
      if (row == null) {
        return true;
      }
    }
    return false;
  }

  /**
   * Sends a range in chunks.
   *
   * @param chunkBytes that a chunk should have
   */
  void rangeStream(
      RangeRequest request,
      int chunkBytes,
      Credentials credentials,
      ServerCallStreamObserver<RangeStreamResponse> call) {
    RangeStream stream = new RangeStream(this, request, chunkBytes, call);
    call.setOnReadyHandler(stream::resume);
    call.setOnCancelHandler(() -> {}); // else a chunk to a client that has left throws

    whenCurrent(request.getSerializable(), () -> stream.start(permit(credentials, request)), call);
  }

  /** Answers a transaction that writes nothing. */
  void txn(TxnRequest request, Credentials credentials, StreamObserver<TxnResponse> reply) {

    whenCurrent(
        RequestChecks.serializable(request),
        () -> {
          ReadPermit permit = authenticator.permitRead(credentials, request);
          readers(isSmall(request))
              .run(
                  timed -> {
                    try (ResponseRows rows = new ResponseRows(values, timed::progress)) {
                      TxnResponse response = txn(request, rows);
                      permit.confirm();
                      timed.onNext(response);
                    }
                  },
                  reply);
        },
        reply);
  }

  private TxnResponse txn(TxnRequest request, ResponseRows rows) throws LogException {
    for (int attempt = 1; ; attempt++) {
      KeyIndexView view = index.view();
      try {
        return TxnApplier.read(request, new ReadView.Published(view, rows::read))
            .setHeader(identity.header(view.revision()))
            .build();
      } catch (EtcdException rejection) {
        boolean prunedMeanwhile =
            rejection.error() == EtcdError.COMPACTED
                && view.compactRevision() < index.view().compactRevision();
        if (!prunedMeanwhile || attempt == ATTEMPTS_MAX) {
          throw rejection;
        }
      }
    }
  }

  private ReadPermit permit(Credentials credentials, RangeRequest request) {
    return authenticator.permitRead(credentials, request.getKey(), request.getRangeEnd());
  }

  private void whenCurrent(boolean serializable, Runnable read, StreamObserver<?> reply) {
    var answered = LinearizableRead.answering(reply, read);
    if (serializable && !authenticator.behind()) {
      answered.run();
    } else {
      gate.accept(answered);
    }
  }
}
