package dev.rowan.store.request;

import dev.rowan.base.etcd.EtcdException;
import io.grpc.stub.StreamObserver;
import java.util.function.Consumer;

/**
 * A read that must wait until the store has applied every acknowledged write. Neither method may
 * block.
 */
public interface LinearizableRead {
  /** Performs the read. Called once the index has caught up. */
  void run();

  /** Fails the read because the index could not catch up in time. */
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

  /**
   * Returns a read that reports all errors to the given call, including any rejection that {@code
   * run} throws.
   */
  static LinearizableRead reportingErrorsTo(StreamObserver<?> call, Runnable run) {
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
