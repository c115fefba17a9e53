package dev.rowan.store.quota;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.rowan.proto.rowanpb.QuotaOwner;
import dev.rowan.proto.rowanpb.QuotaState;
import dev.rowan.store.host.Clock;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.index.Measure;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Reports which key owner is growing fastest, and which owners' writes are being refused. The
 * metrics and the console show this report. Thread-safe.
 *
 * <p>A busy owner grows after each compaction and shrinks again at the next one. Growth is
 * therefore measured relative to the owner's peak size in the last ten minutes, a period that spans
 * two compactions.
 */
public final class QuotaReport {
  /** The interval between calls to {@link #sample}. */
  public static final Duration PERIOD = Duration.ofSeconds(30);

  private static final int SAMPLES_MAX = 22;

  /**
   * A row takes up to three times its size in the database. Any further overhead, such as empty
   * tables or deleted rows that await a vacuum, doesn't grow with new writes.
   */
  private static final double COMPRESSION_MIN = 1.0 / 3;

  private final long quotaBytes;
  private final @Nullable FairQuota fair;
  private final BooleanSupplier enforced;
  private final KeyIndex index;
  private final LongSupplier bytesInUse;
  private final Clock clock;

  @GuardedBy("this")
  private final Deque<Sample> samples = new ArrayDeque<>();

  private record Sample(Usage usage, long nanos) {}

  /**
   * Creates the report and takes the first sample.
   *
   * @param fair the fair policy, or null if a different policy is configured
   * @param enforced returns false while this store is a mirror and its source accepts the writes
   */
  public QuotaReport(
      long quotaBytes,
      @Nullable FairQuota fair,
      BooleanSupplier enforced,
      KeyIndex index,
      LongSupplier bytesInUse,
      Clock clock) {
    this.quotaBytes = quotaBytes;
    this.fair = fair;
    this.enforced = enforced;
    this.index = index;
    this.bytesInUse = bytesInUse;
    this.clock = clock;
    sample();
  }

  private Usage usage() {
    return Usage.of(Measure.STORAGE, index.view(), bytesInUse.getAsLong());
  }

  public synchronized void sample() {
    samples.addLast(new Sample(usage(), clock.nanoTime()));
    if (samples.size() > SAMPLES_MAX) {
      samples.removeFirst();
    }
  }

  /** Returns the quota state, including all key owners. */
  public QuotaState state() {
    QuotaState.Builder state = QuotaState.newBuilder();
    Usage now = usage();
    if (fair != null) {
      fair.report(state);
    } else {
      state.setIgnoredLimits(PrefixLimits.countStored(index.view()));
    }
    if (!enforced.getAsBoolean()) {
      state.clearRefused().clearFull();
    }
    addGrowth(now, state);
    return state.build();
  }

  /**
   * Returns the quota state, omitting the key prefixes that the caller is not allowed to read.
   *
   * @param readable tests whether the caller may read all keys with a given prefix
   */
  public QuotaState state(Predicate<ByteString> readable) {
    QuotaState all = state();
    Predicate<QuotaOwner> shown = owner -> readable.test(owner.getPrefix());
    QuotaState.Builder state = all.toBuilder().clearRefused().clearLimited();
    all.getRefusedList().stream().filter(shown).forEach(state::addRefused);
    state.setRefusedHidden(all.getRefusedCount() - state.getRefusedCount());
    all.getLimitedList().stream().filter(shown).forEach(state::addLimited);
    return (shown.test(all.getFastest()) ? state : state.clearFastest().clearBytesPerSecond())
        .build();
  }

  /** Returns the number of commands that this instance has refused. */
  public long refused() {
    return fair == null ? 0 : fair.refused();
  }

  private void addGrowth(Usage now, QuotaState.Builder state) {
    List<Sample> earlier = earlier();
    ToLongFunction<KeyOwner> growth =
        owner ->
            now.bytes(owner)
                - earlier.stream().mapToLong(each -> each.usage.bytesAtMost(owner)).max().orElse(0);
    KeyOwner fastest = fastest(now, growth);
    if (growth.applyAsLong(fastest) <= 0) {
      return;
    }
    double seconds = Math.max(1, clock.since(earlier.getLast().nanos).toMillis() / 1000.0);
    double rate = growth.applyAsLong(fastest) / seconds;
    state.setFastest(fastest.message(now.bytes(fastest))).setBytesPerSecond(rate);
    if (quotaBytes >= 0) {
      double compression = Math.max(COMPRESSION_MIN, now.compressionSince(earlier.getLast().usage));
      double roomBytes = (quotaBytes - now.usedBytes()) * compression;
      state.setSecondsLeft(Math.max(1, roomBytes / rate));
    }
  }

  /** Returns all samples except the latest, which may be too recent to yield a meaningful rate. */
  private synchronized List<Sample> earlier() {
    return List.copyOf(samples).subList(0, Math.max(1, samples.size() - 1));
  }

  /**
   * Returns the fastest-growing key owner. The search starts at the resource that has grown most,
   * and descends as long as a single child accounts for most of the growth.
   */
  private static KeyOwner fastest(Usage now, ToLongFunction<KeyOwner> growth) {
    KeyOwner found = KeyOwner.STORE;
    while (true) {
      KeyOwner above = found;
      boolean top = above.equals(KeyOwner.STORE);
      Optional<KeyOwner> next =
          now.owners().keySet().stream()
              .filter(owner ->
                  !owner.equals(above)
                      && above.equals(
                          Objects.requireNonNullElse(now.parent(owner), KeyOwner.STORE)))
              .max(Comparator.comparingLong(growth))
              .filter(owner ->
                  (top ? 8 : 2) * growth.applyAsLong(owner)
                      > Math.max(0, growth.applyAsLong(above)));
      if (next.isEmpty()) {
        return found;
      }
      found = next.get();
    }
  }
}
