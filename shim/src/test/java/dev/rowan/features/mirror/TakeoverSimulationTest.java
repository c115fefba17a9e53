package dev.rowan.features.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Seed;
import dev.rowan.harness.Suite;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.rowanpb.Ownership.Phase;
import dev.rowan.proto.rowanpb.SwitchRequest.Action;
import dev.rowan.proto.rowanpb.TakeoverGrpc;
import dev.rowan.store.commit.SmallStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs seeded simulations of writes, leases, compactions, dropped connections, switches, rollbacks
 * and the actions of a {@link SimulatedOperator}, with a fault or a crash at any step of a switch.
 * {@link TakeoverPromises} lists the invariants.
 *
 * <p>{@code -Drowan.takeover.histories} sets the number of runs.
 */
@Suite.Ci
@Suite.Seeds
class TakeoverSimulationTest {
  private static final int RUNS = Integer.getInteger("rowan.takeover.histories", 24);

  /** The number of concurrent runs. Each run spends most of its time waiting. */
  private static final int PARALLEL = 6;

  /** With at least this many runs, every kind of event is expected to occur. */
  private static final int FULL_COVERAGE_RUNS = 200;

  @TempDir Path directory;
  private final Queue<AssertionError> failures = new ConcurrentLinkedQueue<>();

  @Test
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void atMostOneStoreIsWritableAndNoAcknowledgedWriteIsLost() {
    long first = Seed.get();
    Set<String> seen = ConcurrentHashMap.newKeySet();
    try (ExecutorService threads = Executors.newFixedThreadPool(PARALLEL)) {
      for (long seed = first; seed < first + RUNS; seed++) {
        long own = seed;
        threads.execute(() -> run(own, seen));
      }
    }
    if (!failures.isEmpty()) {
      throw failures.element();
    }
    System.out.println(RUNS + " histories: " + new TreeSet<>(seen));
    if (RUNS >= FULL_COVERAGE_RUNS) {
      assertThat(seen)
          .containsAll(Stream.of(Faults.Kind.values()).map(Faults.Kind::toString).toList())
          .contains("SWITCHING to OWN", "SWITCHING to FOLLOWING", "FROZEN to FOLLOWING")
          .contains("compaction", "direct compaction", "force")
          .contains("new copy", "replaced member", "many renewals", "mistaken force")
          .contains("disarmed fence", "lock holders", "oversized revision", "slow events");
    }
  }

  @ParameterizedTest
  @CsvSource({"SWITCH, OWN", "FOLLOW, FOLLOWING"})
  void actionSucceedsAndKeepsMembersThatJoinTheSourceMeanwhile(Action action, Phase phase)
      throws Exception {
    try (var simulation =
        new SimulatedTakeover(Seed.get(), directory, ConcurrentHashMap.newKeySet())) {
      SimulatedInstance instance = simulation.instances().getFirst();
      instance.link.beforeSwitchStep = () -> addMemberWhileFollowing(simulation);
      var request = SimulatedTakeover.request(action);
      if (action == Action.FOLLOW) {
        request.addUrls(SimulatedTakeover.url(0, 1).toString());
      }

      TakeoverGrpc.newBlockingStub(instance.served.client)
          .switch_(request.build())
          .forEachRemaining(_ -> {});

      assertThat(simulation.ownership().getPhase()).isEqualTo(phase);
      assertThat(simulation.ownership().getUrlsList()).isEqualTo(request.getUrlsList());
      assertThat(simulation.ownership().getMembersList())
          .hasSizeGreaterThan(3)
          .hasSameSizeAs(simulation.source().members);
      simulation.promises.check();
    }
  }

  private static void addMemberWhileFollowing(SimulatedTakeover simulation) {
    if (simulation.ownership().getPhase() == Phase.FOLLOWING) {
      int count = simulation.source().members.size() + 1;
      simulation.source().members =
          IntStream.range(0, count).mapToObj(member -> SimulatedTakeover.url(0, member)).toList();
      simulation.clock.advance(simulation.timing.compare());
      simulation.await("the new member", () -> simulation.ownership().getMembersCount() == count);
    }
  }

  private void run(long seed, Set<String> seen) {
    if (!failures.isEmpty()) {
      return;
    }
    try (var simulation = new SimulatedTakeover(seed, directory.resolve("" + seed), seen)) {
      simulation.run();
    } catch (Exception | Error e) {
      failures.add(new AssertionError(Seed.option(seed) + " -Drowan.takeover.histories=1", e));
    }
  }

  @Test
  void mirrorReportsNoLeaderWhileTransferDoesNotEnd() throws Exception {
    try (var simulation =
        new SimulatedTakeover(Seed.get(), directory, ConcurrentHashMap.newKeySet())) {
      // The watch of the initial copy doesn't use the faulty link, so a restart replaces it.
      simulation.instances().getFirst().crash();
      simulation.recover();
      SimulatedInstance instance = simulation.instances().getFirst();
      simulation.operator.delayEvents();

      simulation.await(
          "the loss of the leader",
          () -> {
            simulation.clock.advance(simulation.timing.compare());
            return !instance.mirror.hasLeader();
          });
      assertThat(simulation.ownership().getDelayed()).isTrue();

      simulation.instances().forEach(each -> each.faults.eventsTrickle = false);
      simulation.awaitCompleteCopy();
      assertThat(instance.mirror.hasLeader()).isTrue();
    }
  }

  /** The first large message that a restarted mirror needs. */
  enum Transfer {
    LATEST_CHANGE,
    EVENT,
    SNAPSHOT
  }

  @ParameterizedTest
  @EnumSource
  void mirrorLeavesMemberThatRespondsToProbesButDeliversNoData(Transfer lost) throws Exception {
    try (var simulation =
        new SimulatedTakeover(Seed.get(), directory, ConcurrentHashMap.newKeySet())) {
      var direct = KVGrpc.newBlockingStub(simulation.source().client);
      var small = SmallStore.request("key", "").build();
      var large = SmallStore.request("key", "x".repeat(FaultyLink.LARGE_BYTES)).build();
      var _ = direct.put(lost == Transfer.LATEST_CHANGE ? large : small);
      awaitCatchUp(simulation, Duration.ZERO);
      simulation.instances().forEach(SimulatedInstance::crash);
      var _ = direct.put(large);
      long revision = direct.put(small).getHeader().getRevision();
      if (lost == Transfer.SNAPSHOT) {
        simulation.operator.compact(direct, revision);
      }

      simulation.losesLargeMessages = SimulatedTakeover.url(0);
      simulation.recover();

      awaitCatchUp(simulation, Duration.ofMillis(250));
    }
  }

  /** Waits until all instances have the source's revision, skipping time at each check. */
  private static void awaitCatchUp(SimulatedTakeover simulation, Duration skipped) {
    long revision = simulation.source().store.view().revision();
    simulation.await(
        "the source's revision",
        () -> {
          simulation.clock.advance(skipped);
          return simulation.instances().stream()
              .allMatch(each -> each.served.store.view().revision() == revision);
        });
  }
}
