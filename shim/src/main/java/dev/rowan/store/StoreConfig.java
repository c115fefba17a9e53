package dev.rowan.store;

import com.google.protobuf.ByteString;
import dev.rowan.store.maintenance.Quota;
import dev.rowan.store.maintenance.StoreSize;
import dev.rowan.store.model.FailoverConfig;
import dev.rowan.store.model.HistoryConfig;
import dev.rowan.store.model.Retention;
import dev.rowan.store.request.Caller;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a store.
 *
 * @param requestTimeout time after which a request fails
 * @param leaseGrace added to each lease at a start: its holder could not renew it before
 * @param progressInterval between progress notifications of watchers
 * @param simpleTokenTtl time until an unused simple token expires
 * @param signedTokens null if tokens are simple
 * @param quotaBytes 0 for 2 GiB, negative for no limit
 * @param history null if nothing is kept after a compaction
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
   * What happens when the store reaches its quota.
   *
   * @param fair whether only the owners that fill the store are refused
   * @param limits the most bytes below some prefixes; empty unless the policy is fair
   */
  public record QuotaPolicy(boolean fair, Map<ByteString, Long> limits) {
    /** The multiple of the quota that a SQLite file may reach with the fair policy. */
    public static final int FAIR_FILE_FACTOR = StoreSize.SPARSEST_PAGES;

    /** As in etcd, the NOSPACE alarm rejects all puts until an operator disarms it. */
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

  /** The quota in bytes; negative for no limit. */
  public long quota() {
    return Quota.bytes(quotaBytes);
  }

  /**
   * Automatic compaction and pruning.
   *
   * @param retention the revisions that automatic compaction keeps
   * @param stepRowsMax the most rows that one step of pruning deletes
   * @param stepPause the shortest pause between two steps
   */
  public record Compaction(Retention retention, int stepRowsMax, Duration stepPause) {}

  /** Verifies JSON web tokens. Any thread. */
  public interface SignedTokens {
    /** The user of a token; null if the token is invalid. */
    Caller.@Nullable Named holder(String token);
  }
}
