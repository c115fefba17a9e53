package dev.rowan.net.grpc;

import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import java.util.List;
import java.util.stream.Stream;

/** Observes the calls of a port, for metrics and traces. */
@FunctionalInterface
public interface CallTracers {
  List<ServerStreamTracer.Factory> factories();

  /** Announces the services. Called before their first call. */
  default void expect(List<ServerServiceDefinition> services) {}

  /** Combines two observers. */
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

  /** Observes nothing. For calls that are part of an observed call. */
  static CallTracers none() {
    return List::of;
  }
}
