package dev.rowan.store.quota;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.store.host.Clock;
import dev.rowan.support.Throttle;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds the error messages for writes that the fair policy refuses, and logs and counts those
 * refusals. An error mentions only the refused key or one of its prefixes, so it reveals nothing
 * about other clients' keys. Thread-safe.
 */
final class QuotaRefusals {
  private static final Duration LOG_INTERVAL = Duration.ofMinutes(1);

  private static final String REMEDY =
      "Stop the client that is writing there, and delete unneeded data. Writes resume "
          + "automatically after the next compaction";

  private static final Logger log = LoggerFactory.getLogger(FairQuota.class);

  private final long quotaBytes;
  private final Clock clock;
  private final Throttle logThrottle = new Throttle(LOG_INTERVAL);
  private final AtomicLong count = new AtomicLong();

  /** The latest refusal for each key owner whose writes were recently refused. */
  private final Map<KeyOwner, LastRefusal> recent = new ConcurrentHashMap<>();

  /** The reason why a write is refused. */
  sealed interface Reason {}

  /**
   * The key owner's growth has filled the store.
   *
   * @param inOldRevisions whether the excess is in old revisions, so that a compaction would free
   *     it
   */
  record Offence(KeyOwner owner, long bytes, long storeBytes, boolean inOldRevisions)
      implements Reason {
    long sharePercent() {
      return Math.round(100.0 * bytes / storeBytes);
    }
  }

  /** The write would exceed a limit set by {@code --quota-limits}. */
  record OverLimit(KeyOwner owner, long bytes, long limitBytes) implements Reason {}

  /**
   * A key owner that filled the store has also used up the extra space allowed for deleting its
   * objects.
   */
  record Cleanup(Offence offence) implements Reason {}

  /** The key owner's keys are about to fill the heap. */
  record OverMemory(KeyOwner owner, long bytes, long budgetBytes) implements Reason {}

  /** The store has been filled by etcd leases, which don't belong to any key prefix. */
  record Leases(int count) implements Reason {}

  /** The etcd leases are about to fill the heap. */
  record LeasesOverMemory(int count) implements Reason {}

  /** The store has no room for this kind of write. */
  record Full() implements Reason {}

  private record LastRefusal(long bytes, long nanos) {}

  QuotaRefusals(long quotaBytes, Clock clock) {
    this.quotaBytes = quotaBytes;
    this.clock = clock;
  }

  /**
   * Returns the exception with which to refuse a write.
   *
   * @param temporary whether the command will be retried, because a compaction is freeing space
   */
  EtcdException refuse(Reason reason, boolean temporary) {
    if (reason instanceof OverLimit over) {
      remember(over.owner, over.bytes);
    } else if (reason instanceof Offence offence && !temporary) {
      remember(offence.owner, Long.MAX_VALUE);
    }
    return EtcdError.NO_SPACE.exception().with(text(reason), temporary);
  }

  private void remember(KeyOwner owner, long bytes) {
    if (recent.put(owner, new LastRefusal(bytes, clock.nanoTime())) == null) {
      recent.values().removeIf(last -> !isRecent(last));
    }
  }

  private boolean isRecent(LastRefusal last) {
    return clock.since(last.nanos).compareTo(LOG_INTERVAL) <= 0;
  }

  /** Returns whether this instance has refused a write by the given owner in the last minute. */
  boolean wasRefused(KeyOwner owner) {
    LastRefusal last = recent.get(owner);
    return last != null && isRecent(last);
  }

  void note(EtcdException refusal) {
    count.incrementAndGet();
    if (logThrottle.tryAcquire()) {
      log.atWarn().addKeyValue("reason", refusal.detail()).log("the quota refuses writes");
    }
  }

  private String text(Reason reason) {
    return switch (reason) {
      case Offence offence when offence.owner.equals(KeyOwner.STORE) ->
          "%s have filled the store up to its reserve (quota %s). %s"
              .formatted(offence.owner.text(), size(quotaBytes), REMEDY);
      case Offence offence ->
          "%s has filled the store up to its reserve, and holds %s%% of it (%s with old revisions, quota %s). %s"
              .formatted(
                  offence.owner.text(),
                  offence.sharePercent(),
                  size(offence.bytes),
                  size(quotaBytes),
                  REMEDY);
      case OverLimit(var owner, long bytes, long limitBytes) ->
          "this write would exceed the limit of %s for %s, which holds %s with old revisions. %s, or when --quota-limits is raised"
              .formatted(size(limitBytes), owner.text(), size(bytes), REMEDY);
      case OverMemory over when over.owner.equals(KeyOwner.STORE) ->
          "the store has too many keys or revisions for the %s of memory for the key index. Delete unneeded keys and compact, or give the server more memory"
              .formatted(size(over.budgetBytes));
      case OverMemory(var owner, long bytes, long budgetBytes) ->
          "%s has too many keys or revisions, which use %s of the %s of memory for the key index. %s, or when the server gets more memory"
              .formatted(owner.text(), size(bytes), size(budgetBytes), REMEDY);
      case Cleanup(var offence) ->
          "%s has filled the store up to its reserve, and has no room left for updates (it holds %s%% of the store, quota %s). Remove the finalizers of its objects, delete other data, or raise --quota-backend-bytes"
              .formatted(offence.owner.text(), offence.sharePercent(), size(quotaBytes));
      case Leases(int leases) ->
          "%s leases have filled the store up to its reserve. Stop the client that grants them, and revoke them"
              .formatted(leases);
      case LeasesOverMemory(int leases) ->
          "%s leases use too much memory. Stop the client that grants them and revoke them, or give the server more memory"
              .formatted(leases);
      case Full _ ->
          "the store is full (quota %s). Delete what isn't needed, or raise --quota-backend-bytes"
              .formatted(size(quotaBytes));
    };
  }

  private static String size(long bytes) {
    int power = Math.clamp((63 - Long.numberOfLeadingZeros(bytes)) / 10, 1, 4);
    return String.format(
        Locale.ROOT, "%.1f %ciB", bytes / Math.pow(1024, power), "KMGT".charAt(power - 1));
  }

  long count() {
    return count.get();
  }

  /**
   * Returns the size that a limited prefix had when a write to it was last refused. Returns {@code
   * Long.MAX_VALUE} if no write was refused in the last minute.
   */
  long refusedAtBytes(KeyOwner limited) {
    LastRefusal last = recent.get(limited);
    return last != null && isRecent(last) ? last.bytes : Long.MAX_VALUE;
  }
}
