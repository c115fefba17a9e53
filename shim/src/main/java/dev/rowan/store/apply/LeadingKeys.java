package dev.rowan.store.apply;

import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.store.index.KeyEntry;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/**
 * Finds the live keys that come first in a sorted or filtered range with a limit, using only the
 * index. etcd's locks and elections send such ranges. Not thread-safe.
 */
final class LeadingKeys {
  private static final Comparator<KeyEntry> BY_KEY =
      Comparator.comparing(KeyEntry::key, Arrays::compareUnsigned);

  private final RangeRequest request;
  private final Comparator<KeyEntry> order;

  /** The leading keys so far, with the last of them at the head. */
  private final PriorityQueue<KeyEntry> leading;

  LeadingKeys(RangeRequest request) {
    this.request = request;
    Comparator<KeyEntry> ascending =
        switch (request.getSortTarget()) {
          case VERSION -> Comparator.comparingLong(KeyEntry::version);
          case CREATE -> Comparator.comparingLong(KeyEntry::createRevision);
          case MOD -> Comparator.comparingLong(KeyEntry::modRevision);
          case KEY, VALUE, UNRECOGNIZED -> BY_KEY;
        };
    boolean descends = request.getSortOrder() == RangeRequest.SortOrder.DESCEND;
    order = (descends ? ascending.reversed() : ascending).thenComparing(BY_KEY);
    leading = new PriorityQueue<>(order.reversed());
  }

  /** Returns whether the index has all that is needed, and the limit can't be applied earlier. */
  static boolean applies(RangeRequest request, RangePlan plan) {
    return request.getLimit() > 0
        && plan.rowsMax() == Long.MAX_VALUE
        && request.getSortTarget() != RangeRequest.SortTarget.VALUE;
  }

  boolean visit(KeyEntry entry) {
    if (!Selection.passes(request, entry.modRevision(), entry.createRevision())) {
      return true;
    }
    // One key beyond the limit shows that there are more.
    if (leading.size() <= request.getLimit()) {
      leading.add(entry);
    } else if (order.compare(entry, leading.element()) < 0) {
      leading.remove();
      leading.add(entry);
    }
    return true;
  }

  List<KeyEntry> inKeyOrder() {
    return leading.stream().sorted(BY_KEY).toList();
  }
}
