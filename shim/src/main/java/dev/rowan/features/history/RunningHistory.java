package dev.rowan.features.history;

import dev.rowan.store.HistoryAccess;
import dev.rowan.store.Store;
import dev.rowan.store.host.Host;
import dev.rowan.store.host.Threads;
import dev.rowan.store.model.HistoryConfig;
import org.jspecify.annotations.Nullable;

/** The history of a running store, which stops with that store. */
public record RunningHistory(HistoryStore reader, HistoryExpiry expiry) {
  /**
   * Starts to expire a store's history, and registers its metrics.
   *
   * @param config null if pruning doesn't move rows into the history. Old revisions can still be
   *     read then, and an existing history expires
   */
  public static RunningHistory start(Store store, @Nullable HistoryConfig config) {
    var parts = new HistoryAccess(store);
    Host host = parts.host();
    Threads threads = parts.threads();
    var reader =
        new HistoryStore(
            parts.log(), parts.index(), parts.values(), config, host.memory(), host.clock());
    reader.awaitBeforeReads(parts::awaitPruningRepair);
    reader.markGaps(parts::gaps);
    var expiry =
        new HistoryExpiry(
            parts.log(),
            parts.index(),
            config,
            parts.sequencer(),
            parts::foundNoSpace,
            parts::expiresRows,
            threads.history,
            threads.timer);
    expiry.check(); // Check immediately, because the disk may be nearly full.
    threads.every(HistoryExpiry.PERIOD, expiry::check);
    host.metrics()
        .gauge("rowan_history_bytes", "Bytes of the history's keys and values.", expiry::bytes);
    host.metrics()
        .gauge(
            "rowan_history_reach_seconds",
            "Age of the oldest state that the history can restore.",
            () -> expiry.reach().millis(host.clock().millis()) / 1000);
    host.metrics()
        .gauge(
            "rowan_history_shortened",
            "Whether the history has lost changes within its retention period.",
            () -> expiry.reach().shortened() ? 1 : 0);
    return new RunningHistory(reader, expiry);
  }
}
