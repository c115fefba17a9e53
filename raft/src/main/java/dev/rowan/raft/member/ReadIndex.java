package dev.rowan.raft.member;

import dev.rowan.raft.OtherStoreException;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.RaftMetrics;
import dev.rowan.raft.ratis.RatisState;
import dev.rowan.raft.transport.Frame;
import dev.rowan.raft.transport.Payload;
import dev.rowan.raft.transport.PeerError;
import dev.rowan.raft.transport.PeerLinks;
import dev.rowan.raft.transport.PeerThreads;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Obtains the index that a member must have applied before it may serve a linearizable read. The
 * leader determines this index with a {@link ReadRound}.
 *
 * <p>Thread-safe and non-blocking.
 */
final class ReadIndex implements AutoCloseable {
  /**
   * The maximum number of pending index requests. The application shares one request among many
   * reads.
   */
  private static final int WAITING_MAX = 1_000;

  private static final long RETRY_MILLIS = 10;

  private final RatisState leadership;
  private final PeerLinks links;
  private final PeerThreads threads;
  private final RaftMetrics measures;
  private final LongSupplier applied;
  private final Consumer<Throwable> failed;
  private final Duration atMost;
  private final Duration roundTimeout;
  private final Map<Long, CompletableFuture<Long>> waiting = new ConcurrentHashMap<>();
  private final AtomicLong numbers = new AtomicLong();
  private volatile boolean closed;

  ReadIndex(
      RaftConfig config,
      RatisState leadership,
      PeerLinks links,
      PeerThreads threads,
      RaftMetrics measures,
      LongSupplier applied,
      Consumer<Throwable> failed) {
    this.applied = applied;
    this.failed = failed;
    this.measures = measures;
    this.leadership = leadership;
    this.links = links;
    this.threads = threads;
    atMost = config.timing().proposal();
    roundTimeout = config.timing().election();
  }

  /**
   * Requests the index from the leader. Retries until a leader responds or the request times out.
   */
  CompletableFuture<Long> request() {
    if (waiting.size() >= WAITING_MAX) {
      return CompletableFuture.failedFuture(
          new RaftException.Busy("too many reads are waiting for the leader"));
    }
    CompletableFuture<Long> index = new CompletableFuture<>();
    long number = numbers.incrementAndGet();
    waiting.put(number, index);
    if (closed) {
      index.completeExceptionally(new RaftException.Stopped());
    }
    long begun = System.nanoTime();
    attempt(index, begun + atMost.toNanos());
    var _ =
        index.whenComplete((known, thrown) -> {
          waiting.remove(number);
          measures.readIndexCompleted(System.nanoTime() - begun, thrown == null);
        });
    return index;
  }

  private void attempt(CompletableFuture<Long> index, long deadlineNanos) {
    long own = applied.getAsLong();
    var _ =
        askLeader()
            .whenComplete((known, thrown) -> {
              if (thrown == null && known < own) {
                // The leader can only be behind this member if two clusters have the same ids and
                // terms, for example after a restore that reused the old cluster token.
                failed.accept(
                    new OtherStoreException(
                        ("the leader has committed only up to entry %s, but this member "
                                + "has applied entry %s")
                            .formatted(known, own)));
                index.completeExceptionally(new RaftException.Stopped());
              } else if (thrown == null) {
                index.complete(known);
              } else if (System.nanoTime() - deadlineNanos >= 0) {
                index.completeExceptionally(
                    new RaftException.NoLeader(
                        "no leader responded in time: " + PeerError.of(thrown).getMessage()));
              } else {
                retry(index, deadlineNanos);
              }
            });
  }

  private CompletableFuture<Long> askLeader() {
    // The request includes this member's term. If that is also the leader's term, this member can't
    // have voted for a newer leader, because voting would have advanced the term.
    long term = leadership.term();
    long leader = leadership.leaderId();
    if (leader == 0) {
      return rejected("no leader is known");
    }
    return leader == leadership.memberId()
        ? indexAsLeader(ReadRound.Reader.UNKNOWN)
        : links.call(
            leader, Frame.READ_INDEX, Payload.ofLongs(term), roundTimeout, ByteBuf::readLong);
  }

  private void retry(CompletableFuture<Long> index, long deadlineNanos) {
    if (!index.isDone()) {
      var _ =
          threads
              .raft()
              .schedule(() -> attempt(index, deadlineNanos), RETRY_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  /**
   * Determines the read index as the leader, on behalf of any member. Fails unless a majority
   * confirms that this member is still the leader.
   */
  CompletableFuture<Long> indexAsLeader(ReadRound.Reader reader) {
    long term = leadership.term();
    boolean ready = leadership.isReadyLeader();
    ReadRound.View view = new ReadRound.View(term, leadership.commitIndex(), leadership.members());
    if (!ready || leadership.term() != term) {
      return rejected("this member is not the leader");
    }
    return ReadRound.index(
            leadership.memberId(),
            view,
            reader,
            other ->
                links.call(
                    other,
                    Frame.CONFIRM,
                    Payload.ofLongs(view.term()),
                    roundTimeout,
                    ByteBuf::readLong))
        .exceptionallyCompose(thrown -> rejected(String.valueOf(thrown.getMessage())));
  }

  /**
   * Confirms a leader's leadership for a linearizable read. Returns the given term if the caller is
   * this member's leader in that term, and 0 otherwise.
   */
  long confirm(long term, long from) {
    return leadership.leaderId() == from && leadership.term() == term ? term : 0;
  }

  private static CompletableFuture<Long> rejected(String why) {
    return CompletableFuture.failedFuture(new PeerError(PeerError.Code.NOT_LEADER, why));
  }

  @Override
  public void close() {
    closed = true;
    waiting.values().forEach(index -> index.completeExceptionally(new RaftException.Stopped()));
  }
}
