package dev.rowan.store.model;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.List;

/**
 * The retention settings for the history.
 *
 * @param retention how long the history retains a row; must be positive
 * @param quotaBytes the size above which the oldest rows expire; must be positive, and is {@link
 *     Long#MAX_VALUE} for no limit
 * @param keys determines which keys the history retains. A prefix that starts with an asterisk and
 *     a slash applies below the root of each Kubernetes cluster
 */
public record HistoryConfig(Duration retention, long quotaBytes, HistoryExclusions keys) {
  private static final ByteString ANY_CLUSTER = ByteString.copyFromUtf8("*/");

  public HistoryConfig {
    if (!retention.isPositive() || quotaBytes <= 0) {
      throw new IllegalArgumentException("the retention and the quota must be positive");
    }
  }

  /** Returns the excluded prefixes, as they apply to the cluster with the given root. */
  public List<ByteString> excludedWith(ByteString root) {
    return keys.excluded().stream()
        .map(prefix ->
            prefix.startsWith(ANY_CLUSTER)
                ? root.concat(prefix.substring(ANY_CLUSTER.size()))
                : prefix)
        .distinct()
        .toList();
  }
}
