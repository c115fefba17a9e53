package dev.rowan.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.rowanpb.QuotaState;
import dev.rowan.store.commit.SmallStore;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests per-prefix quota limits, and the updates that are exempt from them. */
final class QuotaLimitsTest {
  private static final String KEY = "/a/reports/default/r";
  private static final String TERMINATING = "\"deletionTimestamp\":\"2030-01-01T00:00:00Z\",";

  private LocalServer server;
  private KVGrpc.KVBlockingStub kv;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    server =
        LocalServer.single(
            List.of(
                "--data-dir=" + directory,
                "--unsafe-no-fsync",
                "--quota-policy=fair",
                "--quota-backend-bytes=-1",
                "--quota-limits=/a/=100KiB,/b/=1MiB"),
            SmallStore.host());
    kv = KVGrpc.newBlockingStub(server.channel());
  }

  @AfterEach
  void stop() {
    server.close();
  }

  private static String object(String metadata) {
    return "{\"apiVersion\":\"v1\",\"kind\":\"Report\",\"metadata\":{%s\"name\":\"r\"},\"spec\":\"%s\"}"
        .formatted(metadata, "x".repeat(1_000));
  }

  private void put(String key, String value) {
    var _ = kv.put(SmallStore.request(key, value).build());
  }

  /** Writes a value repeatedly until it is refused, and returns the number of successful puts. */
  private int putsUntilRefused(String key, String value) {
    for (int puts = 0; puts < 2_000; puts++) {
      try {
        put(key, value);
      } catch (StatusRuntimeException e) {
        assertThat(e).hasMessageContaining("would exceed the limit of 100.0 KiB for /a/");
        return puts;
      }
    }
    throw new AssertionError("no put was refused");
  }

  @Test
  void limitBlocksOnlyItsOwnPrefixUntilCompactionFreesSpace() {
    assertThat(putsUntilRefused(KEY, "x".repeat(10_000))).isEqualTo(10);
    put("/b/report", "x".repeat(200_000));
    QuotaState state = server.store().resources(ByteString.EMPTY, _ -> true).getQuota();
    assertThat(state.getRefusedList())
        .extracting(owner -> owner.getPrefix().toStringUtf8())
        .containsExactly("/a/");

    long revision = server.store().view().revision();
    var _ =
        kv.compact(CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());

    assertThat(putsUntilRefused(KEY, "x".repeat(10_000))).isEqualTo(9);
  }

  @Test
  void quotaReportIncludesOnlyPrefixesThatCallerMayRead() {
    var _ = putsUntilRefused(KEY, "x".repeat(10_000));

    QuotaState state =
        server
            .store()
            .resources(ByteString.EMPTY, prefix -> prefix.toStringUtf8().startsWith("/b/"))
            .getQuota();

    assertThat(state.toString()).contains("/b/").doesNotContain("/a/");
  }

  @Test
  void transactionWhosePutsTogetherExceedLimitIsRefusedEntirely() {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (String key : List.of("/b/x", "/a/x", "/a/y")) {
      txn.addSuccess(SmallStore.op(SmallStore.request(key, "x".repeat(60_000))));
    }

    assertThatThrownBy(() -> kv.txn(txn.build())).hasMessageContaining("for /a/");
    assertThat(server.store().view().revision()).isEqualTo(1);
  }

  @Test
  void terminatingObjectOverLimitCanBeDeletedButNotRewritten() {
    assertThat(putsUntilRefused(KEY, object(""))).isGreaterThan(16);

    assertThat(putsUntilRefused(KEY, object(TERMINATING + "\"finalizers\":[\"a\",\"b\"],")))
        .isEqualTo(1);
    assertThat(putsUntilRefused(KEY, object(TERMINATING + "\"finalizers\":[\"b\"],"))).isEqualTo(1);
    assertThat(kv.deleteRange(SmallStore.deletion(KEY)).getDeleted()).isEqualTo(1);
  }

  @Test
  void exemptUpdatesAreRefusedAfterFixedNumberOfRevisions() {
    String encrypted = "k8s:enc:aescbc:v1:key:" + "x".repeat(1_000);
    String lease = "/a/leases/kube-node-lease/node";
    put("/a/secrets/default/s", encrypted);
    put(lease, "x".repeat(400));
    put(KEY, object(""));
    var _ = putsUntilRefused("/a/filler", "x".repeat(100));

    assertThat(putsUntilRefused("/a/secrets/default/s", encrypted)).isEqualTo(16);
    assertThat(putsUntilRefused(KEY, object(TERMINATING))).isEqualTo(16);
    assertThat(putsUntilRefused(lease, "x".repeat(400))).isEqualTo(1_000);
    assertThat(putsUntilRefused(lease + "-new", "x".repeat(400))).isZero();
  }

  @Test
  void newLeaseIsAcceptedWhileTerminatingObjectsExceedLimit() {
    IntStream.range(0, 85).forEach(i -> put(KEY + i, object("")));
    IntStream.range(0, 85).forEach(i -> put(KEY + i, object(TERMINATING)));

    assertThat(putsUntilRefused(KEY, object(""))).isZero();
    assertThat(putsUntilRefused("/a/masterleases/10.0.0.1", "x")).isPositive();
  }

  @Test
  void encryptedObjectUpdatesAreRefusedAtThreeTimesPrefixLimit() {
    String encrypted = "k8s:enc:aescbc:v1:key:" + "x".repeat(10_000);
    IntStream.range(0, 31).forEach(i -> put(KEY + i % 10, encrypted));

    assertThat(putsUntilRefused(KEY + 1, encrypted)).isZero();
  }

  @Test
  void newLeaseObjectsMayExceedPrefixLimitBy25Percent() {
    var _ = putsUntilRefused("/a/filler", "x".repeat(100));

    IntStream.range(0, 20)
        .forEach(node -> put("/a/leases/kube-node-lease/" + node, "x".repeat(1_000)));

    assertThatThrownBy(() ->
            IntStream.range(20, 30)
                .forEach(node -> put("/a/leases/kube-node-lease/" + node, "x".repeat(1_000))))
        .hasMessageContaining("would exceed the limit");
  }
}
