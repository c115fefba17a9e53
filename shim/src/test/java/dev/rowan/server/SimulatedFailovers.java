package dev.rowan.server;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.server.SimulatedDatabase.Server;
import dev.rowan.server.config.Flags;
import dev.rowan.server.config.Options;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.server.config.UsageException;
import dev.rowan.store.LostWrites;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.model.FailoverConfig;
import dev.rowan.store.model.RevisionSkip;
import io.grpc.Channel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One seeded scenario in which the database of a group of servers fails over. The following
 * invariants are checked after each fault:
 *
 * <ol>
 *   <li>No revision is used for two different changes, and the watch cache, all servers and the
 *       database agree.
 *   <li>If every registered instance survives a promotion, no write is lost and no revision is
 *       skipped.
 *   <li>A restore is never undone, and a former primary receives no writes.
 * </ol>
 *
 * <p>The clock that times failover recovery advances only when all servers are waiting for it, so
 * the outcome doesn't depend on the speed of the machine.
 */
final class SimulatedFailovers implements AutoCloseable {
  private static final int FAULTS = 4;
  private static final Duration REPORT_WAIT = Duration.ofMillis(300);

  /**
   * A server is considered idle once its failover recovery has polled the log this many times
   * without finding a change.
   */
  private static final int IDLE_INSPECTIONS = 4;

  enum Fault {
    PROMOTION,
    PROMOTION_WITH_LOST_ANSWER,
    PROMOTION_DURING_A_READ,
    PROMOTION_WITH_KILL,
    PROMOTION_WITH_PARTITION,
    KILL_DURING_REPLAY,
    SECOND_PROMOTION_DURING_REPLAY,
    PROMOTION_WHILE_ALL_ARE_DOWN,
    PROMOTION_AFTER_LONG_OUTAGE,
    POINT_IN_TIME_RECOVERY,
    DUMP,
    VOLUME_SNAPSHOT,
    MACHINE_SNAPSHOT,
    DATABASE_RESTART,
    SERVER_RESTART,
    FORMER_PRIMARY_RETURNS
  }

  private final Random random;
  private final Set<String> seen;
  private final AtomicLong nanos = new AtomicLong();
  private final SimulatedDatabase database = new SimulatedDatabase();
  private final List<SupervisedServer> servers = new ArrayList<>();
  private final FailoverClients clients;
  private final FailoverConfig limits;
  private final List<Fault> faults = new ArrayList<>();
  private @Nullable Server former;

  /**
   * The database's commit count at the last time that all servers were known to be registered in
   * it.
   */
  private int registeredCommits;

  private int polls;

  /**
   * @param seen collects the faults and outcomes that have occurred
   * @param recovers false to run the servers without any protection against lost writes
   */
  SimulatedFailovers(long seed, Path directory, Set<String> seen, boolean recovers)
      throws UsageException {
    random = new Random(new SplittableRandom(seed).nextLong());
    this.seen = seen;
    clients = new FailoverClients(random);
    FailoverConfig usual = FailoverConfig.DEFAULTS;
    limits =
        new FailoverConfig(
            false, true, REPORT_WAIT, Duration.ZERO, usual.outageMax(), usual.gapMax(), nanos::get);
    for (int i = random.nextInt(3); i >= 0; i--) {
      List<String> flags = List.of("--name=" + i, "--endpoint=postgres://simulated/rowan");
      ServerConfig config =
          Options.server(Flags.read(Flags.arguments(flags), Map.of()), Map.of(), false);
      Path record = random.nextBoolean() ? directory.resolve("record-" + i) : null;
      servers.add(new SupervisedServer(database, config, limits, record, recovers));
    }
  }

  /** Promotes a standby that is missing one acknowledged write, and then writes again. */
  void loseWriteAndContinue() {
    settle();
    Server standby = primary().promoted(0);
    clients.create(channel(pick(servers)));
    settle();
    database.primary = standby;
    until(() -> servers.stream().allMatch(server -> isAt(server, primary().head())));
    clients.create(channel(pick(servers)));
    settle();
  }

  /**
   * Runs a scenario in which a standby misses a pruning step. A key is put and deleted, and the put
   * is pruned. One Rowan server then loads the log. Next, the standby is promoted while it still
   * contains the put. Finally, the Rowan server prunes the tombstone.
   */
  void pruneDeletionAfterPromotion() {
    assertThat(servers).hasSizeGreaterThan(1);
    settle();
    SupervisedServer late = servers.getLast();
    var kv = KVGrpc.newBlockingStub(channel(servers.getFirst()));
    PutRequest put = SmallStore.request("deleted", "1").build();
    var _ = kv.put(put);
    var _ = kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(put.getKey()).build());
    settle();
    Server standby = primary().promoted(0);
    prune(servers.getFirst());
    late.stop();
    settle();

    withoutLoss(() -> replace(standby));
    while (servers.size() > 1) {
      servers.removeFirst().stop();
    }
    clients.create(channel(late));
    settle();
    prune(late);

    assertThat(primary().content()).doesNotContainKey(put.getKey());
  }

  private void prune(SupervisedServer server) {
    var request =
        CompactionRequest.newBuilder().setRevision(primary().head().revision()).setPhysical(true);
    var _ = KVGrpc.newBlockingStub(channel(server)).compact(request.build());
  }

  @Override
  public String toString() {
    Server primary = database.primary;
    return "faults %s, database at %s, %s, servers %s"
        .formatted(faults, primary == null ? null : primary.head(), clients, servers);
  }

  void run() {
    List<Fault> randomFaults =
        Stream.generate(() -> pick(List.of(Fault.values()))).limit(FAULTS).toList();
    settle();
    for (Fault fault : randomFaults) {
      faults.add(fault);
      seen.add(fault.name());
      work();
      inject(fault);
      // These writes would reuse the lost revisions if recovery allowed it.
      servers.forEach(server -> clients.create(channel(server)));
      settle();
    }
  }

  private <T> T pick(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  private Server primary() {
    return requireNonNull(database.primary);
  }

  private static Channel channel(SupervisedServer server) {
    return requireNonNull(server.serving()).local().channel();
  }

  /** Runs bursts of requests. The last burst is still in flight when the method returns. */
  private void work() {
    for (int burst = random.nextInt(1, 5); burst > 0; burst--) {
      until(clients::allCallsDone);
      nanos.addAndGet(History.TIME_PRECISION.toNanos());
      if (random.nextInt(3) == 0 && clients.cachedRevision() > 0) {
        clients.compact(channel(pick(servers)), clients.cachedRevision());
      }
      for (int i = random.nextInt(1, 8); i > 0; i--) {
        clients.request(channel(pick(servers)));
      }
    }
  }

  private void inject(Fault fault) {
    int lag = random.nextInt(4) == 0 ? 0 : random.nextInt(1, 20);
    SupervisedServer victim = pick(servers);
    switch (fault) {
      case PROMOTION -> promoteSafely(lag);
      case PROMOTION_WITH_LOST_ANSWER -> {
        // Let earlier requests finish, so that the next batch contains only one write. A longer
        // batch can't be replayed if another server has read only part of it.
        until(clients::allCallsDone);
        victim.log().losesResponse = true;
        clients.create(channel(victim));
        until(() -> victim.log().cutOff);
        promoteSafely(lag);
      }
      case PROMOTION_DURING_A_READ -> promoteDuringRead(victim);
      case PROMOTION_WITH_KILL -> {
        victim.kill();
        replace(servers.size() == 1 ? promotedWithoutSurvivors(lag) : fail().promoted(lag));
      }
      case PROMOTION_WITH_PARTITION -> promoteWithout(victim, lag);
      case KILL_DURING_REPLAY -> {
        servers.forEach(server -> server.log().appendsUntilKill.set(random.nextInt(1, 4)));
        replace(promotedWithoutSurvivors(lag));
      }
      case SECOND_PROMOTION_DURING_REPLAY -> {
        Server first = fail().promoted(lag);
        int commits = first.commits();
        database.primary = first;
        until(() -> first.commits() > commits);
        replace(fail().promoted(random.nextInt(3)));
      }
      case PROMOTION_WHILE_ALL_ARE_DOWN -> {
        servers.forEach(random.nextBoolean() ? SupervisedServer::kill : SupervisedServer::stop);
        replace(promotedWithoutSurvivors(lag));
        assertThat(primary().lastSkip()).isNotNull();
      }
      case PROMOTION_AFTER_LONG_OUTAGE ->
          restore(old -> {
            nanos.addAndGet(limits.outageMax().plusSeconds(1).toNanos());
            return old.promoted(lag);
          });
      case POINT_IN_TIME_RECOVERY -> restore(old -> old.recoveredToEarlierTime(lag));
      case DUMP -> restore(old -> old.restoredFromDump(lag));
      // The volume snapshot must include the instances' registrations. Otherwise, the restored
      // database would have an older epoch and look like a former primary.
      case VOLUME_SNAPSHOT -> restore(old -> old.restarted(sinceRegistration(old, lag)));
      case MACHINE_SNAPSHOT -> restoreAndBump(lag);
      case DATABASE_RESTART -> withoutLoss(() -> replace(fail().restarted(0)));
      case SERVER_RESTART -> withoutLoss(random.nextBoolean() ? victim::kill : victim::stop);
      case FORMER_PRIMARY_RETURNS -> misroute(victim);
    }
    settle();
    Map<ByteString, Long> lost = clients.takeLost(primary().content());
    if (!lost.isEmpty()) {
      seen.add("loss");
      assertThat(requireNonNull(primary().lastSkip()).to())
          .isGreaterThan(Collections.max(lost.values()));
    }
  }

  private int sinceRegistration(Server server, int lag) {
    return Math.min(lag, server.commits() - registeredCommits);
  }

  private Server fail() {
    Server old = primary();
    database.primary = null;
    return old;
  }

  /**
   * Promotes a standby in a fault that no server process survives. If the standby hasn't even
   * received the former primary's epoch, nothing may be left to show which of the two is newer,
   * because local records are optional and can be stale. The former primary then doesn't return.
   */
  private Server promotedWithoutSurvivors(int lag) {
    Server next = fail().promoted(lag);
    if (former != null && next.epoch() < former.epoch()) {
      former = null;
    }
    return next;
  }

  private void replace(Server next) {
    database.primary = next;
    servers.forEach(server -> server.log().cutOff = false);
    settle();
    servers.forEach(server -> server.log().appendsUntilKill.set(Integer.MAX_VALUE));
  }

  /**
   * Promotes a standby without killing any running server. A server that was killed earlier may
   * still be registered in the database.
   */
  private void promoteSafely(int lag) {
    Server old = fail();
    Server next = old.promoted(sinceRegistration(old, lag));
    former = old;
    if (next.registered().equals(registrations()) && old.registered().equals(registrations())) {
      int replays = replays();
      withoutLoss(old.lastSkip(), () -> replace(next));
      seen.add(replays() > replays ? "replay without a skip" : "switchover");
    } else {
      replace(next);
    }
  }

  /**
   * Promotes a standby while one server is partway through reading another server's writes. The
   * reading server has published some of the revisions, but doesn't know yet which batches they
   * belong to.
   */
  private void promoteDuringRead(SupervisedServer reader) {
    settle();
    SupervisedServer writer = pick(servers);
    if (!writer.equals(reader)) {
      reader.log().cutOff = true;
      for (int i = 0; i < 6; i++) {
        clients.create(channel(writer));
        until(clients::allCallsDone);
      }
      reader.log().losesNextPage = true;
      reader.log().cutOff = false;
      until(() -> reader.log().cutOff);
      AtomicInteger inspections = reader.log().inspections;
      int decided = inspections.get() + 2;
      writer.log().mayInspect = () -> inspections.get() > decided;
    }
    promoteSafely(random.nextInt(3, 8));
    writer.log().mayInspect = () -> true;
  }

  private Set<String> registrations() {
    return servers.stream()
        .map(server -> "instance/" + Long.toHexString(server.log().instanceId))
        .collect(Collectors.toSet());
  }

  private int replays() {
    return servers.stream().mapToInt(server -> server.log().replays.get()).sum();
  }

  private void withoutLoss(Runnable fault) {
    withoutLoss(primary().lastSkip(), fault);
  }

  private void withoutLoss(@Nullable RevisionSkip before, Runnable fault) {
    fault.run();
    settle();
    assertThat(clients.takeLost(primary().content())).as("lost writes").isEmpty();
    assertThat(primary().lastSkip()).as("a needless skip").isEqualTo(before);
  }

  /**
   * Promotes a standby while the server that has seen the most writes is partitioned. The other
   * servers continue without that server, which reconnects later.
   */
  private void promoteWithout(SupervisedServer victim, int lag) {
    until(clients::allCallsDone);
    servers.forEach(server -> server.log().cutOff = !server.equals(victim));
    clients.create(channel(victim));
    until(clients::allCallsDone);
    Server old = fail();
    servers.forEach(server -> server.log().cutOff = server.equals(victim));
    database.primary = old.promoted(sinceRegistration(old, lag + 1));
    servers.stream()
        .filter(server -> !server.equals(victim))
        .forEach(server -> clients.create(channel(server)));
    until(clients::allCallsDone);
    replace(primary());
  }

  private void restore(UnaryOperator<Server> restoring) {
    settle();
    Server old = fail();
    // Each server must have recorded its last successful poll before the clock advances.
    servers.forEach(server -> server.log().failures.set(0));
    until(
        () -> servers.stream().allMatch(server -> server.log().failures.get() > IDLE_INSPECTIONS));
    Server next = restoring.apply(old);
    Set<ByteString> keys = next.content().keySet();
    replace(next);
    assertThat(primary().content().keySet()).as("the restored keys").isEqualTo(keys);
  }

  /**
   * Simulates restoring the database host from a snapshot. Rowan can't detect such a restore, so
   * the operator bumps the revision manually.
   */
  private void restoreAndBump(int lag) {
    servers.forEach(SupervisedServer::kill);
    Server old = fail();
    database.primary = old.restarted(sinceRegistration(old, lag));
    try {
      var _ = LostWrites.bump(database.new Log(), OptionalLong.of(RevisionSkip.MARGIN), null);
    } catch (LogException e) {
      throw new AssertionError(e);
    }
  }

  private void misroute(SupervisedServer victim) {
    Server old = former;
    if (old == null) {
      return;
    }
    settle();
    Head before = old.head();
    victim.log().misrouted = old;
    clients.create(channel(victim));
    if (victim.keepsRecord() && random.nextBoolean()) {
      victim.stop();
      SimulatedDatabase.Log first = victim.log();
      until(() -> first.killed);
    } else {
      int inspections = victim.log().inspections.get();
      until(() -> victim.log().inspections.get() > inspections + 1);
    }
    victim.log().misrouted = null;
    settle();
    seen.add("former primary rejected");
    assertThat(old.head()).as("the former primary").isEqualTo(before);
  }

  /** Waits until all servers and the cache have reached the database's head, and compares them. */
  private void settle() {
    until(this::isSettled);
    for (SupervisedServer server : servers) {
      clients.checkContent(channel(server), primary().content());
    }
    registeredCommits = primary().commits();
  }

  private boolean isSettled() {
    Head head = primary().head();
    return clients.allCallsDone()
        && servers.stream().allMatch(server -> isAt(server, head))
        && clients.cachedRevision() == head.revision()
        && head.equals(primary().head());
  }

  private boolean isAt(SupervisedServer server, Head head) {
    LocalStore running = server.serving();
    return running != null
        && running.store().head().equals(head)
        && running.store().view().revision() == head.revision()
        && server.log().isReady(primary());
  }

  /**
   * Waits for a condition. While waiting, it restarts servers that have exited, drives the watch
   * cache and advances the clock.
   */
  private void until(BooleanSupplier condition) {
    var idleDetector = new IdleDetector();
    await()
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(2))
        .dontCatchUncaughtExceptions()
        .until(() -> {
          clients.checkRevisions();
          servers.forEach(SupervisedServer::supervise);
          LocalStore any = servers.get(polls++ % servers.size()).serving();
          if (any != null) {
            clients.watch(any.local().channel());
          }
          idleDetector.advanceIfAllWait();
          return condition.getAsBoolean();
        });
  }

  /** Advances the clock once all servers that can reach the database are waiting for each other. */
  private final class IdleDetector {
    private final Map<SimulatedDatabase.Log, Integer> inspections = new HashMap<>();
    private int commits;

    void advanceIfAllWait() {
      Server primary = database.primary;
      List<SimulatedDatabase.Log> reachable =
          servers.stream().map(SupervisedServer::log).filter(log -> !log.cutOff).toList();
      if (primary == null || primary.commits() != commits) {
        commits = primary == null ? 0 : primary.commits();
        inspections.clear();
      }
      reachable.forEach(log -> inspections.putIfAbsent(log, log.inspections.get()));
      if (!reachable.isEmpty()
          && reachable.stream()
              .allMatch(log -> log.inspections.get() > inspections.get(log) + IDLE_INSPECTIONS)) {
        nanos.addAndGet(REPORT_WAIT.toNanos());
        inspections.clear();
      }
    }
  }

  @Override
  public void close() {
    servers.forEach(SupervisedServer::close);
  }
}
