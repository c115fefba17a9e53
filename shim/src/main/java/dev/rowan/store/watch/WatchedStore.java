package dev.rowan.store.watch;

import dev.rowan.base.etcd.Identity;
import dev.rowan.base.memory.ResponseQueue;
import dev.rowan.store.apply.ValueCache;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.telemetry.metrics.Metrics;
import java.util.List;

/** The components of a store that are needed to build watch responses. Thread-safe. */
public record WatchedStore(Identity identity, KeyIndex index, ValueCache values, Metrics metrics) {

  ResponseQueue responses() {
    return values.memory().responses();
  }

  /** Returns whether the connections have room for these events. */
  boolean maySend(List<EncodedEvent> events) {
    long bytes = 0;
    for (EncodedEvent event : events) {
      bytes += event.bytes.length;
    }
    return responses().maySend(bytes);
  }

  /** Returns the encoded response header for a revision. */
  byte[] header(long revision) {
    return EventEncoder.header(identity.header(revision));
  }
}
