package dev.rowan.store.apply;

import com.google.common.collect.Ordering;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest.SortOrder;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.index.KeyEntry;
import dev.rowan.store.index.KeyIndexView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The rows that match a range request, and the total number of matching keys. Both come from the
 * index, without database access. {@link #buildResponse} builds the response once the rows' values
 * have been read.
 *
 * <p>For example, a page of 500 out of 100,000 keys selects 500 row ids, sets more = true, and
 * takes the count from the subtree counts of the index. Only those 500 values are fetched.
 */
public final class Selection {
  private final RangeRequest request;
  private final RangePlan plan;
  private final RowRefs refs;

  /** The keys that are sent without reading their rows. */
  private final List<KeyEntry> fromIndex;

  private final long count;

  /**
   * The memory for a range's rows.
   *
   * @param shortens whether a page that needs more ends early, instead of being refused. Only a
   *     page with a limit and in key order can, and it keeps at least one row
   */
  public record Room(long bytes, boolean shortens) {}

  private Selection(
      RangeRequest request, RangePlan plan, RowRefs refs, List<KeyEntry> fromIndex, long count) {
    this.request = request;
    this.plan = plan;
    this.refs = refs;
    this.fromIndex = fromIndex;
    this.count = count;
  }

  /**
   * Selects the rows that match a request from a view.
   *
   * @param currentRevision the latest revision that the reader may see
   * @param compactRevision the oldest revision that may be read
   * @throws dev.rowan.base.etcd.EtcdException if the request's revision is compacted or in the
   *     future
   */
  public static Selection of(
      RangeRequest request,
      KeyIndexView view,
      long currentRevision,
      long compactRevision,
      Room room) {
    long revision = request.getRevision() > 0 ? request.getRevision() : currentRevision;
    if (revision > currentRevision) {
      throw EtcdError.FUTURE_REVISION.exception();
    }
    if (revision < compactRevision) {
      throw EtcdError.COMPACTED.exception();
    }
    RangePlan plan = RangePlan.of(request);
    KeyRange range = KeyRange.of(request.getKey(), request.getRangeEnd());
    boolean newest = revision == currentRevision;
    if (range.empty()) {
      return new Selection(request, plan, new RowRefs(), List.of(), 0);
    }
    if (request.getCountOnly()) {
      long count = count(range, view, newest ? -1 : revision);
      return new Selection(request, plan, new RowRefs(), List.of(), count);
    }
    Collector rows = new Collector(request, plan, newest, room);
    if (range.single()) {
      KeyEntry entry = view.get(range.from());
      long id = entry == null ? 0 : entry.idAt(revision);
      if (entry != null && id != 0) {
        rows.visit(entry, id);
      }
    } else if (newest && LeadingKeys.applies(request, plan)) {
      LeadingKeys leading = new LeadingKeys(request);
      view.forEachLive(range.from(), range.to(), (entry, _) -> leading.visit(entry));
      leading.inKeyOrder().forEach(entry -> rows.visit(entry, entry.id()));
      rows.truncated = true;
    } else if (newest) {
      view.forEachLive(range.from(), range.to(), rows::visit);
    } else {
      view.forEachAt(range.from(), range.to(), revision, rows::visit);
    }
    long count = rows.truncated ? count(range, view, newest ? -1 : revision) : rows.n;
    return new Selection(request, plan, rows.refs, rows.fromIndex, count);
  }

  private static long count(KeyRange range, KeyIndexView view, long revision) {
    return revision < 0
        ? view.count(range.from(), range.to())
        : view.count(range.from(), range.to(), revision);
  }

  /**
   * Collects rows in key order until the limit is reached. Beyond its room, it only adds up their
   * sizes, for the error that {@link ResponseRows} then throws.
   */
  private static final class Collector {
    private final RangeRequest request;
    private final long max;
    private final long bytesMax;
    private final boolean shortens;
    private final boolean servedFromIndex;
    private final List<KeyEntry> fromIndex = new ArrayList<>();
    private final RowRefs refs = new RowRefs();
    private int n;
    private boolean truncated;

    Collector(RangeRequest request, RangePlan plan, boolean newest, Room room) {
      this.request = request;
      this.max = plan.rowsMax();
      this.bytesMax = room.bytes;
      this.shortens =
          room.shortens && plan.keyOrder() && request.getLimit() > 0 && !plan.filtered();
      this.servedFromIndex = newest && plan.indexOnly();
    }

    boolean visit(KeyEntry entry, long id) {
      long bytes = servedFromIndex ? RowRefs.bareBytes(entry) : RowRefs.heapBytes(entry, id);
      boolean fits = refs.heapBytes() + bytes <= bytesMax;
      if (n == max || (shortens && !fits && n > 0)) {
        truncated = true;
        return false;
      }
      n++;
      if (id == entry.id() && !passes(request, entry.modRevision(), entry.createRevision())) {
        return true;
      }
      boolean kept = fits || refs.heapBytes() == 0;
      if (kept && !servedFromIndex) {
        refs.add(entry, id);
      } else {
        refs.addBytes(bytes);
        if (kept) {
          fromIndex.add(entry);
        }
      }
      return true;
    }
  }

  private static KeyValue withoutValue(KeyEntry entry) {
    return KeyValue.newBuilder()
        .setKey(UnsafeByteOperations.unsafeWrap(entry.key()))
        .setCreateRevision(entry.createRevision())
        .setModRevision(entry.modRevision())
        .setVersion(entry.version())
        .build();
  }

  /** Returns the rows whose values {@link #buildResponse} needs, in key order. */
  public RowRefs refs() {
    return refs;
  }

  /**
   * Builds the response, without a header.
   *
   * @param values the row for each of the {@link #refs}
   * @throws dev.rowan.base.etcd.EtcdException if a row is missing because it was compacted after
   *     the selection
   */
  public RangeResponse.Builder buildResponse(@Nullable KeyValue[] values) {
    RangeResponse.Builder response = RangeResponse.newBuilder().setCount(count);
    if (request.getCountOnly()) {
      return response;
    }
    List<KeyValue> rows = new ArrayList<>(fromIndex.size() + values.length);
    for (KeyEntry entry : fromIndex) {
      rows.add(withoutValue(entry));
    }
    for (@Nullable KeyValue kv : values) {
      if (kv == null) {
        throw EtcdError.COMPACTED.exception();
      }
      rows.add(kv);
    }
    rows = sorted(kept(rows));
    long limit = request.getLimit();
    boolean truncated = limit > 0 && rows.size() > limit;
    boolean more = truncated || (limit > 0 && !plan.filtered() && rows.size() < count);
    rows = truncated ? rows.subList(0, (int) limit) : rows;
    return response.addAllKvs(request.getKeysOnly() ? keysOf(rows) : rows).setMore(more);
  }

  private List<KeyValue> kept(List<KeyValue> rows) {
    if (!plan.filtered()) {
      return rows;
    }
    List<KeyValue> kept = new ArrayList<>();
    for (KeyValue kv : rows) {
      if (passes(request, kv.getModRevision(), kv.getCreateRevision())) {
        kept.add(kv);
      }
    }
    return kept;
  }

  static boolean passes(RangeRequest request, long modRevision, long createRevision) {
    return within(modRevision, request.getMinModRevision(), request.getMaxModRevision())
        && within(createRevision, request.getMinCreateRevision(), request.getMaxCreateRevision());
  }

  private static boolean within(long revision, long min, long max) {
    return (min == 0 || revision >= min) && (max == 0 || revision <= max);
  }

  private List<KeyValue> sorted(List<KeyValue> rows) {
    if (plan.keyOrder()) {
      return rows;
    }
    Comparator<KeyValue> order =
        switch (request.getSortTarget()) {
          case KEY -> byBytes(KeyValue::getKey);
          case VALUE -> byBytes(KeyValue::getValue);
          case VERSION -> Comparator.comparingLong(KeyValue::getVersion);
          case CREATE -> Comparator.comparingLong(KeyValue::getCreateRevision);
          case MOD -> Comparator.comparingLong(KeyValue::getModRevision);
          case UNRECOGNIZED -> throw EtcdError.INVALID_SORT_OPTION.exception();
        };
    // One row beyond the limit shows that there are more.
    long wanted =
        request.getLimit() > 0 ? Math.min(request.getLimit(), rows.size()) + 1 : rows.size();
    return Ordering.from(request.getSortOrder() == SortOrder.DESCEND ? order.reversed() : order)
        .compound(byBytes(KeyValue::getKey))
        .leastOf(rows, (int) wanted);
  }

  private static Comparator<KeyValue> byBytes(
      java.util.function.Function<KeyValue, ByteString> part) {
    return Comparator.comparing(part, ByteString.unsignedLexicographicalComparator());
  }

  private List<KeyValue> keysOf(List<KeyValue> rows) {
    if (refs.count() == 0) {
      return rows; // These rows came from the index and have no values.
    }
    List<KeyValue> keys = new ArrayList<>(rows.size());
    for (KeyValue kv : rows) {
      KeyValue.Builder key = kv.toBuilder().clearValue();
      keys.add(plan.indexOnly() ? key.clearLease().build() : key.build());
    }
    return keys;
  }
}
