package dev.rowan.features.mirror.copy;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.features.mirror.source.BlockingCalls;
import dev.rowan.features.mirror.source.SourceClient;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.store.MirrorStore;
import dev.rowan.store.Store;
import dev.rowan.store.host.Deadlines;
import dev.rowan.store.model.MirrorRows;
import dev.rowan.store.request.Command;
import dev.rowan.store.request.LinearizableRead;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The mirror's interface to its local store: it reads the ownership record, submits commands, and
 * waits for revisions. Thread-safe. Callbacks on the returned futures must not block.
 */
public final class LocalCopy {
  public final Store store;
  public final Divergence divergence = new Divergence(this);
  public final MirrorStore mirrorStore;
  private final MirrorTiming timing;

  @GuardedBy("itself")
  private final PriorityQueue<Waiter> waiters =
      new PriorityQueue<>(Comparator.comparingLong(Waiter::revision));

  private record Waiter(
      long takeovers, long revision, long deadlineNanos, CompletableFuture<Void> reached) {}

  public LocalCopy(Store store, MirrorTiming timing) {
    this.store = store;
    this.mirrorStore = new MirrorStore(store);
    this.timing = timing;
  }

  /**
   * Returns the ownership record as last seen by this instance. Another instance may have changed
   * it since.
   */
  public Ownership ownership() {
    return store.ownership();
  }

  /**
   * Returns the ownership from a linearizable read, which includes every change that any instance
   * committed before this call.
   */
  public CompletableFuture<Ownership> currentOwnership() {
    var ownership = new CompletableFuture<Ownership>();
    store.whenCurrent(
        LinearizableRead.of(
            () -> ownership.complete(ownership()), ownership::completeExceptionally));
    return ownership;
  }

  /** Reads the ownership from the database, which may be ahead of the store. This call blocks. */
  public @Nullable Ownership storedOwnership() {
    try {
      ByteString row = mirrorStore.storedRow(MirrorRows.OWNERSHIP);
      return row == null ? null : MirrorRows.ownership(row);
    } catch (LogException e) {
      throw unavailable(e);
    }
  }

  public long revision() {
    return store.view().revision();
  }

  public long compactRevision() {
    return store.view().compactRevision();
  }

  /**
   * Waits until the store has reached a revision of the source. If a takeover has happened since,
   * it waits at most for the last revision that was copied before the takeover.
   *
   * @param expectedOwnership the ownership that was in effect when the source reported the revision
   * @return a future that fails with OWNER_CHANGED if the mirror is bypassed
   */
  public CompletableFuture<Void> awaitRevision(Ownership expectedOwnership, long revision) {
    var waiter =
        new Waiter(
            expectedOwnership.getTakeovers(),
            revision,
            timing.requestDeadline().nanos(),
            new CompletableFuture<>());
    synchronized (waiters) {
      if (!isReached(waiter)) {
        if (MirrorRows.isBypassed(ownership())) {
          return CompletableFuture.failedFuture(EtcdError.OWNER_CHANGED.exception());
        }
        waiters.add(waiter);
        return waiter.reached;
      }
    }
    return CompletableFuture.completedFuture(null);
  }

  /**
   * Waits until the store has reached the source's revision, and then compacts the store up to the
   * source's compact revision.
   */
  public CompletableFuture<Void> awaitRevision(
      Ownership expectedOwnership, SourceClient.Position position) {
    return awaitRevision(expectedOwnership, position.revision())
        .thenCompose(_ ->
            position.compactRevision() <= compactRevision()
                ? CompletableFuture.completedFuture(null)
                : copy(expectedOwnership, Map.of(), Set.of(), position.compactRevision()));
  }

  private boolean isReached(Waiter waiter) {
    Ownership now = ownership();
    long awaited =
        now.getTakeovers() == waiter.takeovers
            ? waiter.revision
            : Math.min(waiter.revision, now.getTakenRevision());
    return revision() >= awaited;
  }

  /** Completes the waiters whose revision the store has now reached. */
  public void published() {
    List<Waiter> reached = new ArrayList<>();
    List<Waiter> bypassing = new ArrayList<>();
    synchronized (waiters) {
      while (!waiters.isEmpty() && isReached(waiters.element())) {
        reached.add(waiters.remove());
      }
      if (MirrorRows.isBypassed(ownership())) {
        bypassing.addAll(waiters);
        waiters.clear();
      }
    }
    reached.forEach(waiter -> waiter.reached.complete(null));
    bypassing.forEach(
        waiter -> waiter.reached.completeExceptionally(EtcdError.OWNER_CHANGED.exception()));
  }

  /** Fails the waiters whose deadline has passed. Implements {@link Deadlines.WaitingCalls}. */
  public long rejectLate(long nowNanos) {
    List<Waiter> late;
    synchronized (waiters) {
      late = waiters.stream().filter(waiter -> waiter.deadlineNanos - nowNanos <= 0).toList();
      waiters.removeIf(waiter -> waiter.deadlineNanos - nowNanos <= 0);
    }
    late.forEach(waiter -> waiter.reached.completeExceptionally(EtcdError.TIMED_OUT.exception()));
    return Deadlines.NONE;
  }

  /**
   * Copies lease changes or a compaction from the source. Does nothing after a takeover, because
   * the switch has already copied them.
   */
  public CompletableFuture<Void> copy(
      Ownership expectedOwnership, Map<Long, Long> granted, Set<Long> ended, long compactRevision) {
    return store
        .submit(
            new Command.Copy(
                expectedOwnership.getTakeovers(), granted, List.of(), ended, compactRevision))
        .handle((_, failure) -> {
          if (failure != null && !SourceClient.is(failure, EtcdError.OWNER_CHANGED)) {
            throw new CompletionException(failure);
          }
          return null;
        });
  }

  /**
   * Executes an internal command and blocks until it completes. Throws if the command is rejected.
   */
  public <R> R run(Command<R> command) throws InterruptedException {
    return BlockingCalls.await(store.submit(command));
  }

  /**
   * Updates the source's details in the ownership record. Blocks until the update is committed.
   *
   * @return false if the ownership no longer equals {@code seen}, or a switch is in progress
   */
  boolean update(Ownership seen, UnaryOperator<Ownership.Builder> change)
      throws InterruptedException {
    if (seen.getPhase() != Ownership.Phase.FOLLOWING) {
      return false;
    }
    try {
      var _ = run(new Command.MoveOwnership(seen, change.apply(seen.toBuilder()).build(), null));
      return true;
    } catch (EtcdException e) {
      if (e.error() != EtcdError.OWNER_CHANGED) {
        throw e;
      }
      return false;
    }
  }

  /** Like {@link #update}, for a change that makes requests bypass the mirror. */
  boolean bypass(Ownership seen, UnaryOperator<Ownership.Builder> cause)
      throws InterruptedException {
    return update(
        seen, next -> cause.apply(next).setIncomplete(true).setBypasses(seen.getBypasses() + 1));
  }

  /**
   * Stores a meta row for all instances to see, or deletes it if the content is null. Blocks until
   * the change is committed.
   */
  public void putMetaRow(ByteString id, @Nullable ByteString content) throws InterruptedException {
    var _ = run(new Command.PutMeta(new MetaRow(MirrorRows.BUCKET, id, content)));
  }

  /**
   * Sets or clears the mirror marker, which makes older versions of Rowan refuse to open the store.
   * This call blocks.
   */
  public void mark(boolean mirror) throws InterruptedException {
    try {
      mirrorStore.mark(mirror);
    } catch (LogException e) {
      throw unavailable(e);
    }
  }

  private static StatusRuntimeException unavailable(LogException failure) {
    return Status.UNAVAILABLE.withDescription(failure.getMessage()).asRuntimeException();
  }
}
