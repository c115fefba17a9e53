package dev.rowan.store.quota;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.store.host.Clock;
import dev.rowan.store.index.Measure;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Builds the error messages for writes that the fair policy refuses. An error mentions only the
 * refused key or one of its prefixes, so it reveals nothing about other clients' keys. Thread-safe.
 */
final class QuotaRefusals {
  private static final Duration RECENT = Duration.ofMinutes(1);

  private static final String REMEDY =
      "Stop the client that is writing there, and delete unneeded data. Writes resume "
          + "automatically after the next compaction";

  private final Measure measure;
  private final long quotaBytes;
  private final Clock clock;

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

  /** The write would exceed the limit of a prefix. */
  record OverLimit(KeyOwner owner, long bytes, long limitBytes) implements Reason {}

  /**
   * A key owner that filled the store has also used up the extra space allowed for deleting its
   * objects.
   */
  record Cleanup(Offence offence) implements Reason {}

  /** The store has been filled by etcd leases, which don't belong to any key prefix. */
  record Leases(int count) implements Reason {}

  /** The store has no room for this kind of write. */
  record Full() implements Reason {}

  private record LastRefusal(long bytes, long nanos) {}

  QuotaRefusals(Measure measure, long quotaBytes, Clock clock) {
    this.measure = measure;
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
    String text = measure == Measure.STORAGE ? text(reason) : memoryText(reason);
    return EtcdError.NO_SPACE.exception().with(text, temporary);
  }

  private void remember(KeyOwner owner, long bytes) {
    if (recent.put(owner, new LastRefusal(bytes, clock.nanoTime())) == null) {
      recent.values().removeIf(last -> !isRecent(last));
    }
  }

  private boolean isRecent(LastRefusal last) {
    return clock.since(last.nanos).compareTo(RECENT) <= 0;
  }

  /** Returns whether this instance has refused a write by the given owner in the last minute. */
  boolean wasRefused(KeyOwner owner) {
    LastRefusal last = recent.get(owner);
    return last != null && isRecent(last);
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
          "this write would exceed the limit of %s for %s, which holds %s with old revisions. %s, or when rowan limit raises the limit"
              .formatted(size(limitBytes), owner.text(), size(bytes), REMEDY);
      case Cleanup(var offence) ->
          "%s has filled the store up to its reserve, and has no room left for updates (it holds %s%% of the store, quota %s). Remove the finalizers of its objects, delete other data, or raise --quota-backend-bytes"
              .formatted(offence.owner.text(), offence.sharePercent(), size(quotaBytes));
      case Leases(int leases) ->
          "%s leases have filled the store up to its reserve. Stop the client that grants them, and revoke them"
              .formatted(leases);
      case Full _ ->
          "the store is full (quota %s). Delete what isn't needed, or raise --quota-backend-bytes"
              .formatted(size(quotaBytes));
    };
  }

  private String memoryText(Reason reason) {
    String tooMany =
        "has too many keys or revisions for the %s of memory for the key index"
            .formatted(size(quotaBytes));
    return switch (reason) {
      case Offence offence when !offence.owner.equals(KeyOwner.STORE) ->
          "%s %s, and uses %s of it. %s, or when the server gets more memory"
              .formatted(offence.owner.text(), tooMany, size(offence.bytes), REMEDY);
      case Cleanup(var offence) ->
          "%s %s, and has no room left for updates. Remove the finalizers of its objects, delete other keys, or give the server more memory"
              .formatted(offence.owner.text(), tooMany);
      case Leases(int leases) ->
          "%s leases use too much memory. Stop the client that grants them and revoke them, or give the server more memory"
              .formatted(leases);
      case Offence _, OverLimit _, Full _ ->
          "the store %s. Delete unneeded keys, or give the server more memory".formatted(tooMany);
    };
  }

  private static String size(long bytes) {
    int power = Math.clamp((63 - Long.numberOfLeadingZeros(bytes)) / 10, 1, 4);
    return String.format(
        Locale.ROOT, "%.1f %ciB", bytes / Math.pow(1024, power), "KMGT".charAt(power - 1));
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
