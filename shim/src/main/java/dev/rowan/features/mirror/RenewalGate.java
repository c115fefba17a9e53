package dev.rowan.features.mirror;

import dev.rowan.features.mirror.copy.LocalCopy;
import dev.rowan.features.mirror.copy.MirrorTiming;
import dev.rowan.proto.rowanpb.Ownership;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Delays the response to a relayed lease renewal until this instance knows of every takeover that
 * preceded it, because a fenced source still accepts renewals. Thread-safe; {@link #step} runs on
 * the thread {@code rowan-follow-renewals}.
 *
 * <p>Normally the instance catches up with the log, as it does for a read. After a large deletion,
 * that can take longer than a lease's TTL, so the gate then reads the ownership from the database.
 */
final class RenewalGate {
  /** A stream has a limited number of renewals in flight, so this delay limits its throughput. */
  private static final Duration LAGGING_INTERVAL = Duration.ofMillis(10);

  private final LocalCopy copy;
  private final Duration interval;
  private final Map<Object, CompletableFuture<Ownership>> waiting = new ConcurrentHashMap<>();
  private List<CompletableFuture<Ownership>> waitingAtLastStep = List.of();

  /**
   * A read that was started when a renewal became overdue. The instance lags until it completes.
   */
  private CompletableFuture<?> catchUp = CompletableFuture.completedFuture(null);

  RenewalGate(LocalCopy copy, MirrorTiming timing) {
    this.copy = copy;
    interval = timing.poll().dividedBy(4);
  }

  /** Returns an ownership record that includes every takeover committed before this call. */
  CompletableFuture<Ownership> ownership() {
    CompletableFuture<Ownership> current = copy.currentOwnership();
    Object key = new Object();
    waiting.put(key, current);
    return current.whenComplete((_, _) -> waiting.remove(key));
  }

  Duration step() {
    if (waitingAtLastStep.stream().anyMatch(renewal -> !renewal.isDone())) {
      catchUp = copy.currentOwnership();
    }
    // The query proves nothing about a renewal that arrives after it has started.
    List<CompletableFuture<Ownership>> renewals = List.copyOf(waiting.values());
    if (catchUp.isDone()) {
      waitingAtLastStep = renewals;
      return interval;
    }
    waitingAtLastStep = List.of();
    if (!renewals.isEmpty()) {
      Ownership stored = copy.storedOwnership();
      Ownership known = copy.ownership();
      if (stored != null && stored.getTakeovers() == known.getTakeovers()) {
        renewals.forEach(renewal -> renewal.complete(known));
      }
    }
    return LAGGING_INTERVAL;
  }
}
