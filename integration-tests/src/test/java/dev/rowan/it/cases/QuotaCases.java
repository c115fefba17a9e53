package dev.rowan.it.cases;

import static dev.rowan.it.conformance.Requests.delete;
import static dev.rowan.it.conformance.Requests.get;
import static dev.rowan.it.conformance.Requests.op;
import static dev.rowan.it.conformance.Requests.put;
import static dev.rowan.it.conformance.Requests.then;
import static dev.rowan.it.conformance.Requests.txn;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.it.conformance.Case;
import dev.rowan.it.conformance.Side;
import dev.rowan.proto.etcdserverpb.AlarmMember;
import dev.rowan.proto.etcdserverpb.AlarmRequest;
import dev.rowan.proto.etcdserverpb.AlarmRequest.AlarmAction;
import dev.rowan.proto.etcdserverpb.AlarmResponse;
import dev.rowan.proto.etcdserverpb.AlarmType;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.DefragmentRequest;
import dev.rowan.proto.etcdserverpb.DeleteRangeResponse;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.MaintenanceGrpc;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.StatusRequest;
import dev.rowan.proto.etcdserverpb.StatusResponse;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.Random;

/**
 * Cases for servers with a small storage quota (M-10). The number of puts that fit differs between
 * databases, so responses are recorded without their revisions.
 */
public final class QuotaCases {
  /** The quota in bytes. */
  public static final long QUOTA = 16L << 20;

  private static final int PUT_BYTES = 1 << 20;

  /** An upper limit on the number of puts: twenty times as many as fit in the quota. */
  private static final int PUTS_MAX = 320;

  private static final Duration WAIT_MAX = Duration.ofSeconds(60);

  private QuotaCases() {}

  /** Returns the cases, each of which needs its own store. */
  public static List<Case> cases() {
    return List.of(
        new Case(
            "M-10 M-11 a full store rejects puts until space is freed and the alarm disarmed",
            QuotaCases::full),
        new Case(
            "M-10 the size of a put or transaction counts towards the quota", QuotaCases::costs));
  }

  /** Returns random bytes, so that the database cannot compress the value. */
  private static ByteString noise(long seed) {
    byte[] bytes = new byte[PUT_BYTES];
    new Random(seed).nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  private static PutRequest large(String key, long seed) {
    return put(key, "").setValue(noise(seed)).build();
  }

  /** Puts large values until a put is rejected, and records the error. */
  private static void fill(Side s) {
    for (int i = 0; i < PUTS_MAX; i++) {
      try {
        s.unary(KVGrpc.getPutMethod(), large("filled", i));
      } catch (StatusRuntimeException e) {
        s.recordStep("filled", s.text(e.getStatus()));
        return;
      }
    }
    s.recordStep("filled", "never refused");
  }

  /**
   * Fills the rest of the quota with large values, and disarms the alarm. Each put follows a
   * defragmentation, which makes Rowan measure the store's size again. Between measurements, Rowan
   * may count a commit twice and reject a put that would fit.
   */
  private static void topUp(Side s) {
    for (int i = 0; i < PUTS_MAX; i++) {
      disarm(s);
      s.unary(MaintenanceGrpc.getDefragmentMethod(), DefragmentRequest.getDefaultInstance());
      try {
        s.unary(KVGrpc.getPutMethod(), large("filled", PUTS_MAX + i));
      } catch (StatusRuntimeException e) {
        assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        break;
      }
    }
    disarm(s);
  }

  private static void full(Side s) {
    s.recordStep("quota", Long.toString(status(s).getDbSizeQuota()));
    s.unary(LeaseGrpc.getLeaseGrantMethod(), lease(7));
    s.putAll("a", "b");
    fill(s);
    alarms(s);
    s.recordStep("errors", Integer.toString(status(s).getErrorsCount()));
    rejected(s);
    allowed(s);
    makeRoom(s);
    rejected(s);
    disarm(s);
    alarms(s);
    outcome(s, "put", () -> s.unary(KVGrpc.getPutMethod(), put("a", "3").build()));
    outcome(s, "large put", () -> s.unary(KVGrpc.getPutMethod(), large("filled", -1)));
    outcome(s, "lease", () -> s.unary(LeaseGrpc.getLeaseGrantMethod(), lease(9)));
    alarms(s);
  }

  /** Sends the requests that an active alarm blocks even when space is available. */
  private static void rejected(Side s) {
    outcome(s, "put", () -> s.unary(KVGrpc.getPutMethod(), put("a", "2").build()));
    outcome(s, "lease", () -> s.unary(LeaseGrpc.getLeaseGrantMethod(), lease(8)));
    TxnRequest txn = txn().addFailure(op(put("a", "2"))).build();
    outcome(s, "txn", () -> s.unary(KVGrpc.getTxnMethod(), txn));
  }

  private static void allowed(Side s) {
    outcome(s, "txn", () -> s.unary(KVGrpc.getTxnMethod(), then(op(get("a"))).build()));
    outcome(s, "deletion", () -> s.unary(KVGrpc.getTxnMethod(), then(op(delete("a"))).build()));
    DeleteRangeResponse deleted = s.unary(KVGrpc.getDeleteRangeMethod(), delete("b").build());
    s.recordStep("deleted", Long.toString(deleted.getDeleted()));
  }

  private static void makeRoom(Side s) {
    long revision = s.unary(KVGrpc.getRangeMethod(), get("a").build()).getHeader().getRevision();
    s.unary(
        KVGrpc.getCompactMethod(),
        CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
    s.unary(MaintenanceGrpc.getDefragmentMethod(), DefragmentRequest.getDefaultInstance());
    // The reported size may lag, because a server may measure it only periodically.
    await().atMost(WAIT_MAX).until(() -> status(s).getDbSizeInUse() < QUOTA / 4);
  }

  private static void disarm(Side s) {
    for (AlarmMember alarm : list(s).getAlarmsList()) {
      AlarmRequest request =
          AlarmRequest.newBuilder()
              .setAction(AlarmAction.DEACTIVATE)
              .setMemberID(alarm.getMemberID())
              .setAlarm(alarm.getAlarm())
              .build();
      s.unary(MaintenanceGrpc.getAlarmMethod(), request);
    }
  }

  /** A request whose own size would exceed the quota is rejected before any other check. */
  private static void costs(Side s) {
    RequestOp[] twenty = new RequestOp[20];
    for (int i = 0; i < twenty.length; i++) {
      twenty[i] = op(put("k" + i, "").setValue(noise(i).substring(0, 65_536)));
    }
    outcome(s, "fits", () -> s.unary(KVGrpc.getTxnMethod(), then(twenty).build()));
    fill(s);
    topUp(s);
    // Use a larger value than the puts that filled the store, so that this request exceeds the
    // quota even if the measured store size drops slightly.
    ByteString larger = noise(1).concat(noise(2).substring(0, PUT_BYTES * 2 / 5));
    PutRequest withoutKey = put("", "").setValue(larger).build();
    outcome(s, "put without key", () -> s.unary(KVGrpc.getPutMethod(), withoutKey));
    alarms(s);
    disarm(s);
    outcome(s, "dear branch", () -> s.unary(KVGrpc.getTxnMethod(), branches(withoutKey)));
    alarms(s);
    disarm(s);
    TxnRequest nested = then(op(txn().addSuccess(op(withoutKey.toBuilder())))).build();
    outcome(s, "nested", () -> s.unary(KVGrpc.getTxnMethod(), nested));
    alarms(s);
    disarm(s);
    outcome(s, "reads", () -> s.unary(KVGrpc.getTxnMethod(), then(op(get("k1"))).build()));
    alarms(s);
  }

  private static TxnRequest branches(PutRequest expensive) {
    return txn().addSuccess(op(get("k1"))).addFailure(op(expensive.toBuilder())).build();
  }

  /** A request whose outcome is recorded. */
  private interface Call {
    void make();
  }

  private static void outcome(Side s, String name, Call call) {
    try {
      call.make();
      s.recordStep(name, "OK");
    } catch (StatusRuntimeException e) {
      s.recordStep(name, s.text(e.getStatus()));
    }
  }

  private static LeaseGrantRequest lease(long leaseId) {
    return LeaseGrantRequest.newBuilder().setTTL(100).setID(leaseId).build();
  }

  private static StatusResponse status(Side s) {
    return s.unary(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
  }

  private static AlarmResponse list(Side s) {
    return s.unary(MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance());
  }

  private static void alarms(Side s) {
    AlarmResponse answer = list(s);
    for (AlarmMember alarm : answer.getAlarmsList()) {
      boolean own = alarm.getMemberID() == answer.getHeader().getMemberId();
      s.recordStep(
          "alarm", (own ? "its own " : "another's ") + (alarm.getAlarm() == AlarmType.NOSPACE));
    }
    s.recordStep("alarms", Integer.toString(answer.getAlarmsCount()));
  }
}
