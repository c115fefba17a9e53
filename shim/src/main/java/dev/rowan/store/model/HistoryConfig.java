package dev.rowan.store.model;

import java.time.Duration;

/**
 * The limits of the history.
 *
 * @param retention how long the history retains a row; above 0
 * @param quotaBytes size above which the oldest rows expire; above 0; {@link Long#MAX_VALUE} for no
 *     limit
 * @param keys the keys that the history retains
 */
public record HistoryConfig(Duration retention, long quotaBytes, HistoryExclusions keys) {
  public HistoryConfig {
    if (!retention.isPositive() || quotaBytes <= 0) {
      throw new IllegalArgumentException("a retention and a quota are above 0");
    }
  }
}
