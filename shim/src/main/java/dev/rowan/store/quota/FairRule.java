package dev.rowan.store.quota;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.rowanpb.QuotaOwner;
import dev.rowan.proto.rowanpb.QuotaState;
import dev.rowan.store.host.Clock;
import dev.rowan.store.index.KeyEntry;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.index.Measure;
import dev.rowan.store.lease.Lessor;
import dev.rowan.store.quota.FairQuota.Batch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The fair policy for one {@link Measure}. The store's size in that measure determines its {@link
 * QuotaLevel}, and the key index supplies the size of each key owner. Methods run on the sequencer
 * thread unless documented otherwise.
 */
final class FairRule {

  /**
   * The offending key owners are recomputed whenever 1/{@code RESOLUTION} of the quota has been
   * written or freed.
   */
  private static final int RESOLUTION = 512;

  /**
   * A new baseline is recorded when the store shrinks below this fraction of its baseline size.
   * Otherwise, a key prefix could grow back into the freed space unnoticed.
   */
  private static final double BASELINE_RESET_FRACTION = 0.97;

  /**
   * A key owner is considered to be flooding the store if it causes more than one urgent compaction
   * within this interval.
   */
  private static final Duration URGENT_INTERVAL = Duration.ofMinutes(1);

  /**
   * Leases are considered to be flooding the store once they use more than {@code quota /
   * LEASE_FLOOD_DIVISOR} bytes, which is the size of the quota's reserve.
   */
  private static final int LEASE_FLOOD_DIVISOR = 20;

  /**
   * The factor by which a prefix can exceed its limit during cleanup. Cleanup rewrites each object
   * twice: to set a deletion timestamp and to remove a finalizer.
   */
  private static final int CLEANUP_FACTOR = 3;

  /** An urgent compaction must free more than {@code quota / COMPACTION_GAIN_DIVISOR} bytes. */
  private static final int COMPACTION_GAIN_DIVISOR = 64;

  private final long quotaBytes;
  private final PrefixLimits limits;
  private final Measure measure;
  private final KeyIndex index;
  private final Baseline baseline;
  private final LongSupplier bytesInUse;
  private final BooleanSupplier shrinking;
  private final QuotaRefusals refusals;
  private final Clock clock;

  /** The time at which pruning finished after the last urgent compaction. */
  private volatile long urgentNanos;

  /** The key owners whose growth has filled the store, or null if they must be recomputed. */
  private @Nullable CachedOffenders cachedOffenders;

  private long admittedBytes;
  private long compactRevision;

  /**
   * The key owners whose growth has filled the store, and the sizes from which that result was
   * computed.
   */
  private record CachedOffenders(
      Map<KeyOwner, Long> offenders, Usage baseline, long usedBytes, long keptBytes) {}

  /**
   * Creates the rule.
   *
   * @param shrinking returns true while the store's size doesn't reflect the last compaction yet
   */
  FairRule(
      Measure measure,
      FairQuota.Space space,
      PrefixLimits limits,
      KeyIndex index,
      Baseline baseline,
      BooleanSupplier shrinking,
      Clock clock) {
    this.measure = measure;
    this.quotaBytes = space.bytesMax();
    this.limits = limits;
    this.index = index;
    this.compactRevision = index.view().compactRevision();
    this.baseline = baseline;
    this.clock = clock;
    this.urgentNanos = clock.nanoTime() - URGENT_INTERVAL.toNanos();
    this.bytesInUse = space.bytesInUse();
    this.shrinking = shrinking;
    this.refusals = new QuotaRefusals(measure, quotaBytes, clock);
  }

  /** Returns the space that a put takes. */
  private long bytes(PutRequest put, @Nullable KeyEntry before) {
    if (measure == Measure.STORAGE) {
      return FairQuota.bytes(put, before);
    }
    return before == null
        ? KeyEntry.heapBytes(put.getKey().size(), put.getLease() != 0, 1)
        : KeyEntry.OLDER_ROW_HEAP_BYTES;
  }

  /** Admits the puts of one command, or throws an exception to refuse them. */
  void admit(List<PutRequest> puts, Batch batch) throws LogException {
    KeyIndexView view = batch.view();
    long usedBytes = usedBytes(view);
    updateBaseline(usedBytes, batch);
    if (limits.isEmpty(view) && staysBelowNearLevel(puts, usedBytes)) {
      cachedOffenders = null;
      return;
    }
    long costBytes = 0;
    Map<KeyOwner, Long> limitedBytes = new HashMap<>();
    for (PutRequest put : puts) {
      KeyEntry entry = index.get(put.getKey().toByteArray());
      KeyEntry before = entry == null || entry.deleted() ? null : entry;
      costBytes += bytes(put, before);
      QuotaRefusals.Reason reason = overLimit(put, bytes(put, before), limitedBytes, view);
      QuotaRefusals.Offence offence = offence(put, usedBytes, view);
      reason = reason != null ? reason : offence;
      if (reason != null || usedBytes + costBytes >= QuotaLevel.WRITES_END.of(quotaBytes)) {
        requireExemption(put, before, reason, offence, usedBytes + costBytes, batch);
      }
    }
    admittedBytes += costBytes;
  }

  /**
   * Admits a new etcd lease, or throws an exception to refuse it. Leases are refused only as a last
   * resort, because kube-apiserver needs a new one every ten seconds.
   *
   * @param leases the number of existing leases
   */
  void admitLease(int leases, Batch batch) {
    long usedBytes = usedBytes(batch.view());
    long leaseBytes = measure == Measure.STORAGE ? KeyEntry.ROW_BYTES : Lessor.HEAP_BYTES;
    if (usedBytes >= QuotaLevel.NEAR.of(quotaBytes)
        && leases * leaseBytes > quotaBytes / LEASE_FLOOD_DIVISOR) {
      throw refusals.refuse(new QuotaRefusals.Leases(leases), false);
    }
    if (usedBytes >= QuotaLevel.CLEANUP_ENDS.of(quotaBytes) && !expectsRoom(batch.view())) {
      throw refusals.refuse(new QuotaRefusals.Full(), false);
    }
  }

  private boolean staysBelowNearLevel(List<PutRequest> puts, long usedBytes) {
    long bytes = usedBytes;
    for (PutRequest put : puts) {
      bytes += bytes(put, null);
    }
    return bytes < QuotaLevel.NEAR.of(quotaBytes);
  }

  private long usedBytes(KeyIndexView pending) {
    return bytesInUse.getAsLong()
        + measure.kept(pending.bytes())
        - measure.kept(index.view().bytes());
  }

  /** Records, replaces or removes the baseline, depending on the size of the store. */
  private void updateBaseline(long usedBytes, Batch batch) {
    KeyIndexView view = batch.view();
    boolean compacted = view.compactRevision() != compactRevision;
    compactRevision = view.compactRevision();
    Usage since = baseline.current(measure);
    boolean moves =
        since == null
            ? usedBytes >= QuotaLevel.BASELINE.of(quotaBytes)
            : usedBytes
                    < (compacted ? QuotaLevel.BASELINE_STAYS : QuotaLevel.RELAXED).of(quotaBytes)
                || measure.kept(view.bytes())
                    < BASELINE_RESET_FRACTION * since.bytes(KeyOwner.STORE);
    if (moves) {
      ByteString blob =
          usedBytes < QuotaLevel.BASELINE.of(quotaBytes)
              ? null
              : Usage.of(measure, view, usedBytes).encode();
      baseline.set(measure, blob);
      batch.setMeta(Baseline.bucket(measure), Baseline.ID, blob);
    }
  }

  /**
   * Returns the reason to refuse a put that would exceed a prefix limit, or null if no limit
   * prevents the put.
   *
   * @param added the bytes that the command's earlier puts have added under each limited prefix
   */
  private QuotaRefusals.@Nullable Reason overLimit(
      PutRequest put, long costBytes, Map<KeyOwner, Long> added, KeyIndexView view) {
    for (Map.Entry<ByteString, Long> limit : limits.of(put.getKey(), view).entrySet()) {
      KeyOwner owner = new KeyOwner(limit.getKey(), false);
      long bytes = owner.bytes(view).kept();
      long excess = bytes + added.merge(owner, costBytes, Long::sum) - limit.getValue();
      if (excess > 0 && !isNeededLease(put, excess, limit.getValue(), view)) {
        return new QuotaRefusals.OverLimit(owner, bytes, limit.getValue());
      }
    }
    return null;
  }

  /**
   * Returns whether a put is a Lease update that is allowed to exceed a prefix limit. Deleting
   * objects rewrites them, which can push a tenant over its limit, and the tenant's nodes and
   * controllers must keep working for the deletions to finish.
   */
  private static boolean isNeededLease(PutRequest put, long excess, long limit, KeyIndexView view) {
    return Exemption.isLease(put)
        && excess / CLEANUP_FACTOR <= limit
        && Math.min(excess, Exemption.leasesOf(put).bytes(view).kept()) <= limit / 4;
  }

  private QuotaRefusals.@Nullable Offence offence(
      PutRequest put, long usedBytes, KeyIndexView view) {
    Map<KeyOwner, Long> offenders = currentOffenders(usedBytes, view);
    if (offenders.isEmpty()) {
      return null;
    }
    List<KeyOwner> owners = new ArrayList<>(KeyOwner.of(put.getKey(), view).reversed());
    if (offenders.containsKey(KeyOwner.STORE) && !Exemption.isLease(put)) {
      owners.add(owners.getLast().orStoreIfEmpty(view));
    }
    for (KeyOwner owner : owners) {
      Long excess = offenders.get(owner);
      if (excess != null) {
        KeyIndexView.Bytes bytes = owner.bytes(view);
        return new QuotaRefusals.Offence(
            owner,
            measure.kept(bytes),
            measure.kept(view.bytes()),
            measure.reclaimable(bytes) > excess);
      }
    }
    return null;
  }

  private Map<KeyOwner, Long> currentOffenders(long usedBytes, KeyIndexView view) {
    Usage since = baseline.current(measure);
    if (since == null || usedBytes < QuotaLevel.NEAR.of(quotaBytes)) {
      return Map.of();
    }
    long keptBytes = measure.kept(view.bytes());
    CachedOffenders last = cachedOffenders;
    if (last == null
        || !last.baseline.equals(since)
        || admittedBytes
                + Math.abs(usedBytes - last.usedBytes)
                + Math.abs(keptBytes - last.keptBytes)
            > 3 * quotaBytes / RESOLUTION) {
      last =
          new CachedOffenders(
              offenders(Usage.of(measure, view, usedBytes), since), since, usedBytes, keptBytes);
      cachedOffenders = last;
      admittedBytes = 0;
    }
    return last.offenders;
  }

  private Map<KeyOwner, Long> offenders(Usage now, Usage since) {
    long usedBytes = now.usedBytes();
    long roomBytes = Math.max(quotaBytes / 100, QuotaLevel.WRITES_END.of(quotaBytes) - usedBytes);
    boolean crowded = usedBytes >= QuotaLevel.CROWDED.of(quotaBytes);
    // From the CROWDED level onwards, assume no compression, because a flood may compress less well
    // than earlier data.
    double compression = Math.min(now.compressionSince(since), crowded ? 1 : Double.MAX_VALUE);
    return Offenders.find(now, since, (long) (roomBytes * compression), crowded);
  }

  /**
   * Refuses a put unless it is exempt. Called for puts that the quota would not normally admit.
   *
   * @param reason the reason for the refusal, or null if the store as a whole is out of space
   * @param offence non-null if the key's owner has filled the store, regardless of {@code reason}
   * @param usedBytes the size of the store after the put
   */
  private void requireExemption(
      PutRequest put,
      @Nullable KeyEntry before,
      QuotaRefusals.@Nullable Reason reason,
      QuotaRefusals.@Nullable Offence offence,
      long usedBytes,
      Batch batch)
      throws LogException {
    Exemption exemption = Exemption.of(put, before, batch);
    if (exemption == Exemption.ENCRYPTED
        && reason instanceof QuotaRefusals.OverLimit over
        && over.bytes() / CLEANUP_FACTOR >= over.limitBytes()) {
      exemption = Exemption.NONE;
    }
    QuotaRefusals.Reason blame =
        exemption == Exemption.LEASE && isMinor(reason, before) ? null : reason;
    boolean compacts = usedBytes >= QuotaLevel.URGENT.of(quotaBytes) && canMakeRoom(batch.view());
    if (blame != null && (exemption == Exemption.NONE || before == null)) {
      boolean compactable =
          blame instanceof QuotaRefusals.Offence blamed && blamed.inOldRevisions();
      if (!compactable || !isChurn(before)) {
        throw refusals.refuse(
            blame, (compacts && compactable) || mayBeBystander(blame, usedBytes, batch.view()));
      }
    }
    Allowance allowance = Allowance.of(exemption, blame, offence);
    boolean expectsRoom = expectsRoom(batch.view());
    // Lease writes can't wait for space to be freed. A large deletion can push the store over its
    // quota, and a lease could expire before those rows are pruned.
    boolean cannotWait = allowance == Allowance.LEASE && expectsRoom;
    if (usedBytes >= allowance.cutoff(compacts).of(quotaBytes) && !cannotWait) {
      throw refusals.refuse(
          allowance == Allowance.OFFENDER_GROWS && offence != null
              ? new QuotaRefusals.Cleanup(offence)
              : new QuotaRefusals.Full(),
          expectsRoom || exemption != Exemption.NONE);
    }
  }

  /**
   * Returns whether an offender holds less than an urgent compaction is about to free. It may be
   * blamed only because other key owners' old revisions crowd the store, so its write should be
   * checked again after the compaction.
   */
  private boolean mayBeBystander(QuotaRefusals.Reason blame, long usedBytes, KeyIndexView view) {
    return blame instanceof QuotaRefusals.Offence offence
        && offence.bytes() < quotaBytes / COMPACTION_GAIN_DIVISOR
        && usedBytes >= QuotaLevel.URGENT.of(quotaBytes)
        && expectsRoom(view);
  }

  /**
   * Returns whether a key prefix's excess growth comes only from normal lease renewals. Even these
   * can exceed the remaining space if another prefix has used up most of it.
   */
  private boolean isMinor(QuotaRefusals.@Nullable Reason reason, @Nullable KeyEntry before) {
    Usage since = baseline.current(measure);
    return since != null
        && reason instanceof QuotaRefusals.Offence offence
        && (before != null || offence.inOldRevisions())
        && offence.bytes() - since.bytes(offence.owner()) < quotaBytes / LEASE_FLOOD_DIVISOR;
  }

  /**
   * Returns whether a write may be a routine update rather than part of a flood, such as a pod
   * update in a store that has slowly become almost full. Such a write is admitted, and an urgent
   * compaction then frees the old revisions.
   */
  private boolean isChurn(@Nullable KeyEntry before) {
    return (before == null || before.changesKept() <= Exemption.REVISIONS_MAX)
        && clock.since(urgentNanos).compareTo(URGENT_INTERVAL) >= 0;
  }

  /**
   * Records that pruning has finished after an urgent compaction. May be called from any thread.
   */
  void prunedUrgently() {
    urgentNanos = clock.nanoTime();
  }

  /**
   * Returns whether a compaction would free enough space to be worth its cost. May be called from
   * any thread.
   */
  boolean canMakeRoom(KeyIndexView view) {
    return measure.reclaimable(view.bytes()) > quotaBytes / COMPACTION_GAIN_DIVISOR;
  }

  private boolean expectsRoom(KeyIndexView view) {
    return canMakeRoom(view) || shrinking.getAsBoolean();
  }

  /** Returns whether any prefix is near its limit. May be called from any thread. */
  boolean isNearALimit(KeyIndexView view) {
    return limits.all(view).entrySet().stream()
        .anyMatch(limit ->
            new KeyOwner(limit.getKey(), false).bytes(view).kept()
                >= QuotaLevel.NEAR.of(limit.getValue()));
  }

  /**
   * Returns whether the store's committed size has reached the given level. May be called from any
   * thread.
   */
  boolean hasReached(QuotaLevel level) {
    return bytesInUse.getAsLong() >= level.of(quotaBytes);
  }

  /**
   * Adds the prefix limits to a quota report, along with the key owners whose writes are refused.
   * Uses only published state, and may be called from any thread.
   */
  void report(QuotaState.Builder state) {
    KeyIndexView view = index.view();
    Usage since = baseline.committed(measure);
    state.setFull(state.getFull() || hasReached(QuotaLevel.WRITES_END));
    if (since != null && hasReached(QuotaLevel.NEAR)) {
      offenders(Usage.of(measure, view, bytesInUse.getAsLong()), since)
          .forEach((owner, excess) -> {
            KeyIndexView.Bytes bytes = owner.bytes(view);
            // A key prefix that has grown only through routine updates isn't reported, because its
            // writes are at most delayed until the next compaction.
            boolean refused =
                measure.reclaimable(bytes) <= excess
                    || owner.singleKey()
                    || refusals.wasRefused(owner);
            if (refused
                && state.getRefusedList().stream()
                    .noneMatch(listed -> listed.getPrefix().equals(owner.prefix()))) {
              state.addRefused(owner.message(bytes.kept()));
            }
          });
    }
    limits
        .all(view)
        .forEach((prefix, limitBytes) -> {
          KeyOwner owner = new KeyOwner(prefix, false);
          QuotaOwner limited =
              owner.message(owner.bytes(view).kept()).setLimitBytes(limitBytes).build();
          state.addLimited(limited);
          if (limited.getBytes() >= Math.min(limitBytes, refusals.refusedAtBytes(owner))) {
            state.addRefused(limited);
          }
        });
  }
}
