package dev.rowan.store.commit;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Head;
import dev.rowan.store.apply.Change;
import dev.rowan.store.apply.PendingBatch;
import dev.rowan.store.apply.StoreState;
import dev.rowan.telemetry.metrics.Metrics;
import java.util.List;

/**
 * Shows committed changes to everybody: first to the value cache, then to readers of the index, and
 * last to the listener, which feeds the watchers. Runs on the sequencer's thread.
 */
final class Publisher {
  private final StoreState state;
  private final CommitListener listener;
  private final Metrics metrics;

  Publisher(StoreState state, CommitListener listener, Metrics metrics) {
    this.state = state;
    this.listener = listener;
    this.metrics = metrics;
  }

  /** Publishes a batch of this instance that is durable. */
  void publish(PendingBatch pending, Batch batch) {
    Head before = state.head();
    state.meta().commit();
    publish(
        new Head(
            before.position() + 1,
            batch.revision(),
            batch.compactRevision(),
            batch.token(),
            before.clusterId()),
        pending.changes());
  }

  /** Publishes changes that the index and the meta state already hold. */
  void publish(Head newest, List<Change> changes) {
    int puts = 0;
    long putBytes = 0;
    for (Change change : changes) {
      state.values().add(change);
      if (!change.deletion()) {
        puts++;
        putBytes += change.kv().getKey().size() + change.kv().getValue().size();
      }
    }
    metrics.published(puts, changes.size() - puts, putBytes);
    state.publish(newest);
    listener.committed(state.index().view(), changes);
  }

  /** Replaces everything by a log that was read again from its beginning. */
  void replace(Reload reload, Head newest) {
    reload.replace(state, newest);
    listener.reloaded(state.index().view());
  }
}
