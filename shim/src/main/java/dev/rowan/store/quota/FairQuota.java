package dev.rowan.store.quota;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.rowanpb.QuotaOwner;
import dev.rowan.proto.rowanpb.QuotaState;
import dev.rowan.store.host.Clock;
import dev.rowan.store.index.KeyEntry;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.index.KeyIndexView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides which writes to refuse under {@code --quota-policy fair}. The applier consults this class
 * for each command, so each decision takes into account all earlier writes from every instance.
 * Methods run on the sequencer thread unless documented otherwise.
 *
 * <p>The store's size determines its {@link QuotaLevel}. The key index supplies the size of each
 * key owner. It also supplies the store's size, unless the database compresses values.
 */
public final class FairQuota {
  /** The key that kube-apiserver must write before it can compact. */
  private static final ByteString COMPACTOR_KEY = ByteString.copyFromUtf8("compact_rev_key");

  /** The maximum size of the value of {@link #COMPACTOR_KEY}, which is a revision in decimal. */
  private static final int COMPACTOR_VALUE_BYTES_MAX = 20;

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
  private final Map<KeyOwner, Long> limits = new LinkedHashMap<>();
  private final IndexMemory memory;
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

  /** The pending batch that collects a command's changes. */
  public interface Batch {
    /** Returns a view of the index that includes the batch's changes. */
    KeyIndexView view();

    /** Returns the current value of a live key. This may read from the log. */
    ByteString value(KeyEntry entry) throws LogException;

    void setMeta(String bucket, ByteString id, @Nullable ByteString blob);
  }

  /**
   * The key owners whose growth has filled the store, and the sizes from which that result was
   * computed.
   */
  private record CachedOffenders(
      Map<KeyOwner, Long> offenders, Usage baseline, long usedBytes, long keptBytes) {}

  /**
   * Creates the fair quota policy.
   *
   * @param quotaBytes the quota in bytes, or a negative number for no quota
   * @param limits the maximum number of bytes under each prefix
   * @param indexBytes the heap that is available to the key index
   * @param bytesInUse supplies the size of the store, including all published commits
   * @param shrinking returns true while that size doesn't reflect the last compaction yet
   */
  public FairQuota(
      long quotaBytes,
      Map<ByteString, Long> limits,
      long indexBytes,
      KeyIndex index,
      Baseline baseline,
      LongSupplier bytesInUse,
      BooleanSupplier shrinking,
      Clock clock) {
    this.quotaBytes = quotaBytes;
    limits.forEach((prefix, bytes) -> this.limits.put(new KeyOwner(prefix, false), bytes));
    this.memory = new IndexMemory(indexBytes);
    this.index = index;
    this.compactRevision = index.view().compactRevision();
    this.baseline = baseline;
    this.clock = clock;
    this.urgentNanos = clock.nanoTime() - URGENT_INTERVAL.toNanos();
    this.bytesInUse = bytesInUse;
    this.shrinking = shrinking;
    this.refusals = new QuotaRefusals(quotaBytes, clock);
  }

  /** Returns the size of the row that a put writes. */
  static long bytes(PutRequest put, @Nullable KeyEntry before) {
    return put.getIgnoreValue() && before != null
        ? before.liveBytes()
        : KeyEntry.rowBytes(put.getKey().size(), put.getValue().size());
  }

  /** Admits the puts of one command, or throws an exception to refuse them. */
  public void admit(List<PutRequest> puts, Batch batch) throws LogException {
    if (puts.isEmpty() || isCompactorWrite(puts)) {
      return;
    }
    KeyIndexView view = batch.view();
    long usedBytes = usedBytes(view);
    updateBaseline(usedBytes, batch);
    if (limits.isEmpty() && !memory.isScarce(view) && staysBelowNearLevel(puts, usedBytes)) {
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
      reason = reason != null ? reason : memory.overuse(put, view);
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
  public void admitLease(int leases, Batch batch) {
    long usedBytes = usedBytes(batch.view());
    if (usedBytes >= QuotaLevel.NEAR.of(quotaBytes)
        && (long) leases * KeyEntry.ROW_BYTES > quotaBytes / LEASE_FLOOD_DIVISOR) {
      throw refusals.refuse(new QuotaRefusals.Leases(leases), false);
    }
    if (memory.isFilledByLeases(leases, batch.view())) {
      throw refusals.refuse(new QuotaRefusals.LeasesOverMemory(leases), false);
    }
    if (usedBytes >= QuotaLevel.CLEANUP_ENDS.of(quotaBytes) && !expectsRoom(batch.view())) {
      throw refusals.refuse(new QuotaRefusals.Full(), false);
    }
  }

  private static boolean isCompactorWrite(List<PutRequest> puts) {
    return puts.size() == 1
        && puts.getFirst().getKey().equals(COMPACTOR_KEY)
        && puts.getFirst().getValue().size() <= COMPACTOR_VALUE_BYTES_MAX;
  }

  private boolean staysBelowNearLevel(List<PutRequest> puts, long usedBytes) {
    long bytes = usedBytes;
    for (PutRequest put : puts) {
      bytes += bytes(put, null);
    }
    return bytes < QuotaLevel.NEAR.of(quotaBytes);
  }

  private long usedBytes(KeyIndexView pending) {
    return bytesInUse.getAsLong() + pending.bytes().kept() - index.view().bytes().kept();
  }

  /** Records, replaces or removes the baseline, depending on the size of the store. */
  private void updateBaseline(long usedBytes, Batch batch) {
    KeyIndexView view = batch.view();
    boolean compacted = view.compactRevision() != compactRevision;
    compactRevision = view.compactRevision();
    Usage since = baseline.current();
    boolean moves =
        since == null
            ? usedBytes >= QuotaLevel.BASELINE.of(quotaBytes)
            : usedBytes
                    < (compacted ? QuotaLevel.BASELINE_STAYS : QuotaLevel.RELAXED).of(quotaBytes)
                || view.bytes().kept() < BASELINE_RESET_FRACTION * since.bytes(KeyOwner.STORE);
    if (moves) {
      ByteString blob =
          usedBytes < QuotaLevel.BASELINE.of(quotaBytes)
              ? null
              : Usage.of(view, usedBytes).encode();
      baseline.set(blob);
      batch.setMeta(Baseline.BUCKET, Baseline.ID, blob);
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
    for (Map.Entry<KeyOwner, Long> limit : limits.entrySet()) {
      KeyOwner owner = limit.getKey();
      if (put.getKey().startsWith(owner.prefix())) {
        long bytes = owner.bytes(view).kept();
        long excess = bytes + added.merge(owner, costBytes, Long::sum) - limit.getValue();
        if (excess > 0 && !isNeededLease(put, excess, limit.getValue(), view)) {
          return new QuotaRefusals.OverLimit(owner, bytes, limit.getValue());
        }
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
            owner, bytes.kept(), view.bytes().kept(), bytes.reclaimable() > excess);
      }
    }
    return null;
  }

  private Map<KeyOwner, Long> currentOffenders(long usedBytes, KeyIndexView view) {
    Usage since = baseline.current();
    if (since == null || usedBytes < QuotaLevel.NEAR.of(quotaBytes)) {
      return Map.of();
    }
    long keptBytes = view.bytes().kept();
    CachedOffenders last = cachedOffenders;
    if (last == null
        || !last.baseline.equals(since)
        || admittedBytes
                + Math.abs(usedBytes - last.usedBytes)
                + Math.abs(keptBytes - last.keptBytes)
            > 3 * quotaBytes / RESOLUTION) {
      last =
          new CachedOffenders(
              offenders(Usage.of(view, usedBytes), since), since, usedBytes, keptBytes);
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
    Usage since = baseline.current();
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
    return view.bytes().reclaimable() > quotaBytes / COMPACTION_GAIN_DIVISOR;
  }

  private boolean expectsRoom(KeyIndexView view) {
    return canMakeRoom(view) || shrinking.getAsBoolean();
  }

  /** Returns whether any prefix is near its limit. May be called from any thread. */
  boolean isNearALimit(KeyIndexView view) {
    return limits.entrySet().stream()
        .anyMatch(
            limit -> limit.getKey().bytes(view).kept() >= QuotaLevel.NEAR.of(limit.getValue()));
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
  void report(Usage now, QuotaState.Builder state) {
    KeyIndexView view = index.view();
    Usage since = baseline.committed();
    state.setFair(true).setFull(hasReached(QuotaLevel.WRITES_END));
    if (since != null && hasReached(QuotaLevel.NEAR)) {
      offenders(now, since)
          .forEach((owner, excess) -> {
            KeyIndexView.Bytes bytes = owner.bytes(view);
            // A key prefix that has grown only through routine updates isn't reported, because its
            // writes are at most delayed until the next compaction.
            if (bytes.reclaimable() <= excess || owner.singleKey() || refusals.wasRefused(owner)) {
              state.addRefused(owner.message(bytes.kept()));
            }
          });
    }
    limits.forEach((owner, limitBytes) -> {
      QuotaOwner limited =
          owner.message(owner.bytes(view).kept()).setLimitBytes(limitBytes).build();
      state.addLimited(limited);
      if (limited.getBytes() >= Math.min(limitBytes, refusals.refusedAtBytes(owner))) {
        state.addRefused(limited);
      }
    });
    for (KeyOwner large : now.owners().keySet()) {
      QuotaRefusals.OverMemory over = memory.overuse(large.prefix(), view);
      if (over != null
          && state.getRefusedList().stream()
              .noneMatch(listed -> listed.getPrefix().equals(over.owner().prefix()))) {
        state.addRefused(over.owner().message(over.owner().bytes(view).kept()));
      }
    }
  }

  /**
   * Counts and logs a quota error that is returned to a client of this instance. May be called from
   * any thread.
   */
  public void noteRefusal(EtcdException refusal) {
    refusals.note(refusal);
  }

  /** Returns the number of refused commands. May be called from any thread. */
  long refused() {
    return refusals.count();
  }
}
