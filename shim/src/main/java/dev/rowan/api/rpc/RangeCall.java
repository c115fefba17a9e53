package dev.rowan.api.rpc;

import dev.rowan.api.access.ReadPermit;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.apply.AnswerRows;
import dev.rowan.store.apply.RangePlan;
import dev.rowan.store.apply.Selection;
import dev.rowan.store.index.KeyIndexView;
import io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;

/**
 * One Range call that is permitted. A short range whose values are in memory is answered at once,
 * on the event loop. Any other one is answered on a reader's thread, which may ask the database.
 */
final class RangeCall {
  /** Rows answered on the event loop: more would hold up the loop's other calls. */
  private static final int ROWS_AT_ONCE_MAX = 1_000;

  private final KvReads store;
  private final RangeRequest request;
  private final ReadPermit permit;

  RangeCall(KvReads store, RangeRequest request, ReadPermit permit) {
    this.store = store;
    this.request = request;
    this.permit = permit;
  }

  void answer(StreamObserver<RangeResponse> reply) {
    if (!isShort() || !answerFromMemory(reply)) {
      store.readers().run(this::read, reply);
    }
  }

  /**
   * Whether the index finds the range's rows without walking many keys. At an older revision, many
   * keys may have to be counted one by one.
   */
  private boolean isShort() {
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
        || store.index().view().count(range.from(), range.to()) <= ROWS_AT_ONCE_MAX;
  }

  private boolean answerFromMemory(StreamObserver<RangeResponse> reply) {
    KeyIndexView view = store.index().view();
    Selection selection = Selection.of(request, view, view.revision(), view.compactRevision());
    if (selection.ids().length > ROWS_AT_ONCE_MAX) {
      return false;
    }
    @Nullable KeyValue[] rows = store.values().cached(selection.ids());
    if (hasGap(rows)) {
      return false;
    }
    reply.onNext(response(selection, rows, view));
    reply.onCompleted();
    return true;
  }

  private void read(Readers.Reply<RangeResponse> reply) throws LogException {
    for (int attempt = 1; ; attempt++) {
      KeyIndexView view = store.index().view();
      Selection selection = Selection.of(request, view, view.revision(), view.compactRevision());
      try (AnswerRows read = new AnswerRows(store.values(), reply::progress)) {
        @Nullable KeyValue[] rows = read.read(selection.ids());
        // Rows of the newest state are pruned once they are overwritten and compacted: read again.
        boolean again = request.getRevision() <= 0 && hasGap(rows);
        if (!again || attempt == KvReads.ATTEMPTS_MAX) {
          reply.onNext(response(selection, rows, view));
          reply.onCompleted();
          return;
        }
      }
    }
  }

  private RangeResponse response(
      Selection selection, @Nullable KeyValue[] rows, KeyIndexView view) {
    RangeResponse.Builder response = selection.answer(rows);
    permit.confirm();
    return response.setHeader(store.identity().header(view.revision())).build();
  }

  private static boolean hasGap(@Nullable KeyValue[] rows) {
    for (@Nullable KeyValue row : rows) {
      if (row == null) {
        return true;
      }
    }
    return false;
  }
}
