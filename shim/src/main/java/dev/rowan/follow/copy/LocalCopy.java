package dev.rowan.follow.copy;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.follow.source.Calls;
import dev.rowan.follow.source.Member;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.store.Replica;
import dev.rowan.store.Store;
import dev.rowan.store.host.Deadlines;
import dev.rowan.store.model.FollowRows;
import dev.rowan.store.request.Command;
import dev.rowan.store.request.LinearizableRead;
import io.grpc.Status;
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
 * The store as a follower uses it: its ownership, its commands, and waits for its revisions. Any
 * thread. Dependent stages of the futures must not block.
 */
public final class LocalCopy {
  public final Store store;
  public final Divergence divergence = new Divergence(this);
  private final Replica replica;
  private final Timing timing;

  /** Guarded by itself. */
  private final PriorityQueue<Waiter> waiters =
      new PriorityQueue<>(Comparator.comparingLong(Waiter::revision));

  private record Waiter(
      long takeovers, long revision, long deadlineNanos, CompletableFuture<Void> reached) {}

  public LocalCopy(Store store, Timing timing) {
    this.store = store;
    this.replica = store.replica();
    this.timing = timing;
  }

  /** The ownership as this instance knows it. Another instance may have changed it. */
  public Ownership ownership() {
    return replica.ownership();
  }

  /** The ownership, with every change that any instance had stored before this call. */
  public CompletableFuture<Ownership> confirmed() {
    var ownership = new CompletableFuture<Ownership>();
    store.whenCurrent(
        LinearizableRead.of(
            () -> ownership.complete(ownership()), ownership::completeExceptionally));
    return ownership;
  }

  public long revision() {
    return store.view().revision();
  }

  public long compactRevision() {
    return store.view().compactRevision();
  }

  /**
   * Waits for a revision of the source. After a takeover, it waits only for those that were taken.
   *
   * @param under the ownership under which the source had the revision
   * @return fails with OWNER_CHANGED if the copy is overtaken before it has the revision
   */
  public CompletableFuture<Void> reach(Ownership under, long revision) {
    var waiter =
        new Waiter(
            under.getTakeovers(),
            revision,
            timing.requestDeadline().nanos(),
            new CompletableFuture<>());
    synchronized (waiters) {
      if (!isReached(waiter)) {
        if (FollowRows.isOvertaken(ownership())) {
          return CompletableFuture.failedFuture(EtcdError.OWNER_CHANGED.exception());
        }
        waiters.add(waiter);
        return waiter.reached;
      }
    }
    return CompletableFuture.completedFuture(null);
  }

  /** Waits for the revision, and repeats the compaction. */
  public CompletableFuture<Void> reach(Ownership under, Member.Position position) {
    return reach(under, position.revision())
        .thenCompose(_ ->
            position.compactRevision() <= compactRevision()
                ? CompletableFuture.completedFuture(null)
                : copy(under, Map.of(), Set.of(), position.compactRevision()));
  }

  private boolean isReached(Waiter waiter) {
    Ownership now = ownership();
    long awaited =
        now.getTakeovers() == waiter.takeovers
            ? waiter.revision
            : Math.min(waiter.revision, now.getTakenRevision());
    return revision() >= awaited;
  }

  /** Ends the waits that the store's view satisfies. */
  public void published() {
    List<Waiter> reached = new ArrayList<>();
    List<Waiter> overtaken = new ArrayList<>();
    synchronized (waiters) {
      while (!waiters.isEmpty() && isReached(waiters.element())) {
        reached.add(waiters.remove());
      }
      if (FollowRows.isOvertaken(ownership())) {
        overtaken.addAll(waiters);
        waiters.clear();
      }
    }
    reached.forEach(waiter -> waiter.reached.complete(null));
    overtaken.forEach(
        waiter -> waiter.reached.completeExceptionally(EtcdError.OWNER_CHANGED.exception()));
  }

  /** Ends the waits that have timed out, as {@link Deadlines.WaitingCalls}. */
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
   * Copies leases or a compaction. After a takeover it does nothing: the switch has copied them.
   */
  public CompletableFuture<Void> copy(
      Ownership under, Map<Long, Long> granted, Set<Long> ended, long compactRevision) {
    return store
        .submit(new Command.Copy(under.getTakeovers(), granted, List.of(), ended, compactRevision))
        .handle((_, failure) -> {
          if (failure != null && !Member.is(failure, EtcdError.OWNER_CHANGED)) {
            throw new CompletionException(failure);
          }
          return null;
        });
  }

  /** Carries out a command of the server itself. Blocks, and throws the rejection. */
  public <R> R run(Command<R> command) throws InterruptedException {
    return Calls.await(store.submit(command));
  }

  /**
   * Changes what the ownership says about the source. Blocks.
   *
   * @return false if it was no longer {@code seen}, or a switch is running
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

  /** Stores a note for the other instances, or removes it. Blocks. */
  public void note(ByteString id, @Nullable ByteString content) throws InterruptedException {
    var _ = run(new Command.PutMeta(new MetaRow(FollowRows.BUCKET, id, content)));
  }

  /** Sets or removes the mark by which older versions reject the store. Blocks. */
  public void mark(boolean follower) throws InterruptedException {
    try {
      replica.mark(follower);
    } catch (LogException e) {
      throw Status.UNAVAILABLE.withDescription(e.getMessage()).asRuntimeException();
    }
  }
}
