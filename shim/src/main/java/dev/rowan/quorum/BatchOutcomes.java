package dev.rowan.quorum;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Head;
import dev.rowan.raft.LogPosition;
import dev.rowan.raft.OtherStoreException;
import java.io.IOException;

/** Remembers the tokens of the newest batches, to determine whether a batch was appended. */
final class BatchOutcomes {
  /** Number of remembered tokens. Fewer batches are applied while one proposal is open. */
  private static final int TOKENS = 1 << 16;

  /** By position. */
  private final long[] tokens = new long[TOKENS];

  /** The first position whose token is remembered. */
  private long rememberedFrom;

  private Head head;

  enum Outcome {
    APPENDED,
    REFUSED,
    /** The batch is too old to be known. */
    FORGOTTEN
  }

  BatchOutcomes(Head head) {
    this.head = head;
    rememberedFrom = head.position() + 1;
  }

  /** Records that a batch has moved the head. */
  void appended(Head now) {
    head = now;
    tokens[(int) (now.position() % TOKENS)] = now.token();
  }

  /** Records that another member's state has replaced this member's. */
  void replaced(Head now) {
    head = now;
    rememberedFrom = now.position() + 1;
  }

  /** The outcome of a batch whose entry was applied. */
  Outcome of(Batch batch) {
    long position = batch.expectedPosition() + 1;
    if (position > head.position()) {
      return Outcome.REFUSED;
    }
    if (position < rememberedFrom || position <= head.position() - TOKENS) {
      return position == head.position() && head.token() == batch.token()
          ? Outcome.APPENDED
          : Outcome.FORGOTTEN;
    }
    boolean same = tokens[(int) (position % TOKENS)] == batch.token();
    return same ? Outcome.APPENDED : Outcome.REFUSED;
  }

  /**
   * Compares this member with the proposer of an entry. The proposer got its head from earlier
   * entries, which this member has applied too. If this member never had that head, its store
   * differs from the others'.
   */
  void checkSame(LogPosition at, long position, long token) throws IOException {
    if (position > head.position() || (position == head.position() && token != head.token())) {
      boolean restored = position == Head.FILLED_POSITION && position == head.position();
      throw new OtherStoreException(
          restored
              ? "it was restored from another file than the leader's, or with other flags. Restore every member from"
                  + " a copy of the same snapshot or directory"
              : "entry %d is for position %d (token %x), and here is position %d (token %x)"
                  .formatted(at.index(), position, token, head.position(), head.token()));
    }
  }
}
