package dev.rowan.dialects;

/**
 * The latest state of the log. The transaction that appends a batch also advances the head, which
 * gives all batches a total order.
 *
 * @param position starts at {@link #FRESH_POSITION} and increases by one with each batch, including
 *     batches without rows
 * @param revision the current revision; 1 in a new, empty store
 * @param compactRevision the oldest revision that can be read; -1 if the store was never compacted
 * @param token the token of the latest batch; 0 in a new, empty store
 * @param clusterId chosen randomly when the store is created; never 0
 */
public record Head(long position, long revision, long compactRevision, long token, long clusterId) {
  /** The position of a new, empty store. */
  public static final long FRESH_POSITION = 1;

  /**
   * The position of a store that was loaded by a restore or an import and hasn't been served yet.
   */
  public static final long BULK_LOADED_POSITION = 2;

  /** Returns whether the log is new, meaning that no batch was ever appended. */
  public boolean isFresh() {
    return position == FRESH_POSITION;
  }

  /** Returns whether a batch builds on this head. */
  public boolean precedes(Batch batch) {
    return position == batch.expectedPosition() && token == batch.expectedToken();
  }

  /** Returns the head that results from appending a batch. */
  public Head after(Batch batch) {
    return new Head(
        batch.expectedPosition() + 1,
        batch.revision(),
        batch.compactRevision(),
        batch.token(),
        clusterId);
  }

  /** Returns whether both heads refer to the same latest batch. */
  public boolean isSameAs(Head other) {
    return position == other.position && token == other.token;
  }

  /** Throws if the log has advanced past {@code base}, the starting point of a bulk load. */
  public void checkAt(Head base) throws LogException.Conflict {
    if (!isSameAs(base)) {
      throw new LogException.Conflict("a Rowan instance has written to it in the meantime");
    }
  }

  /**
   * Throws if the log already contains batches, because only a new, empty log can be bulk loaded.
   */
  public void checkFresh() throws LogException.Conflict {
    if (!isFresh()) {
      throw new LogException.Conflict("it already contains a store, at revision " + revision);
    }
  }
}
