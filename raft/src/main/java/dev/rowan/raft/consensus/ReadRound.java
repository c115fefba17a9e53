package dev.rowan.raft.consensus;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;

/**
 * One round of questions, by which a leader finds the index for linearizable reads.
 *
 * <p>The leader takes its commit index and then asks the voters whether they are still in its term.
 * If a majority is, no other leader was elected before the read began. So the commit index covers
 * every entry that was acknowledged by then. This needs no clock.
 *
 * <p>A follower that wants the index sends its term along, which answers the question in advance.
 * Among three voters, the two are a majority, and the leader asks nobody.
 *
 * <p>Any thread; nothing waits.
 */
public final class ReadRound {
  /**
   * The member that wants the index.
   *
   * @param term in which it followed this leader after its reads had begun; 0 if that isn't known
   */
  public record Reader(long id, long term) {
    /** A reader that confirms nothing. */
    public static final Reader UNKNOWN = new Reader(0, 0);
  }

  private ReadRound() {}

  /**
   * Finds the index. Fails if too few voters confirm.
   *
   * @param view of the leader, which has applied the first entry of its term
   * @param ask gets the answer of another voter, from {@link #confirm}
   */
  public static CompletableFuture<Long> index(
      long self, RaftView view, Reader reader, LongFunction<CompletableFuture<Long>> ask) {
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

  /**
   * Confirms another member's leadership: returns the term if that member leads in it, as far as
   * this one knows; otherwise 0.
   */
  public static long confirm(RaftView view, long leader, long term) {
    return view.leaderId() == leader && view.term() == term ? term : 0;
  }
}
