package dev.rowan.store.apply;

import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest.SortOrder;
import dev.rowan.proto.etcdserverpb.RangeRequest.SortTarget;

/**
 * How a range is read, decided once from its options.
 *
 * @param filtered whether revisions are filtered
 * @param keyOrder whether the answer has the order in which the index walks keys
 * @param rowsMax rows after which the walk ends: where the limit cuts before sorting (KV-6, KV-7)
 * @param keysSuffice whether the index knows all that the answer holds: keys only, not sorted by
 *     value (KV-12)
 */
public record RangePlan(boolean filtered, boolean keyOrder, long rowsMax, boolean keysSuffice) {
  public static RangePlan of(RangeRequest request) {
    boolean filtered =
        request.getMinModRevision() != 0
            || request.getMaxModRevision() != 0
            || request.getMinCreateRevision() != 0
            || request.getMaxCreateRevision() != 0;
    boolean byKey = request.getSortTarget() == SortTarget.KEY;
    boolean keyOrder = byKey && request.getSortOrder() != SortOrder.DESCEND;
    boolean sortedBeforeLimit =
        request.getSortOrder() == SortOrder.DESCEND
            || (request.getSortOrder() == SortOrder.ASCEND && !byKey);
    boolean limited = request.getLimit() > 0 && !filtered && !sortedBeforeLimit;
    return new RangePlan(
        filtered,
        keyOrder,
        limited ? rowsMax(request.getLimit(), keyOrder) : Long.MAX_VALUE,
        request.getKeysOnly() && request.getSortTarget() != SortTarget.VALUE);
  }

  /** Without an order but with a target, one row more than the limit takes part in the sort. */
  private static long rowsMax(long limit, boolean keyOrder) {
    return keyOrder || limit == Long.MAX_VALUE ? limit : limit + 1;
  }
}
