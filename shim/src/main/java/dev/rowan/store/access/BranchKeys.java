package dev.rowan.store.access;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The keys that one branch of a transaction puts and deletes, including those of nested
 * transactions. A branch must not put the same key twice, or both put and delete it (KV-55, with
 * etcd's quirks).
 */
final class BranchKeys {
  private static final Comparator<ByteString> BYTES =
      ByteString.unsignedLexicographicalComparator();

  private final Set<ByteString> puts = new HashSet<>();
  private final List<DeleteRangeRequest> deletions = new ArrayList<>();

  private BranchKeys() {}

  /** Throws an exception if the branch puts a key twice, or both puts and deletes it. */
  static void check(List<RequestOp> branch) {
    if (branch.size() > 1 || branch.stream().anyMatch(RequestOp::hasRequestTxn)) {
      collect(branch);
    }
  }

  private static BranchKeys collect(List<RequestOp> branch) {
    BranchKeys keys = new BranchKeys();
    for (RequestOp op : branch) {
      if (op.hasRequestDeleteRange()) {
        keys.deletions.add(op.getRequestDeleteRange());
      }
    }
    for (RequestOp op : branch) {
      if (op.hasRequestTxn()) {
        keys.nest(op.getRequestTxn());
      }
    }
    for (RequestOp op : branch) {
      if (op.hasRequestPut()) {
        keys.put(op.getRequestPut().getKey());
      }
    }
    return keys;
  }

  private void nest(TxnRequest txn) {
    BranchKeys success = collect(txn.getSuccessList());
    BranchKeys failure = collect(txn.getFailureList());
    success.puts.forEach(this::put);
    for (ByteString key : failure.puts) {
      // Only one of the two branches runs, so both may put the same key.
      if (success.puts.contains(key)) {
        rejectDeleted(key);
      } else {
        put(key);
      }
    }
    deletions.addAll(success.deletions);
    deletions.addAll(failure.deletions);
  }

  private void put(ByteString key) {
    if (!puts.add(key)) {
      throw EtcdError.DUPLICATE_KEY.exception();
    }
    rejectDeleted(key);
  }

  private void rejectDeleted(ByteString key) {
    for (DeleteRangeRequest deletion : deletions) {
      if (covers(deletion, key)) {
        throw EtcdError.DUPLICATE_KEY.exception();
      }
    }
  }

  /**
   * Returns whether the deletion includes the key. A range end of 0x00 normally means all later
   * keys, but here it matches no key, which reproduces a quirk of etcd.
   */
  private static boolean covers(DeleteRangeRequest deletion, ByteString key) {
    if (deletion.getRangeEnd().isEmpty()) {
      return deletion.getKey().equals(key);
    }
    return BYTES.compare(deletion.getKey(), key) <= 0
        && BYTES.compare(key, deletion.getRangeEnd()) < 0;
  }
}
