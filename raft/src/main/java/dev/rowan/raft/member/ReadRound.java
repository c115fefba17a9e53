package dev.rowan.raft.member;

import dev.rowan.raft.ratis.Members;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;

/**
 * One round of confirmations, by which a leader finds the index for linearizable reads.
 *
 * <p>The leader takes its commit index and then checks whether the voters are still in its term. If
 * a majority is, no other leader was elected before the read began. So the commit index covers
 * every entry that was acknowledged by then. This needs no clock. Ratis has such a round too, but
 * reuses an earlier one if nothing was committed since.
 *
 * <p>A follower sends its term with its request for the index, which counts as its confirmation.
 * Among three voters, the follower and the leader are a majority, so the leader makes no call.
 *
 * <p>Any thread; nothing waits.
 */
final class ReadRound {
  /**
   * The member that wants the index.
   *
   * @param term in which it followed this leader after its reads had begun; 0 if that isn't known
   */
  record Reader(long id, long term) {
    /** A reader that confirms nothing. */
    static final Reader UNKNOWN = new Reader(0, 0);
  }

  /** The leader's state within one term. */
  record View(long term, long commitIndex, Members members) {}

  private ReadRound() {}

  /**
   * Finds the index. Fails if too few voters confirm.
   *
   * @param view of the leader, which has applied the first entry of its term
   * @param ask gets the answer of another voter: the term if it is still in it, or else 0
   */
  static CompletableFuture<Long> index(
      long self, View view, Reader reader, LongFunction<CompletableFuture<Long>> ask) {
    Set<Long> yes = ConcurrentHashMap.newKeySet();
    yes.add(self);
    if (reader.term == view.term()) {
      yes.add(reader.id);
    }
    if (view.members().majority(yes::contains)) {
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
                  yes.add(other);
                }
                if (view.members().majority(yes::contains)) {
                  index.complete(view.commitIndex());
                } else if (open.decrementAndGet() == 0) {
                  index.completeExceptionally(
                      new IllegalStateException("too few members confirm the leader"));
                }
              });
    }
    return index;
  }
}
