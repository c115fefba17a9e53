package dev.rowan.net.grpc;

import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The methods of a gRPC server. Calls to any other method are rejected with the same error message
 * as in etcd. The client port opens early, so {@link HeldConnections} delays calls until the
 * services are ready. Thread-safe.
 */
final class ServedMethods extends HandlerRegistry {
  private volatile Set<String> services = Set.of();
  private volatile Map<String, ServerMethodDefinition<?, ?>> methods = Map.of();

  void serve(List<ServerServiceDefinition> served) {
    Set<String> names = new HashSet<>();
    Map<String, ServerMethodDefinition<?, ?>> all = new HashMap<>();
    for (ServerServiceDefinition service : served) {
      names.add(service.getServiceDescriptor().getName());
      for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
        all.put(
            method.getMethodDescriptor().getFullMethodName(), MalformedMessages.rejecting(method));
      }
    }
    services = Set.copyOf(names);
    methods = Map.copyOf(all);
  }

  @Override
  public ServerMethodDefinition<?, ?> lookupMethod(String method, @Nullable String authority) {
    ServerMethodDefinition<?, ?> served = methods.get(method);
    return served == null ? rejection(method) : served;
  }

  private ServerMethodDefinition<?, ?> rejection(String method) {
    String service = String.valueOf(MethodDescriptor.extractFullServiceName(method));
    String name = MethodDescriptor.extractBareMethodName(method);
    String text =
        services.contains(service)
            ? "unknown method " + name + " for service " + service
            : "unknown service " + service;
    return ServerMethodDefinition.create(
        MethodDescriptor.<byte[], byte[]>newBuilder()
            .setFullMethodName(method)
            .setType(MethodType.UNKNOWN)
            .setRequestMarshaller(new Bytes())
            .setResponseMarshaller(new Bytes())
            .build(),
        (call, headers) -> {
          call.close(Status.UNIMPLEMENTED.withDescription(text), new Metadata());
          return new ServerCall.Listener<>() {};
        });
  }

  private static final class Bytes implements MethodDescriptor.Marshaller<byte[]> {
    @Override
    public InputStream stream(byte[] bytes) {
      return new ByteArrayInputStream(bytes);
    }

    @Override
    public byte[] parse(InputStream stream) {
      try {
        return stream.readAllBytes();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
