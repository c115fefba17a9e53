package dev.rowan.store.apply;

import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest.SortOrder;
import dev.rowan.proto.etcdserverpb.RangeRequest.SortTarget;

/**
 * The plan for reading a range, derived once from the request's options.
 *
 * @param filtered whether the request filters by revision
 * @param keyOrder whether the response is in key order, which is the order in which the index is
 *     traversed
 * @param rowsMax the number of rows after which the traversal stops, for requests whose limit
 *     applies before sorting (KV-6, KV-7)
 * @param indexOnly whether the response can be built from the index alone, because it contains only
 *     keys and isn't sorted by value (KV-12)
 */
public record RangePlan(boolean filtered, boolean keyOrder, long rowsMax, boolean indexOnly) {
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

  /**
   * Returns the number of rows to collect. If the request has a sort target but no sort order,
   * limit + 1 rows are collected and then sorted.
   */
  private static long rowsMax(long limit, boolean keyOrder) {
    return keyOrder || limit == Long.MAX_VALUE ? limit : limit + 1;
  }
}
