package dev.rowan.store.history;

import java.time.Duration;

/**
 * What the history keeps.
 *
 * @param retention time for which it keeps rows; above 0
 * @param quotaBytes size above which the oldest rows go, above 0; {@link Long#MAX_VALUE} for no
 *     limit
 * @param keys the keys whose rows it keeps
 */
public record HistoryConfig(Duration retention, long quotaBytes, HistoryExclusions keys) {
  public HistoryConfig {
    if (!retention.isPositive() || quotaBytes <= 0) {
      throw new IllegalArgumentException("a retention and a quota are above 0");
    }
  }
}
