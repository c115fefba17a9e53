package dev.rowan.api.rpc;

import dev.rowan.proto.etcdserverpb.WatchGrpc;
import dev.rowan.proto.etcdserverpb.WatchRequest;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import dev.rowan.store.request.WatchFrame;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCalls;

/** The Watch service. Its responses are pre-encoded {@link WatchFrame}s. */
public final class WatchService {
  private WatchService() {}

  /** Creates the service definition from the method that opens a watch stream. */
  public static ServerServiceDefinition of(
      ServerCalls.BidiStreamingMethod<WatchRequest, WatchFrame> watch) {
    MethodDescriptor<WatchRequest, WatchResponse> generated = WatchGrpc.getWatchMethod();
    MethodDescriptor<WatchRequest, WatchFrame> method =
        generated.toBuilder(generated.getRequestMarshaller(), new WatchFrame.Marshaller()).build();
    return ServerServiceDefinition.builder(WatchGrpc.SERVICE_NAME)
        .addMethod(method, ServerCalls.asyncBidiStreamingCall(watch))
        .build();
  }
}
