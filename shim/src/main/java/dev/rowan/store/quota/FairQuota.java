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
 * Decides which writes a store with {@code --quota-policy fair} refuses. The applier asks it for
 * each command, so the decision includes all earlier writes of every instance. Runs on the
 * sequencer's thread, unless a method says otherwise.
 *
 * <p>The owners' bytes come from the key index. So does the store's size, of which the {@link
 * Level}s are shares, unless the database compresses values.
 */
public final class FairQuota {
  /** kube-apiserver compacts only after it has written this key. */
  private static final ByteString COMPACTOR_KEY = ByteString.copyFromUtf8("compact_rev_key");

  /** The compactor writes a revision in decimal. */
  private static final int COMPACTOR_VALUE_BYTES_MAX = 20;

  /** The offenders are determined again when this part of the quota was written or freed. */
  private static final int RESOLUTION = 512;

  /**
   * A store that shrinks to this part of its baseline gets a new one, so that no credit remains.
   */
  private static final double SHRUNK = 0.97;

  /** An owner whose old revisions need urgent compactions more often than this is a flood. */
  private static final Duration URGENT_INTERVAL = Duration.ofMinutes(1);

  /** Leases are a flood once they take this part of the quota, which is the size of the reserve. */
  private static final int LEASE_FLOOD_DIVISOR = 20;

  /**
   * The multiple of its limit that a prefix reaches if each object gets a deletion timestamp and
   * then loses one of its finalizers.
   */
  private static final int CLEANUP_FACTOR = 3;

  private final long quotaBytes;
  private final Map<KeyOwner, Long> limits = new LinkedHashMap<>();
  private final KeyIndex index;
  private final Baseline baseline;
  private final LongSupplier bytesInUse;
  private final BooleanSupplier shrinking;
  private final Refusals refusals;
  private final Clock clock;

  /** When the pruning of the last urgent compaction ended. */
  private volatile long urgentNanos;

  /** Null if the offenders must be determined again. */
  private @Nullable Verdict verdict;

  private long admittedBytes;
  private long compactRevision;

  /** The batch that a command is applied to. */
  public interface Batch {
    /** The index with the batch's changes. */
    KeyIndexView view();

    /** The newest value of a live key. May read the log. */
    ByteString value(KeyEntry entry) throws LogException;

    void setMeta(String bucket, ByteString id, @Nullable ByteString blob);
  }

  /** The offenders, and the state from which they follow. */
  private record Verdict(
      Map<KeyOwner, Long> offenders, Usage baseline, long usedBytes, long keptBytes) {}

  /**
   * @param quotaBytes negative for no quota
   * @param limits the most bytes below each prefix
   * @param bytesInUse the size of the store, including all published commits
   * @param shrinking whether that size doesn't show the last compaction yet
   */
  public FairQuota(
      long quotaBytes,
      Map<ByteString, Long> limits,
      KeyIndex index,
      Baseline baseline,
      LongSupplier bytesInUse,
      BooleanSupplier shrinking,
      Clock clock) {
    this.quotaBytes = quotaBytes;
    limits.forEach((prefix, bytes) -> this.limits.put(new KeyOwner(prefix, false), bytes));
    this.index = index;
    this.compactRevision = index.view().compactRevision();
    this.baseline = baseline;
    this.clock = clock;
    this.urgentNanos = clock.nanoTime() - URGENT_INTERVAL.toNanos();
    this.bytesInUse = bytesInUse;
    this.shrinking = shrinking;
    this.refusals = new Refusals(quotaBytes, clock);
  }

  /** The bytes of the row that a put writes. */
  static long bytes(PutRequest put, @Nullable KeyEntry before) {
    return put.getIgnoreValue() && before != null
        ? before.liveBytes()
        : KeyEntry.rowBytes(put.getKey().size(), put.getValue().size());
  }

  /** Admits the puts of one command, or throws the refusal. */
  public void admit(List<PutRequest> puts, Batch batch) throws LogException {
    if (puts.isEmpty() || isOfCompactor(puts)) {
      return;
    }
    KeyIndexView view = batch.view();
    long usedBytes = usedBytes(view);
    moveBaseline(usedBytes, batch);
    if (limits.isEmpty() && isFarFromNear(puts, usedBytes)) {
      verdict = null;
      return;
    }
    long costBytes = 0;
    Map<KeyOwner, Long> limitedBytes = new HashMap<>();
    for (PutRequest put : puts) {
      KeyEntry entry = index.get(put.getKey().toByteArray());
      KeyEntry before = entry == null || entry.deleted() ? null : entry;
      costBytes += bytes(put, before);
      Refusals.Reason reason = overLimit(put, bytes(put, before), limitedBytes, view);
      Refusals.Offence offence = offence(put, usedBytes, view);
      reason = reason != null ? reason : offence;
      if (reason != null || usedBytes + costBytes >= Level.WRITES_END.of(quotaBytes)) {
        requireExemption(put, before, reason, offence, usedBytes + costBytes, batch);
      }
    }
    admittedBytes += costBytes;
  }

  /**
   * Admits a new etcd lease, or throws the refusal. kube-apiserver needs one every ten seconds.
   *
   * @param leases the number of existing ones
   */
  public void admitLease(int leases, Batch batch) {
    long usedBytes = usedBytes(batch.view());
    if (usedBytes >= Level.NEAR.of(quotaBytes)
        && (long) leases * KeyEntry.ROW_BYTES > quotaBytes / LEASE_FLOOD_DIVISOR) {
      throw refusals.refuse(new Refusals.Leases(leases), false);
    }
    if (usedBytes >= Level.CLEANUP_ENDS.of(quotaBytes) && !expectsRoom(batch.view())) {
      throw refusals.refuse(new Refusals.Full(), false);
    }
  }

  private static boolean isOfCompactor(List<PutRequest> puts) {
    return puts.size() == 1
        && puts.getFirst().getKey().equals(COMPACTOR_KEY)
        && puts.getFirst().getValue().size() <= COMPACTOR_VALUE_BYTES_MAX;
  }

  private boolean isFarFromNear(List<PutRequest> puts, long usedBytes) {
    long bytes = usedBytes;
    for (PutRequest put : puts) {
      bytes += bytes(put, null);
    }
    return bytes < Level.NEAR.of(quotaBytes);
  }

  private long usedBytes(KeyIndexView pending) {
    return bytesInUse.getAsLong() + pending.bytes().kept() - index.view().bytes().kept();
  }

  /** Records, renews or removes the baseline. */
  private void moveBaseline(long usedBytes, Batch batch) {
    KeyIndexView view = batch.view();
    boolean compacted = view.compactRevision() != compactRevision;
    compactRevision = view.compactRevision();
    Usage since = baseline.current();
    boolean moves =
        since == null
            ? usedBytes >= Level.BASELINE.of(quotaBytes)
            : usedBytes < (compacted ? Level.BASELINE_STAYS : Level.RELAXED).of(quotaBytes)
                || view.bytes().kept() < SHRUNK * since.bytes(KeyOwner.STORE);
    if (moves) {
      ByteString blob =
          usedBytes < Level.BASELINE.of(quotaBytes) ? null : Usage.of(view, usedBytes).encode();
      baseline.set(blob);
      batch.setMeta(Baseline.BUCKET, Baseline.ID, blob);
    }
  }

  /**
   * @param added the bytes of the command's earlier puts below each limit
   */
  private Refusals.@Nullable Reason overLimit(
      PutRequest put, long costBytes, Map<KeyOwner, Long> added, KeyIndexView view) {
    for (Map.Entry<KeyOwner, Long> limit : limits.entrySet()) {
      KeyOwner owner = limit.getKey();
      if (put.getKey().startsWith(owner.prefix())) {
        long bytes = owner.bytes(view).kept();
        long excess = bytes + added.merge(owner, costBytes, Long::sum) - limit.getValue();
        if (excess > 0 && !isNeededLease(put, excess, limit.getValue(), view)) {
          return new Refusals.OverLimit(owner, bytes, limit.getValue());
        }
      }
    }
    return null;
  }

  /** A tenant needs its nodes and controllers to clean up, also if that has exceeded its limit. */
  private static boolean isNeededLease(PutRequest put, long excess, long limit, KeyIndexView view) {
    return Exemption.isLease(put)
        && excess / CLEANUP_FACTOR <= limit
        && Math.min(excess, Exemption.leasesOf(put).bytes(view).kept()) <= limit / 4;
  }

  private Refusals.@Nullable Offence offence(PutRequest put, long usedBytes, KeyIndexView view) {
    Map<KeyOwner, Long> offenders = currentOffenders(usedBytes, view);
    if (offenders.isEmpty()) {
      return null;
    }
    List<KeyOwner> owners = new ArrayList<>(KeyOwner.of(put.getKey(), view).reversed());
    if (offenders.containsKey(KeyOwner.STORE)
        && owners.getLast().bytes(view).kept() == 0
        && !Exemption.isLease(put)) {
      // A flood may invent a resource for each key.
      owners.add(KeyOwner.STORE);
    }
    for (KeyOwner owner : owners) {
      Long excess = offenders.get(owner);
      if (excess != null) {
        KeyIndexView.Bytes bytes = owner.bytes(view);
        return new Refusals.Offence(owner, bytes.kept(), view.bytes().kept(), bytes.old() > excess);
      }
    }
    return null;
  }

  private Map<KeyOwner, Long> currentOffenders(long usedBytes, KeyIndexView view) {
    Usage since = baseline.current();
    if (since == null || usedBytes < Level.NEAR.of(quotaBytes)) {
      return Map.of();
    }
    long keptBytes = view.bytes().kept();
    Verdict last = verdict;
    if (last == null
        || !last.baseline.equals(since)
        || admittedBytes
                + Math.abs(usedBytes - last.usedBytes)
                + Math.abs(keptBytes - last.keptBytes)
            > 3 * quotaBytes / RESOLUTION) {
      last = new Verdict(offenders(Usage.of(view, usedBytes), since), since, usedBytes, keptBytes);
      verdict = last;
      admittedBytes = 0;
    }
    return last.offenders;
  }

  private Map<KeyOwner, Long> offenders(Usage now, Usage since) {
    long usedBytes = now.usedBytes();
    long roomBytes = Math.max(quotaBytes / 100, Level.WRITES_END.of(quotaBytes) - usedBytes);
    boolean crowded = usedBytes >= Level.CROWDED.of(quotaBytes);
    // A flood that has come this far may not compress like an earlier one.
    double compression = Math.min(now.compressionSince(since), crowded ? 1 : Double.MAX_VALUE);
    return Offenders.find(now, since, (long) (roomBytes * compression), crowded);
  }

  /**
   * Throws the refusal of a put that an ordinary write would get, unless the put is exempt.
   *
   * @param reason null if the store as a whole lacks room
   * @param offence null unless the owner has filled the store, whatever the reason says
   * @param usedBytes the size after the put
   */
  private void requireExemption(
      PutRequest put,
      @Nullable KeyEntry before,
      Refusals.@Nullable Reason reason,
      Refusals.@Nullable Offence offence,
      long usedBytes,
      Batch batch)
      throws LogException {
    Exemption exemption = Exemption.of(put, before, batch);
    if (exemption == Exemption.ENCRYPTED
        && reason instanceof Refusals.OverLimit over
        && over.bytes() / CLEANUP_FACTOR >= over.limitBytes()) {
      exemption = Exemption.NONE;
    }
    Refusals.Reason blame = exemption == Exemption.LEASE && isMinor(reason, before) ? null : reason;
    boolean compacts = usedBytes >= Level.URGENT.of(quotaBytes) && canMakeRoom(batch.view());
    if (blame != null && (exemption == Exemption.NONE || before == null)) {
      boolean compactable = blame instanceof Refusals.Offence blamed && blamed.inOldRevisions();
      if (!compactable || !isChurn(before)) {
        throw refusals.refuse(blame, compacts && compactable);
      }
    }
    Allowance allowance = Allowance.of(exemption, blame, offence);
    boolean expectsRoom = expectsRoom(batch.view());
    // The rows of a large deletion can exceed the quota, and take longer to prune than a lease
    // lasts.
    boolean cannotWait = allowance == Allowance.LEASE && expectsRoom;
    if (usedBytes >= allowance.end(compacts).of(quotaBytes) && !cannotWait) {
      throw refusals.refuse(
          allowance == Allowance.OFFENDER_GROWS && offence != null
              ? new Refusals.Cleanup(offence.owner())
              : new Refusals.Full(),
          expectsRoom || exemption != Exemption.NONE);
    }
  }

  /**
   * Whether an offence is no more than the usual renewals of leases. These exceed the remaining
   * room as soon as another owner has left little of it.
   */
  private boolean isMinor(Refusals.@Nullable Reason reason, @Nullable KeyEntry before) {
    Usage since = baseline.current();
    return since != null
        && reason instanceof Refusals.Offence offence
        && (before != null || offence.inOldRevisions())
        && offence.bytes() - since.bytes(offence.owner()) < quotaBytes / LEASE_FLOOD_DIVISOR;
  }

  /**
   * Whether a write may be ordinary churn, like that of pods in a store that a slow leak has
   * filled. It passes, and an urgent compaction then frees its owner's old revisions.
   */
  private boolean isChurn(@Nullable KeyEntry before) {
    return (before == null || before.changesKept() <= Exemption.REVISIONS_MAX)
        && clock.since(urgentNanos).compareTo(URGENT_INTERVAL) >= 0;
  }

  /** Notes that an urgent compaction has been pruned. Any thread. */
  void prunedUrgently() {
    urgentNanos = clock.nanoTime();
  }

  /** Whether a compaction would free enough to be worth its cost. Any thread. */
  boolean canMakeRoom(KeyIndexView view) {
    return view.bytes().old() > quotaBytes / 64;
  }

  private boolean expectsRoom(KeyIndexView view) {
    return canMakeRoom(view) || shrinking.getAsBoolean();
  }

  /** Whether a prefix is near its limit. Any thread. */
  boolean isNearALimit(KeyIndexView view) {
    return limits.entrySet().stream()
        .anyMatch(limit -> limit.getKey().bytes(view).kept() >= Level.NEAR.of(limit.getValue()));
  }

  /** Whether the published store has reached a level. Any thread. */
  boolean hasReached(Level level) {
    return bytesInUse.getAsLong() >= level.of(quotaBytes);
  }

  /** Adds the limits and the refused owners of the published store to a report. Any thread. */
  void report(Usage now, QuotaState.Builder state) {
    KeyIndexView view = index.view();
    Usage since = baseline.committed();
    state.setFair(true).setFull(hasReached(Level.WRITES_END));
    if (since != null && hasReached(Level.NEAR)) {
      offenders(now, since)
          .forEach((owner, excess) -> {
            KeyIndexView.Bytes bytes = owner.bytes(view);
            // Ordinary churn passes, or only waits for a compaction.
            if (bytes.old() <= excess || owner.singleKey() || refusals.wasRefused(owner)) {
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
  }

  /** Counts and logs a refusal that a client of this instance gets. Any thread. */
  public void noteRefusal(EtcdException refusal) {
    refusals.note(refusal);
  }

  /** Commands that were refused. Any thread. */
  long refused() {
    return refusals.count();
  }
}
