package dev.rowan.raft.member;

import dev.rowan.raft.ratis.Members;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;

/**
 * One round of confirmations, by which a leader determines the index for linearizable reads.
 *
 * <p>The leader notes its commit index, and then checks that a majority of the voters are still in
 * its term. If so, no other leader was elected before the read started, so the commit index covers
 * every entry acknowledged by then. This doesn't rely on clocks. Ratis' own implementation isn't
 * used, because it reuses an earlier round if nothing has been committed since.
 *
 * <p>A follower includes its term in its request for the index, so the request itself serves as
 * that follower's confirmation. With three voters, the follower and the leader form a majority, so
 * the leader doesn't need to make any call.
 *
 * <p>Thread-safe and non-blocking.
 */
final class ReadRound {
  /**
   * The member that requests the read index.
   *
   * @param term the term in which the member follows this leader, or 0 if unknown. It is sampled
   *     after the member's reads have started
   */
  record Reader(long id, long term) {
    /**
     * A requester whose term is unknown, so that its request doesn't count towards the majority
     * that confirms the leader.
     */
    static final Reader UNKNOWN = new Reader(0, 0);
  }

  /** The leader's state within one term. */
  record View(long term, long commitIndex, Members members) {}

  private ReadRound() {}

  /**
   * Determines the read index. Fails if too few voters confirm the leader.
   *
   * @param view the state of the leader, which must have applied the first entry of its term
   * @param ask queries another voter, which returns the leader's term if it is still in that term,
   *     and 0 otherwise
   */
  static CompletableFuture<Long> index(
      long self, View view, Reader reader, LongFunction<CompletableFuture<Long>> ask) {
    Set<Long> confirmed = ConcurrentHashMap.newKeySet();
    confirmed.add(self);
    if (reader.term == view.term()) {
      confirmed.add(reader.id);
    }
    if (view.members().majority(confirmed::contains)) {
      return CompletableFuture.completedFuture(view.commitIndex());
    }
    CompletableFuture<Long> index = new CompletableFuture<>();
    List<Long> others = view.members().otherVoters(self);
    AtomicInteger open = new AtomicInteger(others.size());
    for (long other : others) {
      var _ =
          ask.apply(other)
              .whenComplete((answer, thrown) -> {
                if (thrown == null && answer == view.term()) {
                  confirmed.add(other);
                }
                if (view.members().majority(confirmed::contains)) {
                  index.complete(view.commitIndex());
                } else if (open.decrementAndGet() == 0) {
                  index.completeExceptionally(
                      new IllegalStateException("too few members confirmed the leader"));
                }
              });
    }
    return index;
  }
}
