package dev.rowan.store;

import com.google.protobuf.ByteString;
import dev.rowan.store.access.RequestChecks;
import dev.rowan.store.access.SignedTokens;
import dev.rowan.store.maintenance.Quota;
import dev.rowan.store.maintenance.StoreSize;
import dev.rowan.store.model.FailoverConfig;
import dev.rowan.store.model.HistoryConfig;
import dev.rowan.store.model.Retention;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a store.
 *
 * @param requestTimeout the time after which a request fails
 * @param leaseGrace extra time added to each lease at startup, because its client could not renew
 *     it while the store was down
 * @param progressInterval the interval between progress notifications to watchers
 * @param simpleTokenTtl the time after which an unused simple token expires
 * @param signedTokens the verifier of JWTs, or null if simple tokens are used
 * @param quotaBytes the quota; 0 for 2 GiB, negative for no limit
 * @param history the history settings, or null if nothing is retained after a compaction
 */
public record StoreConfig(
    Duration requestTimeout,
    Duration leaseGrace,
    Duration progressInterval,
    Duration simpleTokenTtl,
    @Nullable SignedTokens signedTokens,
    RequestChecks limits,
    long quotaBytes,
    QuotaPolicy quotaPolicy,
    Compaction compaction,
    @Nullable HistoryConfig history,
    FailoverConfig failover) {

  /** etcd's defaults. */
  public static final StoreConfig DEFAULTS =
      new StoreConfig(
          Duration.ofSeconds(7),
          Duration.ofSeconds(1),
          Duration.ofMinutes(10),
          Duration.ofMinutes(5),
          null,
          new RequestChecks(128, 1536 << 10, 2),
          0,
          QuotaPolicy.ALARM,
          new Compaction(new Retention.Everything(), 1000, Duration.ofMillis(10)),
          null,
          FailoverConfig.DEFAULTS);

  /**
   * Determines what happens when the store reaches its quota.
   *
   * @param fair whether to reject writes only for the resources or namespaces that are filling the
   *     store
   * @param limits the maximum number of bytes under each of the given prefixes; empty unless the
   *     policy is fair
   */
  public record QuotaPolicy(boolean fair, Map<ByteString, Long> limits) {
    /**
     * The maximum size of a SQLite file under the fair quota policy, as a multiple of the quota.
     */
    public static final int FAIR_FILE_FACTOR = StoreSize.PAGE_OVERHEAD_FACTOR_MAX;

    /** etcd's policy: the NOSPACE alarm blocks all puts until an operator disarms it. */
    public static final QuotaPolicy ALARM = new QuotaPolicy(false, Map.of());
  }

  public StoreConfig with(FailoverConfig other) {
    return new StoreConfig(
        requestTimeout,
        leaseGrace,
        progressInterval,
        simpleTokenTtl,
        signedTokens,
        limits,
        quotaBytes,
        quotaPolicy,
        compaction,
        history,
        other);
  }

  /** Returns the quota in bytes, or a negative number if there is no limit. */
  public long quota() {
    return Quota.bytes(quotaBytes);
  }

  /**
   * The settings of automatic compaction and pruning.
   *
   * @param retention the revisions that automatic compaction retains
   * @param stepRowsMax the maximum number of rows that one pruning step deletes
   * @param stepPause the minimum pause between two steps
   */
  public record Compaction(Retention retention, int stepRowsMax, Duration stepPause) {}
}
