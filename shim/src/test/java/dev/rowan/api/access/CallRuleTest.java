package dev.rowan.api.access;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.proto.etcdserverpb.AuthGrpc;
import dev.rowan.proto.etcdserverpb.ClusterGrpc;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.MaintenanceGrpc;
import dev.rowan.proto.etcdserverpb.WatchGrpc;
import dev.rowan.proto.rowanpb.DiagnosticsGrpc;
import dev.rowan.proto.rowanpb.HistoryGrpc;
import dev.rowan.proto.rowanpb.TakeoverGrpc;
import dev.rowan.proto.v3electionpb.ElectionGrpc;
import dev.rowan.proto.v3lockpb.LockGrpc;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class CallRuleTest {
  private static final List<ServiceDescriptor> SERVICES =
      List.of(
          KVGrpc.getServiceDescriptor(),
          WatchGrpc.getServiceDescriptor(),
          LeaseGrpc.getServiceDescriptor(),
          ClusterGrpc.getServiceDescriptor(),
          MaintenanceGrpc.getServiceDescriptor(),
          AuthGrpc.getServiceDescriptor(),
          LockGrpc.getServiceDescriptor(),
          ElectionGrpc.getServiceDescriptor(),
          DiagnosticsGrpc.getServiceDescriptor(),
          HistoryGrpc.getServiceDescriptor(),
          TakeoverGrpc.getServiceDescriptor());

  @Test
  void ruleTableContainsExactlyTheServedMethods() {
    Set<String> methods = new TreeSet<>();
    for (ServiceDescriptor service : SERVICES) {
      service.getMethods().stream().map(MethodDescriptor::getFullMethodName).forEach(methods::add);
    }

    assertThat(CallRule.methods()).containsExactlyInAnyOrderElementsOf(methods);
  }

  @Test
  void unlistedMethodRequiresRootRole() {
    assertThat(CallRule.of("etcdserverpb.KV/Nothing")).isEqualTo(CallRule.ROOT);
  }
}
