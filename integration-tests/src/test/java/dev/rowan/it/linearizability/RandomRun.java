package dev.rowan.it.linearizability;

import com.google.protobuf.Message;
import dev.rowan.it.Client;
import dev.rowan.it.conformance.Requests;
import dev.rowan.it.linearizability.Operation.Succeeded;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * A single randomized test run. Clients, watchers and faults run for a while, after which all
 * instances must recover. {@link RunCheck} checks the recorded operations. Single use, not
 * thread-safe.
 */
final class RandomRun {
  private static final int CALLERS = 9;

  /**
   * The maximum number of watchers in a run. It is limited because each watcher keeps all its
   * responses in memory.
   */
  private static final int WATCHES_MAX = 60;

  private static final int RESPONSES_MAX = 3000;
  private static final Duration RECOVERY_MAX = Duration.ofSeconds(60);

  /** The maximum time by which a run is extended if the clients have received too few responses. */
  private static final Duration OVERTIME_MAX = Duration.ofMinutes(5);

  /**
   * The number of responses that a run needs for each second of its requested duration. On a slow
   * machine, the run is extended until it has enough responses.
   */
  private static final int RESPONSES_PER_SECOND_MIN = 5;

  /** The maximum number of recent revisions that a random compaction leaves uncompacted. */
  private static final int KEPT_REVISIONS_MAX = 3000;

  private static final WatchCreateRequest EVERYTHING =
      Requests.watch(Requests.OPEN, Requests.OPEN)
          .setStartRevision(Log.FIRST_REVISION + 1)
          .setPrevKv(true)
          .build();

  private final Subject subject;
  private final SplittableRandom random;
  private final boolean compacting;
  private final Journal journal = new Journal();
  private final Leases leases = new Leases();
  private final CountDownLatch stop = new CountDownLatch(1);
  private final List<Watch> watches = new ArrayList<>();
  private final List<Future<?>> watching = new ArrayList<>();

  /** The failure messages about insufficient coverage: too few responses or too few faults. */
  private final List<String> coverageFindings = new ArrayList<>();

  /**
   * Prepares a run.
   *
   * @param compacting whether to compact the store at random times
   */
  RandomRun(Subject subject, SplittableRandom random, boolean compacting) {
    this.subject = subject;
    this.random = random;
    this.compacting = compacting;
  }

  /**
   * Runs the test, and returns any violations.
   *
   * @param time the minimum duration
   * @param eachFault whether each fault must occur at least once
   */
  List<String> run(Duration time, boolean eachFault)
      throws InterruptedException, ExecutionException {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      try {
        runWorkload(threads, time, eachFault);
        awaitRecovery();
      } finally {
        stop.countDown();
        watches.forEach(watch -> watch.finish(0));
      }
    }
    List<String> findings = collectFindings();
    findings.addAll(coverageFindings);
    return findings;
  }

  /** Returns whether the run has had enough responses and faults for a meaningful check. */
  private boolean hasEnoughCoverage(Duration time, boolean eachFault, FaultInjector injector) {
    long succeeded =
        journal.operations().stream().filter(one -> one.outcome() instanceof Succeeded).count();
    return succeeded >= time.toSeconds() * RESPONSES_PER_SECOND_MIN
        && (!eachFault || injector.hasInjectedAll());
  }

  /**
   * Returns whether the run should continue. The first round of faults has no overall time limit,
   * because each fault has its own timeouts.
   */
  private boolean shouldContinue(
      Duration took, Duration time, boolean eachFault, FaultInjector injector) {
    return took.compareTo(time) < 0
        || (eachFault && !injector.hasInjectedAll())
        || (took.compareTo(time.plus(OVERTIME_MAX)) < 0
            && !hasEnoughCoverage(time, eachFault, injector));
  }

  private void runWorkload(ExecutorService threads, Duration time, boolean eachFault)
      throws InterruptedException, ExecutionException {
    List<Future<?>> calling = new ArrayList<>();
    for (int i = 0; i < CALLERS; i++) {
      Caller caller = caller("c" + i);
      calling.add(threads.submit(() -> callUntilStopped(caller)));
    }
    for (int i = 0; i < subject.instances().size(); i++) {
      watch(threads, "full watcher " + i, i, EVERYTHING, Integer.MAX_VALUE);
    }
    FaultInjector injector = new FaultInjector(subject, random.split());
    Future<Integer> faults = threads.submit(() -> injector.run(stop));
    long began = System.nanoTime();
    Duration took = Duration.ZERO;
    while (!faults.isDone() && shouldContinue(took, time, eachFault, injector)) {
      startRandomWatch(threads);
      compactSometimes();
      var _ = stop.await(random.nextLong(100, 1500), TimeUnit.MILLISECONDS);
      took = Duration.ofNanos(System.nanoTime() - began);
    }
    stop.countDown();
    System.out.println(faults.get() + " faults");
    if (!hasEnoughCoverage(time, eachFault, injector)) {
      coverageFindings.add("too few responses or faults in " + took);
    }
    for (Future<?> one : calling) {
      one.get();
    }
  }

  /** Returns the recorded operations, for diagnosing a failure. */
  List<Operation> operations() {
    return journal.operations();
  }

  private Caller caller(String name) {
    return new Caller(name, subject.instances(), random.split(), leases, journal);
  }

  private void callUntilStopped(Caller caller) {
    try (caller) {
      caller.run(stop);
    }
  }

  private void watch(
      ExecutorService threads,
      String name,
      int instance,
      WatchCreateRequest request,
      int responsesMax) {
    Watch watch =
        new Watch(name, subject.instances(), instance, random.split(), request, responsesMax);
    watches.add(watch);
    watching.add(threads.submit(watch));
  }

  private void startRandomWatch(ExecutorService threads) {
    if (watches.size() < WATCHES_MAX) {
      long oldest = Math.max(Log.FIRST_REVISION + 1, journal.compacted());
      watch(
          threads,
          "watcher " + watches.size(),
          random.nextInt(subject.instances().size()),
          RequestMaker.watch(random, oldest, Math.max(oldest, journal.revision())),
          random.nextInt(2, RESPONSES_MAX));
    }
  }

  private void compactSometimes() {
    long revision = journal.revision() - random.nextLong(KEPT_REVISIONS_MAX);
    if (!compacting || revision <= journal.compacted() || random.nextInt(3) > 0) {
      return;
    }
    journal.recordCompaction(revision);
    Instance instance = subject.instances().get(random.nextInt(subject.instances().size()));
    CompactionRequest request =
        CompactionRequest.newBuilder()
            .setRevision(revision)
            .setPhysical(random.nextBoolean())
            .build();
    try (Client client = instance.client()) {
      var _ = client.kv().withDeadlineAfter(2, TimeUnit.SECONDS).compact(request);
    } catch (StatusRuntimeException e) {
      System.out.println("compaction: " + e.getStatus());
    }
  }

  /**
   * Waits until all instances have recovered from the last fault. Each instance must write one key,
   * which flushes its pending work, and then read all keys. Finally, every watcher must catch up
   * with these writes.
   */
  private void awaitRecovery() throws InterruptedException, ExecutionException {
    try (Caller caller = caller("end")) {
      for (int i = 0; i < subject.instances().size(); i++) {
        retryUntilSuccess(caller, i, Requests.put("end", "at " + i).build());
      }
      for (int i = 0; i < subject.instances().size(); i++) {
        retryUntilSuccess(caller, i, Requests.all().build());
      }
    }
    watches.forEach(watch -> watch.finish(journal.revision()));
    for (Future<?> one : watching) {
      one.get();
    }
  }

  private void retryUntilSuccess(Caller caller, int instance, Message request) {
    long deadline = System.nanoTime() + RECOVERY_MAX.toNanos();
    Optional<Message> response = caller.call(instance, request);
    while (response.isEmpty()) {
      if (System.nanoTime() - deadline > 0) {
        throw new AssertionError(subject.instances().get(instance) + " did not recover");
      }
      response = caller.call(instance, request);
    }
  }

  private List<String> collectFindings() throws InterruptedException, ExecutionException {
    Watch log =
        new Watch(
            "log",
            subject.instances(),
            0,
            random.split(),
            EVERYTHING.toBuilder()
                .setStartRevision(Math.max(Log.FIRST_REVISION + 1, journal.compacted()))
                .build(),
            Integer.MAX_VALUE);
    log.finish(journal.revision());
    log.run();
    watches.addFirst(log);
    List<String> findings = new ArrayList<>();
    watches.forEach(watch -> findings.addAll(watch.findings()));
    List<WatchRecord> records =
        watches.stream().flatMap(watch -> watch.records().stream()).toList();
    findings.addAll(RunCheck.check(journal, records));
    findings.addAll(FinalLeaseCheck.check(subject, leases));
    findings.addAll(FinalHashCheck.check(subject, journal.revision()));
    for (Instance instance : subject.instances()) {
      if (!instance.isAlive()) {
        findings.add(instance + " exited unexpectedly");
      }
    }
    return findings;
  }
}
