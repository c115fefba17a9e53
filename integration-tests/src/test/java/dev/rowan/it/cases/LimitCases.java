package dev.rowan.it.cases;

import static dev.rowan.it.conformance.Requests.all;
import static dev.rowan.it.conformance.Requests.compare;
import static dev.rowan.it.conformance.Requests.get;
import static dev.rowan.it.conformance.Requests.op;
import static dev.rowan.it.conformance.Requests.put;
import static dev.rowan.it.conformance.Requests.then;
import static dev.rowan.it.conformance.Requests.txn;

import com.google.protobuf.ByteString;
import dev.rowan.it.conformance.Case;
import dev.rowan.it.conformance.Side;
import dev.rowan.proto.etcdserverpb.Compare.CompareResult;
import dev.rowan.proto.etcdserverpb.Compare.CompareTarget;
import dev.rowan.proto.etcdserverpb.PutRequest;
import java.util.List;

/** Cases for requests at the size limits (C-9). */
public final class LimitCases {
  /** etcd's default for --max-request-bytes. */
  private static final int REQUEST_BYTES_MAX = 1_572_864;

  /** The transport's message size limit, which is 512 KiB above the request limit. */
  private static final int MESSAGE_BYTES_MAX = REQUEST_BYTES_MAX + 512 * 1024;

  /**
   * The safety margin around the request size limit. etcd counts an internal header of varying
   * length towards a put's size, so even two etcd servers can disagree about a request this close
   * to the limit.
   */
  private static final int HEADER_BYTES_MAX = 40;

  private LimitCases() {}

  public static List<Case> cases() {
    return List.of(
        new Case("C-9 a put over the request size limit is rejected", LimitCases::requests),
        new Case("C-9 a message over the gRPC size limit is rejected", LimitCases::messages),
        new Case("C-9 reads are subject only to the gRPC size limit", LimitCases::reads),
        new Case(
            "C-9 error precedence for a put that is both oversized and invalid",
            LimitCases::order));
  }

  /** Returns a put request with the given serialized size. */
  private static PutRequest.Builder ofSize(int bytes) {
    PutRequest.Builder put = put("k", "");
    int value = bytes - put.build().getSerializedSize() - 1;
    put.setValue(ByteString.copyFrom(new byte[value]));
    int over = put.build().getSerializedSize() - bytes;
    return put.setValue(ByteString.copyFrom(new byte[value - over]));
  }

  private static void requests(Side s) {
    s.put(ofSize(REQUEST_BYTES_MAX - HEADER_BYTES_MAX));
    s.put(ofSize(REQUEST_BYTES_MAX));
    s.put(ofSize(REQUEST_BYTES_MAX + 1));
    s.put(ofSize(REQUEST_BYTES_MAX + 1000));
    s.txn(then(op(ofSize(REQUEST_BYTES_MAX - HEADER_BYTES_MAX))));
    s.txn(then(op(ofSize(REQUEST_BYTES_MAX))));
    s.range(all());
  }

  private static void messages(Side s) {
    s.put(ofSize(MESSAGE_BYTES_MAX - 1));
    s.put(ofSize(MESSAGE_BYTES_MAX));
    s.put(ofSize(MESSAGE_BYTES_MAX + 1));
    s.put(ofSize(MESSAGE_BYTES_MAX + 1_000_000));
    s.put(put("after", "still connected"));
    s.range(all());
  }

  private static void reads(Side s) {
    byte[] large = new byte[REQUEST_BYTES_MAX + 1000];
    s.range(get("k").setRangeEnd(ByteString.copyFrom(large)));
    var compare = compare(CompareResult.EQUAL, CompareTarget.VALUE, "k");
    s.txn(txn().addCompare(compare.setValue(ByteString.copyFrom(large))));
    s.txn(
        txn()
            .addCompare(compare.setValue(ByteString.copyFrom(large)))
            .addFailure(op(put("a", "1"))));
    s.range(get("k").setKey(ByteString.copyFrom(new byte[MESSAGE_BYTES_MAX])));
  }

  private static void order(Side s) {
    s.put(ofSize(REQUEST_BYTES_MAX + 1000).clearKey());
    s.put(ofSize(REQUEST_BYTES_MAX + 1000).setIgnoreValue(true));
    s.put(ofSize(REQUEST_BYTES_MAX + 1000).setLease(404));
    s.put(ofSize(REQUEST_BYTES_MAX + 1000).setIgnoreLease(true));
  }
}
