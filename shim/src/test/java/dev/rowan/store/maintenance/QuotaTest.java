package dev.rowan.store.maintenance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.dialects.LogException;
import dev.rowan.net.grpc.TestCall;
import dev.rowan.proto.etcdserverpb.AlarmRequest;
import dev.rowan.proto.etcdserverpb.AlarmRequest.AlarmAction;
import dev.rowan.proto.etcdserverpb.AlarmType;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.store.apply.WriteCost;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.host.Clock;
import dev.rowan.store.request.Command;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the storage quota (M-10). */
class QuotaTest {
  private static final int ROOM = 1_000;

  @TempDir Path directory;
  private SmallStore store;
  private StoreSize size;

  @BeforeEach
  void open() throws LogException {
    store = new SmallStore(directory);
    size = new StoreSize(store.log, null, Clock.SYSTEM);
    store.listen((view, changes) -> size.committed(changes));
  }

  @AfterEach
  void close() {
    store.close();
  }

  /** Returns a quota that leaves the given number of bytes free. */
  private Quota quota(long room) {
    return bytes(size.bytesInUse() + room);
  }

  private Quota bytes(long bytes) {
    return new Quota(
        bytes,
        true,
        () -> true,
        size,
        store.state::indexBytes,
        1L << 30,
        store.state.alarms(),
        store.sequencer,
        SmallStore.MEMBER);
  }

  private static PutRequest.Builder put(int bytes) {
    return SmallStore.request("k", "v".repeat(bytes - 257));
  }

  @Test
  void requestThatWouldReachTheQuotaIsRejected() {
    Quota quota = quota(ROOM);

    assertThat(quota.allows(put(ROOM - 1).build())).isTrue();
    assertThat(quota.allows(put(ROOM).build())).isFalse();
    assertThat(quota.allowsLease()).isTrue();
    assertThat(quota(64).allowsLease()).isFalse();
    assertThat(quota(65).allowsLease()).isTrue();
  }

  @Test
  void transactionIsChargedForItsLargerBranch() {
    RequestOp cheap = SmallStore.op(put(300));
    RequestOp expensive = SmallStore.op(put(600));
    RequestOp deletion =
        RequestOp.newBuilder().setRequestDeleteRange(SmallStore.deletion("k")).build();
    TxnRequest nested = TxnRequest.newBuilder().addSuccess(expensive).addFailure(cheap).build();

    assertThat(WriteCost.of(TxnRequest.newBuilder().addSuccess(deletion).build())).isZero();
    assertThat(WriteCost.of(nested)).isEqualTo(600);
    TxnRequest whole =
        TxnRequest.newBuilder()
            .addSuccess(cheap)
            .addFailure(cheap)
            .addFailure(RequestOp.newBuilder().setRequestTxn(nested))
            .addFailure(deletion)
            .build();
    assertThat(WriteCost.of(whole)).isEqualTo(900);
    assertThat(quota(900).allows(whole)).isFalse();
    assertThat(quota(901).allows(whole)).isTrue();
    assertThat(quota(0).allows(TxnRequest.newBuilder().addSuccess(deletion).build())).isTrue();
  }

  @Test
  void zeroSelectsDefaultQuotaAndNegativeDisablesIt() {
    assertThat(bytes(0).bytes()).isEqualTo(2_147_483_648L);
    assertThat(bytes(0).allows(put(ROOM).build())).isTrue();
    assertThat(bytes(-7).bytes()).isEqualTo(-7);
    assertThat(bytes(-7).allows(put(ROOM).build())).isTrue();
    assertThat(bytes(1).allowsLease()).isFalse();
  }

  @Test
  void alarmIsRaisedBeforeTheRequestIsRejected() {
    Quota quota = quota(0);
    for (int i = 0; i < 2; i++) {
      TestCall<Object> call = new TestCall<>();

      quota.reject(call);

      assertThatThrownBy(() -> SmallStore.await(call.answer))
          .isEqualTo(EtcdError.NO_SPACE.exception());
      assertThat(store.state.alarms().committed().all())
          .singleElement()
          .satisfies(alarm -> {
            assertThat(alarm.getMemberID()).isEqualTo(SmallStore.MEMBER);
            assertThat(alarm.getAlarm()).isEqualTo(AlarmType.NOSPACE);
          });
    }
    AlarmRequest.Builder disarm =
        AlarmRequest.newBuilder().setMemberID(SmallStore.MEMBER).setAlarm(AlarmType.NOSPACE);
    store.run(new Command.Alarm(disarm.setAction(AlarmAction.DEACTIVATE).build()));
    store.put("a", "1");
  }

  @Test
  void sizeIncludesCommitsSinceTheLastMeasurement() {
    long before = size.bytesInUse();
    store.put("a", "v".repeat(100_000));
    assertThat(size.bytesInUse()).isBetween(before + 100_000, before + 101_000);

    size.measure();

    assertThat(size.bytesInUse())
        .isEqualTo(size.measured().bytesInUse())
        .isBetween(before + 98_304, before + 120_000);
  }
}
