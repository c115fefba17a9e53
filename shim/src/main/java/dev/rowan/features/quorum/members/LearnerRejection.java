package dev.rowan.features.quorum.members;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.proto.etcdserverpb.MaintenanceGrpc;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.rowanpb.DiagnosticsGrpc;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.util.function.BooleanSupplier;

/**
 * Restricts a learner to the calls that an etcd learner serves (C-8): serializable range, status
 * and snapshot requests. It also serves {@code rowan status}. Thread-safe. On a voter, the overhead
 * is one field access per call.
 */
final class LearnerRejection implements ServerInterceptor {
  private static final String STATUS = MaintenanceGrpc.getStatusMethod().getFullMethodName();
  private static final String SNAPSHOT = MaintenanceGrpc.getSnapshotMethod().getFullMethodName();

  private final BooleanSupplier learner;

  LearnerRejection(BooleanSupplier learner) {
    this.learner = learner;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    if (!learner.getAsBoolean() || served(call.getMethodDescriptor())) {
      return next.startCall(call, headers);
    }
    if (call.getMethodDescriptor().getType() == MethodDescriptor.MethodType.UNARY) {
      return new Unary<>(call, next.startCall(call, headers));
    }
    call.close(EtcdError.NOT_FOR_LEARNERS.status(), new Metadata());
    return new ServerCall.Listener<>() {};
  }

  private static boolean served(MethodDescriptor<?, ?> method) {
    String name = method.getFullMethodName();
    return name.equals(STATUS)
        || name.equals(SNAPSHOT)
        || DiagnosticsGrpc.SERVICE_NAME.equals(method.getServiceName());
  }

  /** The listener of a unary call, which is served or rejected depending on its request. */
  private static final class Unary<Q> extends SimpleForwardingServerCallListener<Q> {
    private final ServerCall<Q, ?> call;
    private boolean rejected;

    Unary(ServerCall<Q, ?> call, ServerCall.Listener<Q> listener) {
      super(listener);
      this.call = call;
    }

    @Override
    public void onMessage(Q message) {
      if (message instanceof RangeRequest range && range.getSerializable()) {
        super.onMessage(message);
      } else {
        rejected = true;
        call.close(EtcdError.NOT_FOR_LEARNERS.status(), new Metadata());
      }
    }

    @Override
    public void onHalfClose() {
      if (!rejected) {
        super.onHalfClose();
      }
    }
  }
}
