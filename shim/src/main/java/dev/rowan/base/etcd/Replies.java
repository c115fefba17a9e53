package dev.rowan.base.etcd;

import io.grpc.stub.StreamObserver;
import java.util.function.Consumer;

/** Gives and takes the one response of a call. */
public final class Replies {
  private Replies() {}

  /** Responds, and ends the call. */
  public static <R> void answer(StreamObserver<R> call, R response) {
    call.onNext(response);
    call.onCompleted();
  }

  /** A reply that passes on either the response or the error. */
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
