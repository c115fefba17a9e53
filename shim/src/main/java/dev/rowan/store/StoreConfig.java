package dev.rowan.store;

import dev.rowan.store.compaction.Retention;
import dev.rowan.store.history.HistoryConfig;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a store.
 *
 * @param requestTimeout time after which a request fails
 * @param leaseGrace added to each lease at a start: its holder could not renew it before
 * @param progressInterval between progress notifications of watchers
 * @param simpleTokenTtl time until an unused simple token expires
 * @param quotaBytes 0 for 2 GiB, negative for no limit
 * @param history null if nothing is kept after a compaction
 */
public record StoreConfig(
    Duration requestTimeout,
    Duration leaseGrace,
    Duration progressInterval,
    Duration simpleTokenTtl,
    long quotaBytes,
    Compaction compaction,
    @Nullable HistoryConfig history) {

  /** etcd's defaults. */
  public static final StoreConfig DEFAULTS =
      new StoreConfig(
          Duration.ofSeconds(7),
          Duration.ofSeconds(1),
          Duration.ofMinutes(10),
          Duration.ofMinutes(5),
          0,
          new Compaction(new Retention.Everything(), 1000, Duration.ofMillis(10)),
          null);

  /**
   * Automatic compaction and pruning.
   *
   * @param retention the revisions that automatic compaction keeps
   * @param stepRowsMax the most rows that one step of pruning deletes
   * @param stepPause between two steps
   */
  public record Compaction(Retention retention, int stepRowsMax, Duration stepPause) {}
}
