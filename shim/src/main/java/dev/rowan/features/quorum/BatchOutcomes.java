package dev.rowan.features.quorum;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Head;
import dev.rowan.raft.LogPosition;
import dev.rowan.raft.OtherStoreException;
import java.io.IOException;

/** Remembers the tokens of the most recent batches, to determine whether a batch was appended. */
final class BatchOutcomes {
  /**
   * The number of batch tokens to remember. This exceeds the number of batches that can be applied
   * while a proposal is pending.
   */
  private static final int TOKENS = 1 << 16;

  /** A ring buffer of tokens, indexed by position. */
  private final long[] tokens = new long[TOKENS];

  /** The oldest log position for which the batch's token is still known. */
  private long rememberedFrom;

  private Head head;

  enum Outcome {
    APPENDED,
    REFUSED,
    /** The batch is so old that its outcome is unknown. */
    FORGOTTEN
  }

  BatchOutcomes(Head head) {
    this.head = head;
    rememberedFrom = head.position() + 1;
  }

  /** Records the new head after a batch was appended. */
  void appended(Head now) {
    head = now;
    tokens[(int) (now.position() % TOKENS)] = now.token();
  }

  /** Records that this member's state was replaced by a snapshot from another member. */
  void replaced(Head now) {
    head = now;
    rememberedFrom = now.position() + 1;
  }

  /** Returns the outcome of a batch whose entry has been applied. */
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
   * Checks that this member's store hasn't diverged from the store of the member that proposed an
   * entry. Both have applied the same earlier entries, so this member must already have reached the
   * log head that the entry expects.
   */
  void checkNotDiverged(LogPosition at, long position, long token) throws IOException {
    if (position > head.position() || (position == head.position() && token != head.token())) {
      boolean restored = position == Head.BULK_LOADED_POSITION && position == head.position();
      throw new OtherStoreException(
          restored
              ? "it was restored from a different file than the leader's, or with different"
                  + " flags. Restore every member from a copy of the same snapshot or directory"
              : ("entry %s expects position %s (token %x), but this member is at position %s"
                      + " (token %x)")
                  .formatted(at.index(), position, token, head.position(), head.token()));
    }
  }
}
