package dev.rowan.it.conformance;

import com.google.protobuf.ByteString;
import dev.rowan.proto.etcdserverpb.Compare;
import dev.rowan.proto.etcdserverpb.Compare.CompareResult;
import dev.rowan.proto.etcdserverpb.Compare.CompareTarget;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import java.nio.charset.StandardCharsets;

/** Shorthand builders for etcd requests. Each char of a string argument stands for one byte. */
public final class Requests {
  /** The range end that selects every key from the start key onwards. */
  public static final String OPEN = "\0";

  private Requests() {}

  /** Converts a string to bytes, one byte per char. */
  public static ByteString bytes(String text) {
    return ByteString.copyFrom(text, StandardCharsets.ISO_8859_1);
  }

  /** Builds a put request. */
  public static PutRequest.Builder put(String key, String value) {
    return PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value));
  }

  /** Builds a range request for a single key. */
  public static RangeRequest.Builder get(String key) {
    return RangeRequest.newBuilder().setKey(bytes(key));
  }

  /** Builds a range request. */
  public static RangeRequest.Builder range(String key, String end) {
    return get(key).setRangeEnd(bytes(end));
  }

  /** Builds a range request for all keys. */
  public static RangeRequest.Builder all() {
    return range("\0", OPEN);
  }

  /** Builds a delete request for a single key. */
  public static DeleteRangeRequest.Builder delete(String key) {
    return DeleteRangeRequest.newBuilder().setKey(bytes(key));
  }

  /** Builds a delete request for a range of keys. */
  public static DeleteRangeRequest.Builder delete(String key, String end) {
    return delete(key).setRangeEnd(bytes(end));
  }

  /** Builds an empty transaction. */
  public static TxnRequest.Builder txn() {
    return TxnRequest.newBuilder();
  }

  /** Builds a transaction with the given operations in its success branch. */
  public static TxnRequest.Builder then(RequestOp... ops) {
    TxnRequest.Builder txn = txn();
    for (RequestOp op : ops) {
      txn.addSuccess(op);
    }
    return txn;
  }

  /** Wraps a put request as a transaction operation. */
  public static RequestOp op(PutRequest.Builder put) {
    return RequestOp.newBuilder().setRequestPut(put).build();
  }

  /** Wraps a range request as a transaction operation. */
  public static RequestOp op(RangeRequest.Builder range) {
    return RequestOp.newBuilder().setRequestRange(range).build();
  }

  /** Wraps a delete request as a transaction operation. */
  public static RequestOp op(DeleteRangeRequest.Builder delete) {
    return RequestOp.newBuilder().setRequestDeleteRange(delete).build();
  }

  /** Wraps a transaction as an operation, so that it can be nested in another transaction. */
  public static RequestOp op(TxnRequest.Builder txn) {
    return RequestOp.newBuilder().setRequestTxn(txn).build();
  }

  /** Builds a comparison. The caller sets the value to compare with. */
  public static Compare.Builder compare(CompareResult result, CompareTarget target, String key) {
    return Compare.newBuilder().setResult(result).setTarget(target).setKey(bytes(key));
  }

  /** Builds a comparison that is true if the key exists. */
  public static Compare exists(String key) {
    return compare(CompareResult.GREATER, CompareTarget.VERSION, key).setVersion(0).build();
  }

  /** Builds a comparison that is true if the key does not exist. */
  public static Compare missing(String key) {
    return compare(CompareResult.EQUAL, CompareTarget.VERSION, key).setVersion(0).build();
  }

  /** Builds a request to watch a single key. */
  public static WatchCreateRequest.Builder watch(String key) {
    return WatchCreateRequest.newBuilder().setKey(bytes(key));
  }

  /** Builds a request to watch a range of keys. */
  public static WatchCreateRequest.Builder watch(String key, String end) {
    return watch(key).setRangeEnd(bytes(end));
  }
}
