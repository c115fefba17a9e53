package dev.rowan.store.apply;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.etcdserverpb.Compare;
import dev.rowan.proto.etcdserverpb.Compare.CompareTarget;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.index.KeyEntry;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides which branch runs in a transaction and in each of its nested transactions. All compares
 * see the state before any of the operations has run (KV-52).
 */
final class Compares {
  /** The number of values to read per query when a compare covers a key range. */
  private static final int VALUES_PER_QUERY = 1_000;

  private final ReadView state;
  private final BitSet branches = new BitSet();
  private int decided;

  private Compares(ReadView state) {
    this.state = state;
  }

  /**
   * Evaluates the compares of a transaction and of its nested transactions.
   *
   * @return one bit for each transaction on the chosen path, in the order in which they are
   *     visited. A bit is set if the success branch was chosen
   */
  static BitSet decide(TxnRequest txn, ReadView state) throws LogException {
    Compares compares = new Compares(state);
    compares.visit(txn);
    return compares.branches;
  }

  private void visit(TxnRequest txn) throws LogException {
    boolean success = holds(txn.getCompareList());
    branches.set(decided++, success);
    for (RequestOp op : success ? txn.getSuccessList() : txn.getFailureList()) {
      if (op.hasRequestTxn()) {
        visit(op.getRequestTxn());
      }
    }
  }

  private boolean holds(List<Compare> compares) throws LogException {
    for (Compare compare : compares) {
      if (!holds(compare)) {
        return false;
      }
    }
    return true;
  }

  private boolean holds(Compare compare) throws LogException {
    KeyRange range = KeyRange.of(compare.getKey(), compare.getRangeEnd());
    if (range.single()) {
      return matchesEntry(compare, state.live(range.from()));
    }
    List<KeyEntry> entries = state.live(range);
    if (entries.isEmpty()) {
      return matchesEntry(compare, null);
    }
    return compare.getTarget() == CompareTarget.VALUE
        ? allValuesMatch(compare, entries)
        : allEntriesMatch(compare, entries);
  }

  private boolean allEntriesMatch(Compare compare, List<KeyEntry> entries) throws LogException {
    for (KeyEntry entry : entries) {
      if (!matchesEntry(compare, entry)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Evaluates a value compare over several keys. The values are read in blocks, because one query
   * per value would delay all other writes.
   */
  private boolean allValuesMatch(Compare compare, List<KeyEntry> entries) throws LogException {
    for (int from = 0; from < entries.size(); from += VALUES_PER_QUERY) {
      List<KeyEntry> block =
          entries.subList(from, Math.min(entries.size(), from + VALUES_PER_QUERY));
      for (ByteString value : values(block)) {
        if (!holds(compare, compareBytes(value, compare.getValue()))) {
          return false;
        }
      }
    }
    return true;
  }

  /**
   * Evaluates a compare for one key (KV-50, KV-51). If the request doesn't set the operand for the
   * compare's target, the operand defaults to 0, as in the generated protobuf getters.
   */
  private boolean matchesEntry(Compare compare, @Nullable KeyEntry entry) throws LogException {
    int order;
    CompareTarget target = compare.getTarget();
    if (target == CompareTarget.VALUE) {
      if (entry == null) {
        return false;
      }
      order = compareBytes(values(List.of(entry)).getFirst(), compare.getValue());
    } else {
      order =
          switch (target) {
            case VERSION -> Long.compare(entry == null ? 0 : entry.version(), compare.getVersion());
            case CREATE ->
                Long.compare(
                    entry == null ? 0 : entry.createRevision(), compare.getCreateRevision());
            case MOD ->
                Long.compare(entry == null ? 0 : entry.modRevision(), compare.getModRevision());
            case LEASE -> Long.compare(entry == null ? 0 : entry.leaseId(), compare.getLease());
            case VALUE, UNRECOGNIZED -> 0;
          };
    }
    return holds(compare, order);
  }

  private static boolean holds(Compare compare, int order) {
    return switch (compare.getResult()) {
      case EQUAL -> order == 0;
      case NOT_EQUAL -> order != 0;
      case GREATER -> order > 0;
      case LESS -> order < 0;
      case UNRECOGNIZED -> true;
    };
  }

  private static int compareBytes(ByteString a, ByteString b) {
    return ByteString.unsignedLexicographicalComparator().compare(a, b);
  }

  private List<ByteString> values(List<KeyEntry> entries) throws LogException {
    List<ByteString> values = new ArrayList<>(entries.size());
    for (@Nullable KeyValue kv : state.values(RowRefs.latest(entries))) {
      if (kv == null) {
        // A row can be missing only in a stale view, because a live key's current row is never
        // pruned.
        throw EtcdError.COMPACTED.exception();
      }
      values.add(kv.getValue());
    }
    return values;
  }
}
