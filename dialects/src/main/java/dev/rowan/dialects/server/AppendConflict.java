package dev.rowan.dialects.server;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.LogException;
import org.jspecify.annotations.Nullable;

/**
 * The state of the log at the position where a rejected batch would have been appended.
 *
 * @param expectedToken the token at the batch's expected position; null if the log has none. Always
 *     null on PostgreSQL, which never rejects a batch that follows the head
 * @param token the token at the next position, or null if the log has none
 * @param fingerprint the fingerprint of the server that responded
 */
public record AppendConflict(
    @Nullable Long expectedToken, @Nullable Long token, long newestPosition, long fingerprint) {
  /** Returns whether an earlier attempt appended the batch. */
  public boolean has(Batch batch) {
    return token != null && token == batch.token();
  }

  /** Returns whether the head is where the batch expects it. */
  public boolean expects(Batch batch) {
    return token == null && expectedToken != null && expectedToken == batch.expectedToken();
  }

  /**
   * Returns normally if an earlier attempt appended the batch. Otherwise throws an exception that
   * explains the rejection.
   */
  public void throwUnlessAppended(Batch batch) throws LogException {
    if (has(batch)) {
      return;
    }
    long expected = batch.expectedPosition();
    String positions =
        "the head is at position " + newestPosition + ", the batch expects " + expected;
    if (newestPosition < expected) {
      throw new LogException.Rewound("the database went backwards: " + positions);
    }
    if (token == null && newestPosition > expected) {
      throw new LogException.Pruned(
          positions + ": that position is too old and is no longer retained");
    }
    if (expects(batch)) {
      throw new LogException.Corrupt(
          "the log is damaged, or went backwards: it contains rows beyond its head. " + positions,
          null);
    }
    throw new LogException.Conflict(positions);
  }
}
