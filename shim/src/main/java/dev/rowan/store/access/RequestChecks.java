package dev.rowan.store.access;

import com.google.protobuf.MessageLite;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.proto.etcdserverpb.Compare;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest.SortOrder;
import dev.rowan.proto.etcdserverpb.RangeRequest.SortTarget;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import java.util.List;

/**
 * Validates requests without reading the store. These checks run before all others (C-11). Each
 * check throws an exception if the request is invalid.
 *
 * @param txnOpsMax {@code --max-txn-ops}
 * @param requestBytesMax {@code --max-request-bytes}
 * @param leaseTtlSecondsMin the minimum TTL of a lease; a shorter TTL is raised to this value (L-1)
 */
public record RequestChecks(int txnOpsMax, int requestBytesMax, long leaseTtlSecondsMin) {
  /**
   * The number of bytes that etcd adds to a request before it checks the size: a header with an id,
   * a tag and a length (C-9).
   */
  private static final int ENVELOPE_BYTES = 18;

  public void range(RangeRequest request) {
    if (request.getKey().isEmpty()) {
      throw EtcdError.EMPTY_KEY.exception();
    }
    if (request.getSortOrder() == SortOrder.UNRECOGNIZED
        || request.getSortTarget() == SortTarget.UNRECOGNIZED) {
      throw EtcdError.INVALID_SORT_OPTION.exception();
    }
  }

  /** Rejects a streamed range that isn't in key order or that has filters (KV-20). */
  public void rangeStream(RangeRequest request) {
    range(request);
    boolean keyOrder =
        request.getSortTarget() == SortTarget.KEY && request.getSortOrder() != SortOrder.DESCEND;
    boolean noOrder =
        request.getSortTarget() != SortTarget.KEY && request.getSortOrder() == SortOrder.NONE;
    if (!keyOrder && !noOrder) {
      throw EtcdError.STREAM_SORTED.exception();
    }
    if (request.getMinModRevision() != 0
        || request.getMaxModRevision() != 0
        || request.getMinCreateRevision() != 0
        || request.getMaxCreateRevision() != 0) {
      throw EtcdError.STREAM_FILTERED.exception();
    }
  }

  public void put(PutRequest request) {
    if (request.getKey().isEmpty()) {
      throw EtcdError.EMPTY_KEY.exception();
    }
    if (request.getIgnoreValue() && !request.getValue().isEmpty()) {
      throw EtcdError.VALUE_PROVIDED.exception();
    }
    if (request.getIgnoreLease() && request.getLease() != 0) {
      throw EtcdError.LEASE_PROVIDED.exception();
    }
  }

  public void deleteRange(DeleteRangeRequest request) {
    if (request.getKey().isEmpty()) {
      throw EtcdError.EMPTY_KEY.exception();
    }
  }

  /** Validates a transaction (KV-53 to KV-55). */
  public void txn(TxnRequest request) {
    checkStructure(request, txnOpsMax);
    BranchKeys.check(request.getSuccessList());
    BranchKeys.check(request.getFailureList());
  }

  private void checkStructure(TxnRequest txn, int opsLeft) {
    int ops =
        Math.max(txn.getCompareCount(), Math.max(txn.getSuccessCount(), txn.getFailureCount()));
    if (ops > opsLeft) {
      throw EtcdError.TOO_MANY_OPS.exception();
    }
    for (Compare compare : txn.getCompareList()) {
      if (compare.getKey().isEmpty()) {
        throw EtcdError.EMPTY_KEY.exception();
      }
    }
    ops(txn.getSuccessList(), opsLeft - ops);
    ops(txn.getFailureList(), opsLeft - ops);
  }

  private void ops(List<RequestOp> ops, int opsLeft) {
    for (RequestOp op : ops) {
      switch (op.getRequestCase()) {
        case REQUEST_RANGE -> range(op.getRequestRange());
        case REQUEST_PUT -> put(op.getRequestPut());
        case REQUEST_DELETE_RANGE -> deleteRange(op.getRequestDeleteRange());
        case REQUEST_TXN -> checkStructure(op.getRequestTxn(), opsLeft);
        case REQUEST_NOT_SET -> throw EtcdError.KEY_NOT_FOUND.exception();
      }
    }
  }

  /** Rejects a request that is too large. This check applies to every write (C-9). */
  public void size(MessageLite request) {
    if (request.getSerializedSize() + ENVELOPE_BYTES > requestBytesMax) {
      throw EtcdError.REQUEST_TOO_LARGE.exception();
    }
  }

  /**
   * Returns whether a transaction has no writes and no nested transactions in either branch
   * (KV-57).
   */
  public static boolean readOnly(TxnRequest txn) {
    return onlyRanges(txn.getSuccessList()) && onlyRanges(txn.getFailureList());
  }

  private static boolean onlyRanges(List<RequestOp> ops) {
    return ops.stream().allMatch(RequestOp::hasRequestRange);
  }

  /**
   * Returns whether a read-only transaction may be served from this instance's local state (KV-57).
   */
  public static boolean serializable(TxnRequest txn) {
    return serializable(txn.getSuccessList()) && serializable(txn.getFailureList());
  }

  private static boolean serializable(List<RequestOp> ops) {
    return ops.stream().allMatch(op -> op.getRequestRange().getSerializable());
  }
}
