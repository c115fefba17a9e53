package dev.rowan.store.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.etcdserverpb.Compare;
import dev.rowan.proto.etcdserverpb.Compare.CompareResult;
import dev.rowan.proto.etcdserverpb.Compare.CompareTarget;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.request.Command;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which branch of a transaction runs (KV-50 to KV-52). */
class ComparesTest {
  @TempDir Path directory;
  private SmallStore store;

  /**
   * Creates key a at revision 2 and updates it at revision 3 (version 2), then creates key b at
   * revision 4.
   */
  @BeforeEach
  void open() throws LogException {
    store = new SmallStore(directory);
    store.put("a", "1");
    store.put("a", "2");
    store.put("b", "9");
  }

  @AfterEach
  void close() {
    store.close();
  }

  private boolean holds(Compare.Builder... compares) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (Compare.Builder compare : compares) {
      txn.addCompare(compare);
    }
    return store.run(new Command.Txn(txn.build())).getSucceeded();
  }

  private static Compare.Builder compare(String key, CompareTarget target, CompareResult result) {
    return Compare.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setTarget(target)
        .setResult(result);
  }

  private static Compare.Builder number(
      String key, CompareTarget target, CompareResult result, long given) {
    Compare.Builder compare = compare(key, target, result);
    return switch (target) {
      case VERSION -> compare.setVersion(given);
      case CREATE -> compare.setCreateRevision(given);
      case MOD -> compare.setModRevision(given);
      case LEASE -> compare.setLease(given);
      case VALUE, UNRECOGNIZED -> throw new IllegalArgumentException(target.name());
    };
  }

  @ParameterizedTest
  @CsvSource({
    "a, VERSION, EQUAL, 2, true",
    "a, VERSION, NOT_EQUAL, 2, false",
    "a, VERSION, GREATER, 1, true",
    "a, VERSION, GREATER, 2, false",
    "a, VERSION, LESS, 3, true",
    "a, CREATE, EQUAL, 2, true",
    "a, CREATE, LESS, 2, false",
    "a, MOD, EQUAL, 3, true",
    "a, MOD, GREATER, 2, true",
    "a, LEASE, EQUAL, 0, true",
    "missing, VERSION, EQUAL, 0, true",
    "missing, CREATE, EQUAL, 0, true",
    "missing, MOD, GREATER, 0, false",
    "missing, LEASE, EQUAL, 0, true"
  })
  void numericComparesUseKeyMetadataAndZeroForAMissingKey(
      String key, CompareTarget target, CompareResult result, long given, boolean expected) {
    assertThat(holds(number(key, target, result, given))).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "a, EQUAL, 2, true",
    "a, NOT_EQUAL, 2, false",
    "a, GREATER, 10, true",
    "a, LESS, 10, false",
    "missing, EQUAL, '', false",
    "missing, NOT_EQUAL, 2, false"
  })
  void valueCompareIsBytewiseAndAlwaysFailsForAMissingKey(
      String key, CompareResult result, String given, boolean expected) {
    Compare.Builder compare =
        compare(key, CompareTarget.VALUE, result).setValue(ByteString.copyFromUtf8(given));

    assertThat(holds(compare)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "a, c, GREATER, 2, true",
    "a, c, GREATER, 3, false",
    "a, b, EQUAL, 3, true",
    "c, d, EQUAL, 0, true"
  })
  void rangeCompareSucceedsOnlyIfEveryKeyMatches(
      String from, String to, CompareResult result, long given, boolean expected) {
    Compare.Builder compare =
        number(from, CompareTarget.MOD, result, given).setRangeEnd(ByteString.copyFromUtf8(to));

    assertThat(holds(compare)).isEqualTo(expected);
  }

  @Test
  void transactionSucceedsOnlyIfNoCompareFails() {
    Compare.Builder holding = number("a", CompareTarget.VERSION, CompareResult.EQUAL, 2);
    Compare.Builder failing = number("b", CompareTarget.VERSION, CompareResult.EQUAL, 2);

    assertThat(holds()).isTrue();
    assertThat(holds(holding)).isTrue();
    assertThat(holds(holding, failing)).isFalse();
  }

  /** The compare in the nested transaction doesn't see the put that precedes it. */
  @Test
  void nestedComparesSeeTheStateBeforeTheTransaction() {
    TxnRequest.Builder nested =
        TxnRequest.newBuilder()
            .addCompare(number("new", CompareTarget.VERSION, CompareResult.EQUAL, 0))
            .addSuccess(SmallStore.op(SmallStore.request("chosen", "yes")));
    TxnRequest.Builder txn =
        TxnRequest.newBuilder().addSuccess(SmallStore.op(SmallStore.request("new", "1")));
    txn.addSuccessBuilder().setRequestTxn(nested);

    var response = store.run(new Command.Txn(txn.build()));

    assertThat(response.getResponses(1).getResponseTxn().getSucceeded()).isTrue();
  }
}
