package dev.rowan.store.read;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.Identity;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.base.memory.NoMemory;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.etcdserverpb.RangeStreamResponse;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.etcdserverpb.TxnResponse;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.access.Authenticator;
import dev.rowan.store.access.ReadPermit;
import dev.rowan.store.access.RequestChecks;
import dev.rowan.store.apply.RangePlan;
import dev.rowan.store.apply.ReadAhead;
import dev.rowan.store.apply.ReadView;
import dev.rowan.store.apply.ResponseRows;
import dev.rowan.store.apply.RowRefs;
import dev.rowan.store.apply.Selection;
import dev.rowan.store.apply.Selection.Room;
import dev.rowan.store.apply.TxnApplier;
import dev.rowan.store.apply.ValueCache;
import dev.rowan.store.host.Readers;
import dev.rowan.store.index.ClusterPrefix;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.request.Credentials;
import dev.rowan.store.request.LinearizableRead;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Serves reads of keys. Unless a read is serializable, it waits until the index contains every
 * acknowledged write. The caller's permission is checked after that. The methods may be called from
 * any thread and never block.
 *
 * <p>A short range whose values are in memory is served immediately on the event loop. All other
 * reads run on a reader thread, which may query the database.
 *
 * @param smallReads runs reads of a few keys, so that they never queue behind large range reads
 * @param largeReads runs all other reads
 */
public record KvReads(
    Identity identity,
    Authenticator authenticator,
    KeyIndex index,
    ValueCache values,
    ReadAhead readAhead,
    Consumer<LinearizableRead> gate,
    Readers smallReads,
    Readers largeReads,
    RefusedReads refused) {

  /**
   * The maximum number of attempts to read the latest state. A read is retried if its rows are
   * pruned while it is running.
   */
  private static final int ATTEMPTS_MAX = 10;

  /**
   * The maximum number of rows served directly on the event loop. More rows would delay the loop's
   * other calls.
   */
  private static final int EVENT_LOOP_ROWS_MAX = 1_000;

  /**
   * The maximum number of rows in a small read. With etcd's default request size limit, such a read
   * uses at most 24 MiB of memory, and usually a few KiB.
   */
  private static final int SMALL_ROWS_MAX = 16;

  /** The rows selected by a range request, and the view in which they were found. */
  private record Found(KeyIndexView view, Selection selection) {}

  public void range(
      RangeRequest request, Credentials credentials, StreamObserver<RangeResponse> reply) {

    Context call = Context.current();
    whenCurrent(
        request.getSerializable(),
        () -> rangeNow(request, permit(credentials, request), call, reply),
        reply);
  }

  private void rangeNow(
      RangeRequest request, ReadPermit permit, Context call, StreamObserver<RangeResponse> reply) {
    Found found =
        isShort(request) ? find(request, index.view(), new Room(Long.MAX_VALUE, false)) : null;
    int rows = found == null ? Integer.MAX_VALUE : found.selection.refs().count();
    if (found == null || rows > EVENT_LOOP_ROWS_MAX || !respondFromCache(found, permit, reply)) {
      boolean small = rows <= SMALL_ROWS_MAX;
      if (found != null && small) {
        readAhead.expect(found.selection.refs());
      }
      run(
          timed -> {
            readAhead.fetch();
            read(request, found, permit, timed);
          },
          small,
          request.getKey(),
          call,
          reply);
    }
  }

  private boolean respondFromCache(
      Found found, ReadPermit permit, StreamObserver<RangeResponse> reply) {
    RowRefs refs = found.selection.refs();
    if (!values.memory().responses().maySend(refs.heapBytes())) {
      return false;
    }
    @Nullable KeyValue[] rows = values.cached(refs.ids());
    if (hasMissingRow(rows)) {
      return false;
    }
    respond(found, rows, permit, reply);
    return true;
  }

  /** Runs a read on a reader thread, unless its client leaves while it waits for memory. */
  private <R> void run(
      Readers.Task<R> task, boolean small, ByteString key, Context call, StreamObserver<R> reply) {
    Readers.Task<R> guarded =
        timed -> {
          if (timed.memory().bytes() > 0 && call.isCancelled()) {
            throw Status.CANCELLED.asRuntimeException();
          }
          try {
            task.run(timed);
          } catch (NoMemory e) {
            refused.note(key, e);
            throw e;
          }
        };
    (small ? smallReads : largeReads).run(guarded, reply);
  }

  private ResponseRows rows(Readers.Reply<?> reply) {
    return ResponseRows.ofRead(values, reply.memory(), reply::progress);
  }

  /** Returns whether a transaction reads only a few individual keys. */
  private static boolean isSmall(TxnRequest txn) {
    return txn.getCompareCount() + txn.getSuccessCount() + txn.getFailureCount() <= SMALL_ROWS_MAX
        && txn.getCompareList().stream().allMatch(compare -> compare.getRangeEnd().isEmpty())
        && Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
            .allMatch(op -> op.hasRequestRange() && op.getRequestRange().getRangeEnd().isEmpty());
  }

  /**
   * Returns whether the index can find the range's rows without visiting many keys. A range at an
   * older revision doesn't qualify, because its keys may have to be counted one by one.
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
        || RangePlan.of(request).rowsMax() <= EVENT_LOOP_ROWS_MAX
        || range.empty()
        || index.view().count(range.from(), range.to()) <= EVENT_LOOP_ROWS_MAX;
  }

  private static Found find(RangeRequest request, KeyIndexView view, Room room) {
    return new Found(
        view, Selection.of(request, view, view.revision(), view.compactRevision(), room));
  }

  /**
   * Reads a range on a reader thread. A page of a Kubernetes resource ends early if it can't fit,
   * because kube-apiserver continues while it has fewer keys than the count. Other clients may take
   * a short page for the last one.
   *
   * @param selected the whole range, if the event loop has already selected it
   */
  private void read(
      RangeRequest request,
      @Nullable Found selected,
      ReadPermit permit,
      Readers.Reply<RangeResponse> reply)
      throws LogException {
    for (int attempt = 1; ; attempt++) {
      ResponseRows read = rows(reply);
      Found found = attempt == 1 ? selected : null;
      if (found == null || found.selection.refs().heapBytes() > read.bytesLeft()) {
        KeyIndexView view = index.view();
        boolean shortens =
            request.getLimit() > 0
                && ClusterPrefix.isInResource(request.getKey(), request.getRangeEnd(), view);
        found = find(request, view, new Room(read.bytesLeft(), shortens));
      }
      @Nullable KeyValue[] rows = read.read(found.selection.refs());
      // Rows can be overwritten, compacted and pruned during a read. If any are missing, a read of
      // the latest state is retried.
      boolean again = request.getRevision() <= 0 && hasMissingRow(rows);
      if (!again || attempt == ATTEMPTS_MAX) {
        respond(found, rows, permit, reply);
        return;
      }
    }
  }

  private void respond(
      Found found,
      @Nullable KeyValue[] rows,
      ReadPermit permit,
      StreamObserver<RangeResponse> reply) {
    RangeResponse.Builder response = found.selection.buildResponse(rows);
    permit.confirm();
    reply.onNext(response.setHeader(identity.header(found.view.revision())).build());
    reply.onCompleted();
  }

  private static boolean hasMissingRow(@Nullable KeyValue[] rows) {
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
   * @param chunkBytes the target size of a chunk
   * @param rejected receives the error if the read is rejected before it has started
   */
  public void rangeStream(
      RangeRequest request,
      int chunkBytes,
      Credentials credentials,
      ServerCallStreamObserver<RangeStreamResponse> call,
      StreamObserver<?> rejected) {
    RangeStream stream = new RangeStream(this, request, chunkBytes, call);
    call.setOnReadyHandler(stream::resume);
    // Without a cancel handler, gRPC throws when a message is sent on a cancelled call.
    call.setOnCancelHandler(() -> {});

    whenCurrent(
        request.getSerializable(), () -> stream.start(permit(credentials, request)), rejected);
  }

  /** Executes a read-only transaction. */
  public void txn(TxnRequest request, Credentials credentials, StreamObserver<TxnResponse> reply) {

    Context call = Context.current();
    whenCurrent(
        RequestChecks.serializable(request),
        () -> {
          ReadPermit permit = authenticator.permitRead(credentials, request);
          Readers.Task<TxnResponse> task =
              timed -> {
                TxnResponse response = txn(request, rows(timed));
                permit.confirm();
                timed.onNext(response);
              };
          run(task, isSmall(request), ByteString.EMPTY, call, reply);
        },
        reply);
  }

  private TxnResponse txn(TxnRequest request, ResponseRows rows) throws LogException {
    for (int attempt = 1; ; attempt++) {
      KeyIndexView view = index.view();
      try {
        return TxnApplier.read(request, new ReadView.Published(view, rows))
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
    var answered = LinearizableRead.reportingErrorsTo(reply, read);
    if (serializable && !authenticator.permissionsMayBeStale()) {
      answered.run();
    } else {
      gate.accept(answered);
    }
  }
}
