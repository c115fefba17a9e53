package dev.rowan.net.grpc;

import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import java.util.List;
import java.util.stream.Stream;

/** Observes the calls on a port, for metrics and traces. */
@FunctionalInterface
public interface CallTracers {
  List<ServerStreamTracer.Factory> factories();

  /**
   * Tells the tracers which services will be served. Called before the first call to any of them.
   */
  default void expect(List<ServerServiceDefinition> services) {}

  /** Combines these tracers with another set. */
  default CallTracers and(CallTracers other) {
    CallTracers first = this;
    return new CallTracers() {
      @Override
      public List<ServerStreamTracer.Factory> factories() {
        return Stream.concat(first.factories().stream(), other.factories().stream()).toList();
      }

      @Override
      public void expect(List<ServerServiceDefinition> services) {
        first.expect(services);
        other.expect(services);
      }
    };
  }

  /** Returns an empty set of tracers, for internal calls whose parent call is already traced. */
  static CallTracers none() {
    return List::of;
  }
}
