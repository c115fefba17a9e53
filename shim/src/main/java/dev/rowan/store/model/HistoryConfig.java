package dev.rowan.store.model;

import java.time.Duration;

/**
 * The retention settings for the history.
 *
 * @param retention how long the history retains a row; must be positive
 * @param quotaBytes the size above which the oldest rows expire; must be positive, and is {@link
 *     Long#MAX_VALUE} for no limit
 * @param keys determines which keys the history retains
 */
public record HistoryConfig(Duration retention, long quotaBytes, HistoryExclusions keys) {
  public HistoryConfig {
    if (!retention.isPositive() || quotaBytes <= 0) {
      throw new IllegalArgumentException("the retention and the quota must be positive");
    }
  }
}
