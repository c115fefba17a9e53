package dev.rowan.base.etcd;

import io.grpc.stub.StreamObserver;
import java.util.function.Consumer;

/** Helpers for sending and receiving the single response of a unary gRPC call. */
public final class Replies {
  private Replies() {}

  /** Sends the response and completes the call. */
  public static <R> void respond(StreamObserver<R> call, R response) {
    call.onNext(response);
    call.onCompleted();
  }

  /** Returns an observer that passes the response or the error to the corresponding callback. */
  public static <R> StreamObserver<R> of(Consumer<R> responded, Consumer<Throwable> failed) {
    return new StreamObserver<>() {
      @Override
      public void onNext(R response) {
        responded.accept(response);
      }

      @Override
      public void onError(Throwable error) {
        failed.accept(error);
      }

      @Override
      public void onCompleted() {}
    };
  }
}
