package dev.rowan.dialects;

/**
 * The newest state of the log. The transaction that appends a batch also moves the head, which puts
 * all batches in one order.
 *
 * @param position number of batches appended so far, including those without rows
 * @param revision newest revision; 1 in a fresh store
 * @param compactRevision oldest revision that can be read; -1 if the store was never compacted
 * @param token token of the newest batch; 0 in a fresh store
 * @param clusterId drawn when the store is created; never 0
 */
public record Head(long position, long revision, long compactRevision, long token, long clusterId) {
  /** The position of a new, empty store. */
  public static final long FRESH_POSITION = 1;

  /** The position of a store that a restore or an import has filled, until it is first served. */
  public static final long FILLED_POSITION = 2;

  /** Whether nothing was ever appended. */
  public boolean isFresh() {
    return position == FRESH_POSITION;
  }

  /** Whether a batch builds on this head. */
  public boolean precedes(Batch batch) {
    return position == batch.expectedPosition() && token == batch.expectedToken();
  }

  /** The head once a batch is appended. */
  public Head after(Batch batch) {
    return new Head(
        batch.expectedPosition() + 1,
        batch.revision(),
        batch.compactRevision(),
        batch.token(),
        clusterId);
  }

  /** Whether both heads end with the same batch. */
  public boolean isSameAs(Head other) {
    return position == other.position && token == other.token;
  }

  /** Rejects a log that has left the head from which a filling was to continue. */
  public void checkAt(Head base) throws LogException.Conflict {
    if (!isSameAs(base)) {
      throw new LogException.Conflict("an instance of Rowan has written to it meanwhile");
    }
  }

  /** Rejects a log that has batches already: only a fresh log can be filled. */
  public void checkFresh() throws LogException.Conflict {
    if (!isFresh()) {
      throw new LogException.Conflict("it holds a store already, at revision " + revision);
    }
  }
}
