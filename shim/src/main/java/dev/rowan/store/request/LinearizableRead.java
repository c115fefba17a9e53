package dev.rowan.store.request;

import dev.rowan.base.etcd.EtcdException;
import io.grpc.stub.StreamObserver;
import java.util.function.Consumer;

/** A read that waits until the store has every acknowledged write. Neither method may block. */
public interface LinearizableRead {
  /** Reads: the index is current enough. */
  void run();

  /** Answers that the index could not be made current in time. */
  void reject(EtcdException rejection);

  static LinearizableRead of(Runnable run, Consumer<EtcdException> reject) {
    return new LinearizableRead() {
      @Override
      public void run() {
        run.run();
      }

      @Override
      public void reject(EtcdException rejection) {
        reject.accept(rejection);
      }
    };
  }

  /** A read whose call also receives the rejection that the read throws. */
  static LinearizableRead answering(StreamObserver<?> call, Runnable run) {
    return of(
        () -> {
          try {
            run.run();
          } catch (EtcdException rejection) {
            call.onError(rejection);
          }
        },
        call::onError);
  }
}
