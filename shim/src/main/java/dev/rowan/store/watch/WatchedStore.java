package dev.rowan.store.watch;

import dev.rowan.base.etcd.Identity;
import dev.rowan.store.apply.ValueCache;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.telemetry.metrics.Metrics;

/** The components of a store that are needed to build watch responses. Thread-safe. */
public record WatchedStore(Identity identity, KeyIndex index, ValueCache values, Metrics metrics) {

  /** Returns the encoded response header for a revision. */
  byte[] header(long revision) {
    return EventEncoder.header(identity.header(revision));
  }
}
