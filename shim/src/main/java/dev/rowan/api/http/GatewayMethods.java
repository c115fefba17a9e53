package dev.rowan.api.http;

import com.google.api.AnnotationsProto;
import com.google.api.HttpRule;
import com.google.protobuf.Message;
import dev.rowan.proto.etcdserverpb.AuthGrpc;
import dev.rowan.proto.etcdserverpb.ClusterGrpc;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.MaintenanceGrpc;
import dev.rowan.proto.etcdserverpb.WatchGrpc;
import dev.rowan.proto.rowanpb.DiagnosticsGrpc;
import dev.rowan.proto.rowanpb.HistoryGrpc;
import dev.rowan.proto.v3electionpb.ElectionGrpc;
import dev.rowan.proto.v3lockpb.LockGrpc;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The methods that {@link Gateway} serves, by path. The paths come from the {@code google.api.http}
 * options of the API. Loading these options is slow; see {@link Gateway#prepare}.
 */
final class GatewayMethods {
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
          HistoryGrpc.getServiceDescriptor(),
          DiagnosticsGrpc.getServiceDescriptor());

  static final Map<String, MethodDescriptor<Message, Message>> BY_PATH = read();

  private GatewayMethods() {}

  // The cast is safe because the requests and responses of all etcd methods are protobuf messages.
  @SuppressWarnings("unchecked")
  private static Map<String, MethodDescriptor<Message, Message>> read() {
    Map<String, MethodDescriptor<Message, Message>> methods = new HashMap<>();
    for (ServiceDescriptor service : SERVICES) {
      for (MethodDescriptor<?, ?> method : service.getMethods()) {
        var schema = (ProtoMethodDescriptorSupplier) method.getSchemaDescriptor();
        if (schema != null) {
          HttpRule rule =
              schema.getMethodDescriptor().getOptions().getExtension(AnnotationsProto.http);
          var call = (MethodDescriptor<Message, Message>) method;
          methods.put(rule.getPost(), call);
          rule.getAdditionalBindingsList().forEach(more -> methods.put(more.getPost(), call));
        }
      }
    }
    methods.remove("");
    return Map.copyOf(methods);
  }
}
