package dev.rowan.it.linearizability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.it.AgentJar;
import dev.rowan.it.Server;
import dev.rowan.it.agent.FaultSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Host-level faults for a quorum: slow disks, and clock jumps larger than any lease's TTL. */
final class MachineFaults {
  /** The size of a clock jump, which exceeds the TTL of every lease in a run. */
  private static final Duration JUMP = Duration.ofDays(30);

  /**
   * The tolerance when verifying a member's clock. It is much smaller than an injected clock jump,
   * but larger than the member's response time.
   */
  private static final Duration CLOCK_TOLERANCE = Duration.ofMinutes(2);

  private static final Duration FSYNC_DELAY = Duration.ofMillis(300);
  private static final Duration COMMIT_DELAY = Duration.ofMillis(20);

  /** The duration of a disk hang, which exceeds the election timeout. */
  private static final Duration HANG = Duration.ofSeconds(3);

  /**
   * How long to wait for a member's first delayed fsync, which shows that the fault is in effect.
   */
  private static final Duration FSYNC_WAIT_MAX = Duration.ofSeconds(20);

  private final Path directory = Server.newDirectory("dials");
  private final List<FaultSettings> settings =
      Stream.of("0", "1", "2").map(name -> FaultSettings.open(directory.resolve(name))).toList();
  private final Quorum quorum;

  /** Starts a quorum with no faults active. */
  MachineFaults(String... flags) {
    quorum =
        Quorum.of((slot, cluster, state) ->
            Quorum.rowan(
                AgentJar.flags(directory.resolve(Integer.toString(slot.number()))),
                slot,
                cluster,
                state,
                flags));
  }

  Quorum quorum() {
    return quorum;
  }

  List<Fault> list() {
    IntSupplier leader = quorum::leader;
    IntSupplier follower = quorum::follower;
    return List.of(
        clockFault("the leader's clock jumps ahead", only(leader, JUMP)),
        clockFault("the leader's clock jumps back", only(leader, JUMP.negated())),
        clockFault("a follower's clock jumps ahead", only(follower, JUMP)),
        clockFault("all clocks jump apart", () -> number -> JUMP.multipliedBy(number - 1L)),
        diskFault("the leader's disk is slow", FSYNC_DELAY, leader),
        diskFault("a follower's disk is slow", FSYNC_DELAY, follower),
        diskFault("the leader's disk hangs", HANG, leader),
        allDisksFault());
  }

  /** Chooses the clock offset of each member. */
  private interface Offsets {
    IntFunction<Duration> choose();
  }

  private static Offsets only(IntSupplier which, Duration offset) {
    return () -> {
      int member = which.getAsInt();
      return number -> number == member ? offset : Duration.ZERO;
    };
  }

  /** Creates a clock fault, during which all members must keep serving. */
  private Fault clockFault(String name, Offsets offsets) {
    return Fault.deferred(
        name,
        () -> {
          IntFunction<Duration> chosen = offsets.choose();
          return new Fault(
                  IntStream.range(0, settings.size()).mapToObj(chosen).toList().toString(),
                  () -> setAndVerifyClocks(chosen),
                  () -> onAllMembers(one -> one.setClockOffset(Duration.ZERO)))
              .withUnaffected(quorum.instances());
        });
  }

  private void setAndVerifyClocks(IntFunction<Duration> offsets) {
    for (int i = 0; i < settings.size(); i++) {
      settings.get(i).setClockOffset(offsets.apply(i));
      Instant expected = Instant.now().plus(offsets.apply(i));
      assertThat(quorum.instance(i).wallClock())
          .as("the time at " + quorum.instance(i))
          .isBetween(expected.minus(CLOCK_TOLERANCE), expected.plus(CLOCK_TOLERANCE));
    }
  }

  private Fault diskFault(String name, Duration force, IntSupplier which) {
    return Fault.deferred(
        name,
        () -> {
          int member = which.getAsInt();
          FaultSettings slow = settings.get(member);
          long before = slow.delayedForces();
          return new Fault(
                  "member " + member,
                  () -> slow.setDiskDelays(force, COMMIT_DELAY),
                  () -> {
                    await(name).atMost(FSYNC_WAIT_MAX).until(() -> slow.delayedForces() > before);
                    slow.setDiskDelays(Duration.ZERO, Duration.ZERO);
                  })
              .withUnaffected(quorum.others(member));
        });
  }

  private Fault allDisksFault() {
    return new Fault(
        "all disks are slow",
        () -> onAllMembers(one -> one.setDiskDelays(FSYNC_DELAY, COMMIT_DELAY)),
        () -> onAllMembers(one -> one.setDiskDelays(Duration.ZERO, Duration.ZERO)),
        quorum::instances);
  }

  /** Adds a delay to every fsync on the given members. */
  void slowDown(Duration force, List<Instance> members) {
    for (Instance member : members) {
      settings.get(quorum.instances().indexOf(member)).setDiskDelays(force, Duration.ZERO);
    }
  }

  private void onAllMembers(Consumer<FaultSettings> change) {
    settings.forEach(change);
  }
}
