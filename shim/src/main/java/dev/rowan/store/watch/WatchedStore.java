package dev.rowan.store.watch;

import dev.rowan.base.etcd.Identity;
import dev.rowan.store.apply.ValueCache;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.telemetry.metrics.Metrics;

/**
 * The store whose changes are watched, with what responses need of it. Safe for any thread.
 *
 * @param eventBytesMax memory for the values of one revision's events
 */
public record WatchedStore(
    Identity identity, KeyIndex index, ValueCache values, Metrics metrics, long eventBytesMax) {

  /** The encoded header of a response. */
  byte[] header(long revision) {
    return EventEncoder.header(identity.header(revision));
  }
}
