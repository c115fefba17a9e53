package dev.rowan.it.linearizability;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Injects faults one at a time, in rounds. Each round contains every fault once, in random order.
 * During a fault, the unaffected instances must keep responding. Afterwards, every instance must
 * recover without intervention. Not thread-safe.
 */
final class FaultInjector {
  private static final Duration RECOVERY_MAX = Duration.ofSeconds(60);
  private static final long HOLD_MILLIS_MAX = 4000;

  /** Faults are shorter in the first round, so that each fault occurs early in the run. */
  private static final long FIRST_HOLD_MILLIS_MAX = 1500;

  /** The duration of an occasional long fault, which exceeds the server's request timeout (7 s). */
  private static final long LONG_HOLD_MILLIS = 9000;

  /**
   * The number of responses that each instance must return between two faults. It is low because a
   * newly started server on a busy machine is slow.
   */
  private static final int RESPONSES_BETWEEN = 10;

  private final Subject subject;
  private final SplittableRandom random;
  private final CountDownLatch firstRoundDone = new CountDownLatch(1);

  /**
   * The total time spent injecting and removing faults, excluding an injection or removal that is
   * still in progress.
   */
  private long transitionTotalNanos;

  /**
   * The time at which the current injection or removal of a fault started, or empty if none is in
   * progress.
   */
  private OptionalLong transitionStartNanos = OptionalLong.empty();

  FaultInjector(Subject subject, SplittableRandom random) {
    this.subject = subject;
    this.random = random;
  }

  /**
   * Injects faults until the latch is released, and leaves no fault active. Returns the number of
   * faults injected.
   */
  int run(CountDownLatch stop) throws InterruptedException {
    int count = 0;
    List<Fault> next = new ArrayList<>();
    while (!stop.await(random.nextLong(100, 1000), TimeUnit.MILLISECONDS)) {
      if (next.isEmpty()) {
        next.addAll(subject.faults());
        Collections.shuffle(next, Random.from(random));
      }
      inject(next.removeLast(), nextHoldMillis(), stop);
      if (++count == subject.faults().size()) {
        firstRoundDone.countDown();
      }
    }
    return count;
  }

  /** Returns whether every fault has been injected at least once. */
  boolean hasInjectedAll() {
    return firstRoundDone.getCount() == 0;
  }

  private long nextHoldMillis() {
    if (firstRoundDone.getCount() > 0) {
      return random.nextLong(50, FIRST_HOLD_MILLIS_MAX);
    }
    return random.nextInt(12) == 0 ? LONG_HOLD_MILLIS : random.nextLong(50, HOLD_MILLIS_MAX);
  }

  private void inject(Fault fault, long holdMillis, CountDownLatch stop)
      throws InterruptedException {
    System.out.println(fault.name() + " for " + holdMillis + " ms");
    change(fault.begin());
    try {
      awaitResponses(fault.unaffected().get(), "during " + fault.name(), 1, stop);
      var _ = stop.await(holdMillis, TimeUnit.MILLISECONDS);
    } finally {
      change(fault.end());
    }
    awaitResponses(subject.instances(), "after " + fault.name(), RESPONSES_BETWEEN, stop);
  }

  private void change(Runnable change) {
    synchronized (this) {
      transitionStartNanos = OptionalLong.of(System.nanoTime());
    }
    try {
      change.run();
    } finally {
      synchronized (this) {
        transitionTotalNanos += System.nanoTime() - transitionStartNanos.orElseThrow();
        transitionStartNanos = OptionalLong.empty();
      }
    }
  }

  /**
   * Returns the elapsed time, excluding the time spent injecting and removing faults. Restarting
   * all members twice can take minutes on a busy machine, and no requests are served in that time.
   * May be called from any thread.
   */
  synchronized long nanoTime() {
    return transitionStartNanos.orElseGet(System::nanoTime) - transitionTotalNanos;
  }

  private static void awaitResponses(
      List<Instance> instances, String when, int count, CountDownLatch stop) {
    List<Long> before = instances.stream().map(Instance::responseCount).toList();
    for (Instance instance : instances) {
      long countBefore = before.get(instances.indexOf(instance));
      await(instance + " " + when)
          .atMost(RECOVERY_MAX)
          .pollInterval(Duration.ofMillis(20))
          .until(() -> instance.responseCount() >= countBefore + count || stop.getCount() == 0);
    }
  }
}
