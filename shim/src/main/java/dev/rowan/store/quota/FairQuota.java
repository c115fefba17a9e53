package dev.rowan.store.quota;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.rowanpb.QuotaState;
import dev.rowan.store.host.Clock;
import dev.rowan.store.index.KeyEntry;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.index.Measure;
import dev.rowan.support.Throttle;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which writes to refuse under {@code --quota-policy fair}, by applying one {@link
 * FairRule} to the database's space and to the index's memory. The applier consults this class for
 * each command, so each decision takes into account all earlier writes from every instance. The
 * methods that admit commands run on the sequencer thread, and the others may be called from any
 * thread.
 */
public final class FairQuota {

  private static final Logger log = LoggerFactory.getLogger(FairQuota.class);

  /** The key that kube-apiserver must write before it can compact. */
  private static final ByteString COMPACTOR_KEY = ByteString.copyFromUtf8("compact_rev_key");

  /** The maximum size of the value of {@link #COMPACTOR_KEY}, which is a revision in decimal. */
  private static final int COMPACTOR_VALUE_BYTES_MAX = 20;

  private final List<FairRule> rules;
  private final Throttle logThrottle = new Throttle(Duration.ofMinutes(1));
  private final AtomicLong refused = new AtomicLong();

  /** The pending batch that collects a command's changes. */
  public interface Batch {
    /** Returns a view of the index that includes the batch's changes. */
    KeyIndexView view();

    /** Returns the current value of a live key. This may read from the log. */
    ByteString value(KeyEntry entry) throws LogException;

    void setMeta(String bucket, ByteString id, @Nullable ByteString blob);
  }

  /**
   * The space in one measure.
   *
   * @param bytesMax negative for no limit
   * @param bytesInUse supplies the size of the store, including all published commits
   */
  public record Space(long bytesMax, LongSupplier bytesInUse) {}

  /**
   * Creates the fair quota policy.
   *
   * @param limits the maximum number of bytes under each prefix
   * @param shrinking returns true while the store's size doesn't reflect the last compaction yet
   */
  public FairQuota(
      Space storage,
      Space memory,
      Map<ByteString, Long> limits,
      KeyIndex index,
      Baseline baseline,
      BooleanSupplier shrinking,
      Clock clock) {
    rules =
        List.of(
            new FairRule(
                Measure.STORAGE,
                storage,
                new PrefixLimits(limits, true),
                index,
                baseline,
                shrinking,
                clock),
            new FairRule(
                Measure.MEMORY, memory, PrefixLimits.NONE, index, baseline, shrinking, clock));
  }

  /** Returns the part of a limit that is open to writes without an exemption. */
  public static long ordinaryBytes(long bytesMax) {
    return QuotaLevel.WRITES_END.of(bytesMax);
  }

  /** Returns the size of the row that a put writes. */
  static long bytes(PutRequest put, @Nullable KeyEntry before) {
    return put.getIgnoreValue() && before != null
        ? before.liveBytes()
        : KeyEntry.rowBytes(put.getKey().size(), put.getValue().size());
  }

  /** Admits the puts of one command, or throws an exception to refuse them. */
  public void admit(List<PutRequest> puts, Batch batch) throws LogException {
    if (!puts.isEmpty() && !isCompactorWrite(puts)) {
      for (FairRule rule : rules) {
        rule.admit(puts, batch);
      }
    }
  }

  private static boolean isCompactorWrite(List<PutRequest> puts) {
    return puts.size() == 1
        && puts.getFirst().getKey().equals(COMPACTOR_KEY)
        && puts.getFirst().getValue().size() <= COMPACTOR_VALUE_BYTES_MAX;
  }

  /** Admits a new etcd lease next to the given number, or throws an exception to refuse it. */
  public void admitLease(int leases, Batch batch) {
    rules.forEach(rule -> rule.admitLease(leases, batch));
  }

  /** Records that pruning has finished after an urgent compaction. */
  void prunedUrgently() {
    rules.forEach(FairRule::prunedUrgently);
  }

  /** Returns whether the store has reached a level in a measure that a compaction would relieve. */
  boolean canMakeRoom(QuotaLevel level, KeyIndexView view) {
    return rules.stream().anyMatch(rule -> rule.hasReached(level) && rule.canMakeRoom(view));
  }

  boolean isNearALimit(KeyIndexView view) {
    return rules.stream().anyMatch(rule -> rule.isNearALimit(view));
  }

  boolean hasReached(QuotaLevel level) {
    return rules.stream().anyMatch(rule -> rule.hasReached(level));
  }

  /** Adds the prefix limits to a report, along with the key owners whose writes are refused. */
  void report(QuotaState.Builder state) {
    state.setFair(true);
    rules.forEach(rule -> rule.report(state));
  }

  /** Counts and logs a quota error that is returned to a client of this instance. */
  public void noteRefusal(EtcdException refusal) {
    refused.incrementAndGet();
    if (logThrottle.tryAcquire()) {
      log.atWarn().addKeyValue("reason", refusal.detail()).log("the quota refuses writes");
    }
  }

  /** Returns the number of refused commands. */
  long refused() {
    return refused.get();
  }
}
