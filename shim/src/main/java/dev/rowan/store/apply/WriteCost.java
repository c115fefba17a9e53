package dev.rowan.store.apply;

import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import java.util.List;

/** Computes the number of bytes that etcd charges against its quota for a request (M-10). */
public final class WriteCost {
  /** The overhead that etcd charges for a put, in addition to its key and value. */
  private static final long PUT_BYTES = 256;

  private WriteCost() {}

  public static long of(PutRequest put) {
    return PUT_BYTES + put.getKey().size() + put.getValue().size();
  }

  /** Returns the cost of the more expensive branch, or 0 if the transaction has no put. */
  public static long of(TxnRequest txn) {
    return Math.max(of(txn.getSuccessList()), of(txn.getFailureList()));
  }

  private static long of(List<RequestOp> ops) {
    long cost = 0;
    for (RequestOp op : ops) {
      if (op.hasRequestPut()) {
        cost += of(op.getRequestPut());
      } else if (op.hasRequestTxn()) {
        cost += of(op.getRequestTxn());
      }
    }
    return cost;
  }
}
