package dev.rowan.it.cases;

import static dev.rowan.it.conformance.Requests.all;
import static dev.rowan.it.conformance.Requests.delete;
import static dev.rowan.it.conformance.Requests.put;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Message;
import dev.rowan.it.conformance.Case;
import dev.rowan.it.conformance.Side;
import dev.rowan.proto.etcdserverpb.DefragmentRequest;
import dev.rowan.proto.etcdserverpb.DefragmentResponse;
import dev.rowan.proto.etcdserverpb.DowngradeRequest;
import dev.rowan.proto.etcdserverpb.DowngradeRequest.DowngradeAction;
import dev.rowan.proto.etcdserverpb.DowngradeResponse;
import dev.rowan.proto.etcdserverpb.HashRequest;
import dev.rowan.proto.etcdserverpb.HashResponse;
import dev.rowan.proto.etcdserverpb.MaintenanceGrpc;
import dev.rowan.proto.etcdserverpb.MoveLeaderRequest;
import dev.rowan.proto.etcdserverpb.MoveLeaderResponse;
import dev.rowan.proto.etcdserverpb.StatusRequest;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;

/** Cases for defragmentation, Hash, MoveLeader and downgrades (M-3, M-4, M-7 and M-8). */
public final class MaintenanceCases {
  private static final int UNKNOWN_ACTION = 9;

  private MaintenanceCases() {}

  public static List<Case> cases() {
    return List.of(
        new Case("M-3 Defragment preserves all data", MaintenanceCases::defragment),
        new Case("M-4 Hash is stable until the store changes", MaintenanceCases::hash));
  }

  /**
   * Returns the cases that require a single-member cluster, in which the server is always the
   * leader.
   */
  public static List<Case> casesOfOneMember() {
    return List.of(
        new Case(
            "M-7 MoveLeader on a single member accepts only that member as the target",
            MaintenanceCases::moveLeader));
  }

  /** Returns the cases that need their own servers because they leave state behind. */
  public static List<Case> freshCases() {
    return List.of(
        new Case("M-8 Downgrade validates the target version", MaintenanceCases::downgradeTargets),
        new Case(
            "M-8 a downgrade cannot be enabled twice and can be cancelled",
            MaintenanceCases::downgradeJob));
  }

  private static void defragment(Side s) {
    s.putAll("a", "b", "c", "a");
    s.delete(delete("b"));
    s.compact(s.rev(5));
    for (int i = 0; i < 2; i++) {
      s.call(
          MaintenanceGrpc.getDefragmentMethod(),
          DefragmentRequest.getDefaultInstance(),
          DefragmentResponse.getDefaultInstance());
    }
    s.range(all());
    s.range(all().setRevision(s.rev(4)));
    s.put(put("d", "1"));
    s.range(all());
  }

  private static void hash(Side s) {
    HashResponse first = hashAll(s);
    HashResponse same = hashAll(s);
    s.put(put("a", "1"));
    HashResponse other = hashAll(s);
    s.recordStep("header", s.text(other.getHeader()));
    s.recordStep("same", Boolean.toString(first.getHash() == same.getHash()));
    s.recordStep("other", Boolean.toString(first.getHash() != other.getHash()));
  }

  private static HashResponse hashAll(Side s) {
    return s.unary(MaintenanceGrpc.getHashMethod(), HashRequest.getDefaultInstance());
  }

  private static void moveLeader(Side s) {
    var status = s.unary(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
    for (long target : new long[] {0, 404, -1}) {
      s.call(
          MaintenanceGrpc.getMoveLeaderMethod(),
          MoveLeaderRequest.newBuilder().setTargetID(target).build(),
          MoveLeaderResponse.getDefaultInstance());
    }
    MoveLeaderRequest itself =
        MoveLeaderRequest.newBuilder().setTargetID(status.getLeader()).build();
    recordResponse(s, "to itself", MaintenanceGrpc.getMoveLeaderMethod(), itself);
  }

  /**
   * Makes a call and records only the response, because the request contains an ID that differs
   * between servers.
   */
  static <Q extends Message, R extends Message> void recordResponse(
      Side s, String request, MethodDescriptor<Q, R> method, Q message) {
    try {
      s.recordStep(request, s.text(s.unary(method, message)));
    } catch (StatusRuntimeException e) {
      Status status = e.getStatus();
      s.recordStep(request, s.text(status));
    }
  }

  private static void downgrade(Side s, DowngradeAction action, String version) {
    downgrade(s, DowngradeRequest.newBuilder().setAction(action).setVersion(version).build());
  }

  private static void downgrade(Side s, DowngradeRequest request) {
    s.call(MaintenanceGrpc.getDowngradeMethod(), request, DowngradeResponse.getDefaultInstance());
  }

  /**
   * Waits until the server knows its cluster version, which etcd may not know just after startup.
   */
  private static void awaitVersion(Side s) {
    DowngradeRequest request = DowngradeRequest.newBuilder().setVersion("3.6").build();
    await()
        .atMost(Duration.ofSeconds(30))
        .ignoreException(StatusRuntimeException.class)
        .until(() ->
            s.unary(MaintenanceGrpc.getDowngradeMethod(), request).getVersion().equals("3.7"));
  }

  private static void downgradeTargets(Side s) {
    awaitVersion(s);
    List<String> versions =
        List.of(
            "3.6",
            "3.6.0",
            "3.6.99",
            "3.6.1-rc.0",
            "3.6.1+build",
            "03.06",
            "3.5",
            "3.7",
            "3.8",
            "4.6",
            "2.6",
            "",
            "3",
            "v3.6",
            "3.6.",
            "3.6.x",
            "3.x",
            "3.6.1.1",
            "3.6-rc.0",
            "x",
            ".",
            " 3.6");
    for (String version : versions) {
      downgrade(s, DowngradeAction.VALIDATE, version);
    }
    for (String version : List.of("", "3.5", "3.7")) {
      downgrade(s, DowngradeAction.ENABLE, version);
    }
    downgrade(s, DowngradeAction.CANCEL, "nonsense");
    downgrade(
        s, DowngradeRequest.newBuilder().setActionValue(UNKNOWN_ACTION).setVersion("3.6").build());
  }

  /**
   * etcd reevaluates its cluster version every five seconds, and a version change affects the
   * responses. The requests are repeated if the version changes while they run.
   */
  private static void downgradeJob(Side s) {
    List<String> answers;
    do {
      awaitVersion(s);
      answers =
          List.of(
              info(s),
              ask(s, DowngradeAction.ENABLE, "3.6.4"),
              info(s),
              ask(s, DowngradeAction.ENABLE, "3.6"),
              ask(s, DowngradeAction.ENABLE, "3.5"),
              ask(s, DowngradeAction.VALIDATE, "3.6"),
              ask(s, DowngradeAction.VALIDATE, "nonsense"),
              ask(s, DowngradeAction.CANCEL, ""),
              info(s),
              ask(s, DowngradeAction.CANCEL, ""),
              ask(s, DowngradeAction.VALIDATE, "3.6"));
    } while (!answers.getLast().contains("version:3.7"));
    answers.forEach(answer -> s.recordStep("downgrade", answer));
  }

  private static String ask(Side s, DowngradeAction action, String version) {
    DowngradeRequest request =
        DowngradeRequest.newBuilder().setAction(action).setVersion(version).build();
    try {
      return s.text(s.unary(MaintenanceGrpc.getDowngradeMethod(), request));
    } catch (StatusRuntimeException e) {
      return s.text(e.getStatus());
    }
  }

  private static String info(Side s) {
    var status = s.unary(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
    return s.text(status.getDowngradeInfo());
  }
}
