package dev.rowan.store.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest.SortOrder;
import dev.rowan.proto.etcdserverpb.RangeRequest.SortTarget;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the request validation that doesn't depend on the store's state. */
class RequestChecksTest {
  private static final int OPS_MAX = 3;

  private final RequestChecks checks = new RequestChecks(OPS_MAX, 1_000, 2);

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static RequestOp put(String key) {
    return RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(bytes(key))).build();
  }

  private static RequestOp delete(String key, String end) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(
            DeleteRangeRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(end)))
        .build();
  }

  private static RequestOp nested(TxnRequest.Builder txn) {
    return RequestOp.newBuilder().setRequestTxn(txn).build();
  }

  private static TxnRequest.Builder then(RequestOp... ops) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (RequestOp op : ops) {
      txn.addSuccess(op);
    }
    return txn;
  }

  private static void assertRejected(EtcdError error, ThrowingCallable check) {
    assertThatThrownBy(check)
        .isInstanceOfSatisfying(
            EtcdException.class, rejection -> assertThat(rejection.error()).isEqualTo(error));
  }

  private void assertAllowed(TxnRequest.Builder txn) {
    assertThatCode(() -> checks.txn(txn.build())).doesNotThrowAnyException();
  }

  @Test
  void emptyKeysAreRejected() {
    assertRejected(EtcdError.EMPTY_KEY, () -> checks.range(RangeRequest.getDefaultInstance()));
    assertRejected(EtcdError.EMPTY_KEY, () -> checks.put(PutRequest.getDefaultInstance()));
    assertRejected(
        EtcdError.EMPTY_KEY, () -> checks.deleteRange(DeleteRangeRequest.getDefaultInstance()));
    assertRejected(EtcdError.EMPTY_KEY, () -> checks.txn(then(put("")).build()));
  }

  /** Verifies contract rule KV-20. */
  @ParameterizedTest
  @CsvSource({
    "NONE, KEY, true",
    "ASCEND, KEY, true",
    "DESCEND, KEY, false",
    "NONE, MOD, true",
    "ASCEND, MOD, false"
  })
  void rangeStreamRejectsAnyOrderOtherThanAscendingKeys(
      SortOrder order, SortTarget target, boolean allowed) {
    RangeRequest request =
        RangeRequest.newBuilder()
            .setKey(bytes("a"))
            .setSortOrder(order)
            .setSortTarget(target)
            .build();

    if (allowed) {
      checks.rangeStream(request);
    } else {
      assertRejected(EtcdError.STREAM_SORTED, () -> checks.rangeStream(request));
    }
  }

  /** Verifies contract rule KV-30. */
  @Test
  void putThatBothSetsAndIgnoresValueOrLeaseIsRejected() {
    PutRequest.Builder put = PutRequest.newBuilder().setKey(bytes("a"));

    assertRejected(
        EtcdError.VALUE_PROVIDED,
        () -> checks.put(put.clone().setIgnoreValue(true).setValue(bytes("v")).build()));
    assertRejected(
        EtcdError.LEASE_PROVIDED,
        () -> checks.put(put.clone().setIgnoreLease(true).setLease(7).build()));
  }

  /**
   * A nested transaction may use only the part of the operation limit that its parent leaves unused
   * (KV-53).
   */
  @Test
  void nestedTransactionsCountTowardsTheOperationLimit() {
    assertAllowed(then(put("a"), put("b"), put("c")));
    assertRejected(
        EtcdError.TOO_MANY_OPS,
        () -> checks.txn(then(put("a"), put("b"), put("c"), put("d")).build()));
    assertAllowed(then(put("a"), nested(then(put("b")))));
    assertRejected(
        EtcdError.TOO_MANY_OPS,
        () -> checks.txn(then(put("a"), nested(then(put("b"), put("c")))).build()));
  }

  /** Verifies contract rule KV-55. */
  @Test
  void branchWithConflictingWritesToOneKeyIsRejected() {
    assertRejected(EtcdError.DUPLICATE_KEY, () -> checks.txn(then(put("a"), put("a")).build()));
    assertRejected(
        EtcdError.DUPLICATE_KEY, () -> checks.txn(then(put("b"), delete("a", "c")).build()));
    assertAllowed(then(put("c"), delete("a", "c")));
    assertAllowed(then(delete("a", ""), delete("a", "")));
    assertAllowed(then(put("a")).addFailure(put("a")));
  }

  /** The same key is allowed because only one branch of a nested transaction runs (KV-55). */
  @Test
  void branchesOfANestedTransactionMayPutTheSameKey() {
    assertAllowed(then(nested(then(put("a")).addFailure(put("a")))));
    assertRejected(
        EtcdError.DUPLICATE_KEY, () -> checks.txn(then(put("a"), nested(then(put("a")))).build()));
  }

  /**
   * This reproduces a quirk of etcd. A range end of 0x00 selects all later keys, but the duplicate
   * check doesn't take those keys into account (KV-55).
   */
  @Test
  void duplicateKeyCheckIgnoresOpenEndedDeleteRange() {
    assertAllowed(then(put("b"), delete("a", "\0")));
  }

  /** Verifies contract rule KV-57. */
  @Test
  void transactionIsReadOnlyIfItContainsOnlyRanges() {
    RequestOp range =
        RequestOp.newBuilder()
            .setRequestRange(RangeRequest.newBuilder().setKey(bytes("a")).setSerializable(true))
            .build();

    assertThat(RequestChecks.readOnly(then(range).build())).isTrue();
    assertThat(RequestChecks.serializable(then(range).build())).isTrue();
    assertThat(RequestChecks.readOnly(then(range).addFailure(put("a")).build())).isFalse();
    assertThat(RequestChecks.readOnly(then(nested(then(range))).build())).isFalse();
  }
}
