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
   * Compares this member with the proposer of a rejected batch. The proposer had the expected head
   * from earlier entries, which this member has applied too. If this member never had that head,
   * its store differs from the others'.
   */
  void checkSame(LogPosition at, Batch batch) throws IOException {
    boolean ahead = batch.expectedPosition() > head.position();
    boolean other =
        batch.expectedPosition() == head.position() && batch.expectedToken() != head.token();
    if (ahead || other) {
      throw new OtherStoreException(
          "entry %d is for position %d (token %x), and"
                  .formatted(at.index(), batch.expectedPosition(), batch.expectedToken())
              + " here is position %d (token %x)".formatted(head.position(), head.token()));
    }
  }
}
