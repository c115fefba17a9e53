package dev.rowan.watch;

import dev.rowan.apply.AnswerRows;
import dev.rowan.apply.ValueCache;
import dev.rowan.etcd.Identity;
import dev.rowan.index.KeyIndex;
import dev.rowan.metrics.Metrics;

/**
 * The store whose changes are watched, with what responses need of it. Safe for any thread.
 *
 * @param eventBytesMax memory for the values of one revision's events
 */
public record WatchedStore(
    Identity identity, KeyIndex index, ValueCache values, Metrics metrics, long eventBytesMax) {
  /** Gives events half the memory of other answers, because encoding copies their values. */
  public WatchedStore(Identity identity, KeyIndex index, ValueCache values, Metrics metrics) {
    this(identity, index, values, metrics, AnswerRows.BYTES_MAX / 2);
  }

  /** The encoded header of a response. */
  byte[] header(long revision) {
    return EventEncoder.header(identity.header(revision));
  }
}
