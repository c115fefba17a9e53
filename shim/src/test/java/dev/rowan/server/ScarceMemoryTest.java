package dev.rowan.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.base.memory.Pools;
import dev.rowan.proto.etcdserverpb.AlarmMember;
import dev.rowan.proto.etcdserverpb.AlarmRequest;
import dev.rowan.proto.etcdserverpb.AlarmType;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.LeaseRevokeRequest;
import dev.rowan.proto.etcdserverpb.MaintenanceGrpc;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.host.Host;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a server whose index or responses reach their limit. */
final class ScarceMemoryTest {
  private static final String LARGE = "x".repeat(400_000);
  private static final int LARGE_KEYS = 20;

  @TempDir Path directory;

  /** Responses may use about 5 MiB. */
  private final MemoryPool memory = Pools.withIndexBytes(80 << 10);

  private LocalServer start() throws Exception {
    return LocalServer.single(
        List.of("--data-dir=" + directory, "--unsafe-no-fsync"), Host.of(memory, _ -> {}));
  }

  private static KVGrpc.KVBlockingStub kv(LocalServer server) {
    return KVGrpc.newBlockingStub(server.channel());
  }

  private static long put(LocalServer server, String key, String value) {
    return kv(server).put(SmallStore.request(key, value).build()).getHeader().getRevision();
  }

  private static RangeRequest.Builder list(String prefix) {
    ByteString key = ByteString.copyFromUtf8(prefix);
    return RangeRequest.newBuilder().setKey(key).setRangeEnd(KeyRange.endOf(key));
  }

  private static void putLarge(LocalServer server, String prefix) {
    IntStream.range(0, LARGE_KEYS).forEach(i -> put(server, prefix + (100 + i), LARGE));
  }

  @ParameterizedTest
  @ValueSource(strings = {"keys", "revisions", "leases"})
  void fullIndexRaisesTheAlarmUntilItIsCleanedUp(String flood) throws Exception {
    List<Long> granted = new ArrayList<>();
    try (LocalServer server = start()) {
      var leases = LeaseGrpc.newBlockingStub(server.channel());
      var grant = LeaseGrantRequest.newBuilder().setTTL(3600).build();
      var _ = put(server, "k", "");

      assertThatThrownBy(
              () -> {
                for (int i = 0; i < 5_000; i++) {
                  switch (flood) {
                    case "keys" -> put(server, "k" + i, "");
                    case "revisions" -> put(server, "k", "");
                    default -> granted.add(leases.leaseGrant(grant).getID());
                  }
                }
              })
          .hasMessage("RESOURCE_EXHAUSTED: etcdserver: mvcc: database space exceeded");
      assertThat(server.store().memory(_ -> true).getKeysLeft()).isZero();
    }
    try (LocalServer server = start()) {
      AlarmMember alarm = server.store().alarms().getFirst();
      assertThat(alarm.getAlarm()).isEqualTo(AlarmType.NOSPACE);

      var leases = LeaseGrpc.newBlockingStub(server.channel());
      granted.forEach(id -> leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build()));
      var _ =
          kv(server)
              .deleteRange(
                  DeleteRangeRequest.newBuilder()
                      .setKey(list("k0").getKey())
                      .setRangeEnd(KeyRange.NO_END)
                      .build());
      long revision =
          kv(server)
              .deleteRange(DeleteRangeRequest.newBuilder().setKey(list("k").getKey()).build())
              .getHeader()
              .getRevision();
      var _ =
          kv(server)
              .compact(
                  CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
      var _ =
          MaintenanceGrpc.newBlockingStub(server.channel())
              .alarm(
                  AlarmRequest.newBuilder()
                      .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                      .setMemberID(alarm.getMemberID())
                      .setAlarm(AlarmType.NOSPACE)
                      .build());

      assertThat(put(server, "k", "")).isEqualTo(revision + 1);
      assertThat(server.store().memory(_ -> true).getKeysLeft()).isGreaterThan(400);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"/registry/secrets/", "/registry/example.com/reports/a/", "/tenants/a/pods/"})
  void pageOfKubernetesResourceEndsEarlyAndTheNextOnesHaveTheRest(String prefix) throws Exception {
    try (LocalServer server = start()) {
      var _ = put(server, "/tenants/a/namespaces/kube-system", "");
      putLarge(server, prefix);
      RangeRequest.Builder request = list(prefix).setLimit(10_000);
      RangeResponse first = kv(server).range(request.build());
      assertThat(first.getCount()).isEqualTo(LARGE_KEYS);
      assertThat(first.getMore()).isTrue();
      var _ = put(server, prefix + 119, "changed");

      request.setKey(first.getKvsList().getLast().getKey().concat(KeyRange.NO_END));
      RangeResponse second =
          kv(server).range(request.setRevision(first.getHeader().getRevision()).build());

      assertThat(second.getMore()).isFalse();
      assertThat(second.getKvsList())
          .hasSize(LARGE_KEYS - first.getKvsCount())
          .extracting(KeyValue::getVersion)
          .containsOnly(1L);
      assertThat(server.store().memory(_ -> true).getRefusedReadMs()).isZero();
    }
  }

  @Test
  void otherListsThatCannotFitAreRefusedAndReported() throws Exception {
    try (LocalServer server = start()) {
      putLarge(server, "/apisix/routes/");
      putLarge(server, "/registry/pods/");
      RangeRequest page = list("/registry/pods/").setLimit(100).build();
      TxnRequest txn =
          TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestRange(page)).build();
      assertThatThrownBy(() -> kv(server).txn(txn)).hasMessageContaining("larger than max");

      for (RangeRequest.Builder request :
          List.of(
              list("/apisix/routes/").setLimit(100),
              list("/registry/").setLimit(100),
              page.toBuilder().setRangeEnd(KeyRange.NO_END),
              page.toBuilder().setSortOrder(RangeRequest.SortOrder.DESCEND),
              page.toBuilder().setSortTarget(RangeRequest.SortTarget.MOD),
              page.toBuilder().setMinModRevision(1),
              page.toBuilder().setLimit(0))) {
        assertThatThrownBy(() -> kv(server).range(request.build()))
            .hasMessageContaining("larger than max");
      }

      var status = server.store().memory(_ -> true);
      assertThat(status.getRefusedReadPrefix().toStringUtf8()).isEqualTo("/registry/pods/");
      assertThat(status.getRefusedReadBytes()).isGreaterThan((long) LARGE_KEYS * LARGE.length());
      assertThat(server.store().memory(_ -> false).getRefusedReadPrefix()).isEmpty();
    }
  }

  @Test
  void listWaitsForMemoryWhileSmallReadsAndWritesGoOn() throws Exception {
    try (LocalServer server = start()) {
      putLarge(server, "a");
      long unread = memory.max(Account.NETWORK) * 3 / 4;
      memory.add(Account.NETWORK, unread);

      var waiting = KVGrpc.newFutureStub(server.channel()).range(list("a").setLimit(5).build());
      await().until(() -> memory.responses().unreadBytesMax() < unread);
      var _ = put(server, "b", "");
      assertThat(kv(server).range(list("b").build()).getKvsList()).hasSize(1);
      assertThat(waiting).isNotDone();
      memory.add(Account.NETWORK, -unread);

      assertThat(waiting.get().getKvsList()).hasSize(5);
      await().until(() -> memory.used(Account.RESPONSES) == 0);
    }
  }
}
