package dev.rowan.it.linearizability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Seed;
import dev.rowan.harness.Suite;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

/**
 * L-8: every lease expires, and none expires early, while quorum members fail, are partitioned or
 * have wrong clocks. {@code -Drowan.linearizability.seconds} sets the duration.
 */
@Suite.Quorum
final class QuorumLeaseIT {
  private static final int HOLDERS = 6;
  private static final int DEFAULT_SECONDS = 15;

  @Test
  void everyLeaseExpiresAndNoneExpiresEarly() throws InterruptedException, ExecutionException {
    long seed = Seed.get();
    Duration time =
        Duration.ofSeconds(Integer.getInteger("rowan.linearizability.seconds", DEFAULT_SECONDS));
    SplittableRandom random = new SplittableRandom(seed);
    MachineFaults machines = new MachineFaults();
    List<Fault> faults = new ArrayList<>(machines.list());
    faults.addAll(ProcessFaults.of(machines.quorum()));
    faults.addAll(LinkFaults.of(machines.quorum()));
    try (Subject subject = machines.quorum().subject(faults)) {
      check(subject, random, time);
    }
  }

  private static void check(Subject subject, SplittableRandom random, Duration time)
      throws InterruptedException, ExecutionException {
    List<LeaseHolder> holders = new ArrayList<>();
    CountDownLatch stop = new CountDownLatch(1);
    FaultInjector injector = new FaultInjector(subject, random.split());
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<?>> running = new ArrayList<>();
      for (int i = 0; i < HOLDERS; i++) {
        LeaseHolder holder =
            new LeaseHolder(
                subject.instances(), random.split(), 1 + i * 1_000_000L, injector::nanoTime);
        holders.add(holder);
        running.add(threads.submit(() -> holder.run(stop)));
      }
      Future<Integer> faultCount =
          threads.submit(() -> {
            // The leases must be granted before the first fault, because a single fault may last
            // for the whole run.
            awaitLeases(holders);
            return injector.run(stop);
          });
      try {
        awaitLeases(holders);
        faultCount.get(time.toMillis(), TimeUnit.MILLISECONDS);
      } catch (TimeoutException e) {
        // The timeout is expected, because the faults continue until the latch is released.
      } finally {
        stop.countDown();
      }
      System.out.println(faultCount.get() + " faults");
      for (Future<?> one : running) {
        one.get();
      }
    } finally {
      holders.forEach(LeaseHolder::close);
    }
    assertLeasesExpiredOnTime(holders);
  }

  private static void assertLeasesExpiredOnTime(List<LeaseHolder> holders) {
    int expired = holders.stream().mapToInt(LeaseHolder::expired).sum();
    int renewed = holders.stream().mapToInt(LeaseHolder::renewed).sum();
    System.out.println(expired + " leases expired, after " + renewed + " renewals");
    assertThat(holders).flatMap(LeaseHolder::findings).isEmpty();
    assertThat(holders).allMatch(holder -> holder.expired() > 0);
    assertThat(renewed).isPositive();
  }

  private static void awaitLeases(List<LeaseHolder> holders) {
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> holders.stream().allMatch(LeaseHolder::hasHeldLease));
  }
}
