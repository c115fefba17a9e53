package dev.rowan.features.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.Replies;
import dev.rowan.features.mirror.source.SourceClient;
import dev.rowan.features.mirror.source.SourceWatch;
import dev.rowan.proto.etcdserverpb.AlarmMember;
import dev.rowan.proto.etcdserverpb.AlarmRequest;
import dev.rowan.proto.etcdserverpb.AlarmRequest.AlarmAction;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.rowan.proto.etcdserverpb.MaintenanceGrpc;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import dev.rowan.proto.etcdserverpb.WatchGrpc;
import dev.rowan.proto.etcdserverpb.WatchRequest;
import dev.rowan.proto.mvccpb.Event;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.proto.rowanpb.SwitchRequest.Action;
import dev.rowan.proto.rowanpb.TakeoverGrpc;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.model.MirrorRows;
import dev.rowan.store.request.Command;
import io.grpc.StatusRuntimeException;
import java.net.URI;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Simulates what operators, maintenance jobs and stray clients do to the source during a simulation
 * run.
 */
final class SimulatedOperator {
  private static final int BULK_KEYS = 300;
  private static final int OVERSIZED_KEYS = 4_800;
  private static final int LEASES = 200;
  private static final long LOCK_TTL_SECONDS = 2;

  private static final DeleteRangeRequest BULK_DELETION =
      DeleteRangeRequest.newBuilder().setKey(bytes("/")).setRangeEnd(bytes("0")).build();

  private final SimulatedTakeover simulation;
  private final Set<String> coverage;

  /** The events recorded from all sources, keyed by revision. */
  private final NavigableMap<Long, List<Event>> recorded = new ConcurrentSkipListMap<>();

  private volatile long compactRevision;

  /** Completes with the revision of the last oversized deletion, once its events are recorded. */
  private volatile CompletableFuture<Long> oversized = CompletableFuture.completedFuture(0L);

  private int nextMember = 3;

  /**
   * The source's revision at the time when a fence (its CORRUPT alarm) was raised again after being
   * disarmed, keyed by the alarm's member id.
   */
  private final Map<Long, Long> refenced = new ConcurrentHashMap<>();

  SimulatedOperator(SimulatedTakeover simulation, Set<String> coverage) {
    this.simulation = simulation;
    this.coverage = coverage;
  }

  /** Starts recording all future events of a source. */
  void record(InProcessServer source) {
    var create =
        WatchCreateRequest.newBuilder()
            .setKey(SourceClient.ALL)
            .setRangeEnd(SourceClient.ALL)
            .setStartRevision(source.store.view().revision() + 1);
    WatchGrpc.newStub(source.client)
        .watch(
            Replies.of(
                response ->
                    recorded.putAll(
                        response.getEventsList().stream()
                            .collect(
                                Collectors.groupingBy(
                                    SourceWatch::revision, TreeMap::new, Collectors.toList()))),
                _ -> {}))
        .onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
  }

  /**
   * Returns the revision of the last compaction that didn't wait for the mirror, or 0 if there was
   * none.
   */
  long compactRevision() {
    return compactRevision;
  }

  /** Returns the revision of the last deletion that was too large for the mirror, or 0. */
  long oversizedRevision() {
    return oversized.join();
  }

  /**
   * Returns the events that a watcher missed because the source was compacted ahead of the mirror,
   * or a deletion was too large. Both revision bounds are exclusive. Returns null if neither
   * happened.
   */
  @Nullable List<Event> compactedEvents(long after, long compacted) {
    return compacted <= after || compacted > Math.max(compactRevision, oversizedRevision() + 1)
        ? null
        : recorded.subMap(after, false, compacted, false).values().stream()
            .flatMap(List::stream)
            .toList();
  }

  /**
   * Returns the revision at which a fenced source must remain. It can be later than the takeover
   * revision, because leases expire on the source while its CORRUPT alarm is disarmed.
   */
  long fencedRevision(Ownership owner) {
    return refenced.getOrDefault(owner.getFence(), owner.getTakenRevision());
  }

  void act(SplittableRandom random) throws Exception {
    if (!MirrorRows.follows(simulation.ownership())) {
      disarmAlarms();
      return;
    }
    switch (random.nextInt(7)) {
      case 0, 1 -> deleteAndCompact(random);
      case 4 -> deleteMoreThanFitsInMemory(random);
      case 5 -> saturateLink(random);
      case 2 -> replaceMember();
      case 3 -> renewManyLeases(random);
      default -> forceByMistake(random);
    }
  }

  /**
   * Interrupts the mirror's watches, and then deletes many keys and compacts. Deleting and
   * compacting is the usual remedy when etcd is full.
   */
  private void deleteAndCompact(SplittableRandom random) throws Exception {
    var kv = KVGrpc.newBlockingStub(simulation.source().client);
    try {
      fill(kv, BULK_KEYS);
      simulation.awaitCompleteCopy();
      for (SimulatedInstance instance : simulation.instances()) {
        instance.faults.watchesCut = true;
        instance.link.breakWatches();
      }
      var _ = kv.deleteRange(BULK_DELETION);
      long head = simulation.source().store.view().revision();
      for (int later = random.nextInt(3); later > 0; later--) {
        head = kv.put(SmallStore.request("later", "").build()).getHeader().getRevision();
      }
      compact(kv, head);
    } catch (StatusRuntimeException e) {
      assertThat(SourceClient.is(e, EtcdError.CORRUPT)).as("%s is a late fence", e).isTrue();
    } finally {
      simulation.instances().forEach(instance -> instance.faults.watchesCut = false);
    }
    sometimesCrash(random);
  }

  /** Deletes more keys than the mirror can apply from their events, and doesn't compact. */
  private void deleteMoreThanFitsInMemory(SplittableRandom random) {
    var kv = KVGrpc.newBlockingStub(simulation.source().client);
    long before = oversizedRevision();
    try {
      fill(kv, OVERSIZED_KEYS);
      oversized = new CompletableFuture<>();
      long revision = kv.deleteRange(BULK_DELETION).getHeader().getRevision();
      simulation.await("the record of the events", () -> recorded.containsKey(revision));
      oversized.complete(revision);
    } catch (StatusRuntimeException e) {
      assertThat(SourceClient.is(e, EtcdError.CORRUPT)).as("%s is a late fence", e).isTrue();
    } finally {
      oversized.complete(before);
    }
    sometimesCrash(random);
  }

  /** Checks that every instance serves requests while events are slow to arrive. */
  private void saturateLink(SplittableRandom random) {
    delayEvents();
    simulation.awaitWrites();
    sometimesCrash(random);
    simulation.instances().forEach(instance -> instance.faults.eventsTrickle = false);
  }

  /** Holds back the source's events, and waits until a write succeeds nevertheless. */
  void delayEvents() {
    simulation.awaitCompleteCopy();
    simulation.instances().forEach(instance -> instance.faults.eventsTrickle = true);
    var kv = KVGrpc.newBlockingStub(simulation.instances().getFirst().served.client);
    var put = SmallStore.request("delayed", "").build();
    simulation.await("a write during the transfer", () -> kv.put(put).hasHeader());
  }

  private static void fill(KVGrpc.KVBlockingStub kv, int keys) {
    for (int first = 0; first < keys; first += 30) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      IntStream.range(first, first + 30)
          .forEach(i -> txn.addSuccess(SmallStore.op(SmallStore.request("/" + i, ""))));
      var _ = kv.txn(txn.build());
    }
  }

  private void sometimesCrash(SplittableRandom random) {
    if (!simulation.faultFree && random.nextBoolean()) {
      Faults.delay(random, 100);
      simulation.anyInstance(random).crash();
    }
  }

  void compact(KVGrpc.KVBlockingStub kv, long revision) {
    simulation.await("the record of the events", () -> recorded.containsKey(revision));
    long before = compactRevision;
    compactRevision = revision;
    try {
      var _ = kv.compact(CompactionRequest.newBuilder().setRevision(revision).build());
    } catch (StatusRuntimeException e) {
      compactRevision = before;
      throw e;
    }
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  /** Replaces the source's oldest member, once the mirror has learned about the other members. */
  private void replaceMember() {
    InProcessServer source = simulation.source();
    List<URI> before = source.members;
    simulation.await(
        "a known member that stays",
        () -> simulation.instances().stream().allMatch(each -> knows(each, before.get(1))));
    URI removed = before.getFirst();
    URI added = SimulatedTakeover.url(removed.getPort() - 1, nextMember++);
    // In-flight writes may fail, as they do when an etcd member stops.
    simulation.promises.mayFail = true;
    source.members = List.of(before.get(1), before.get(2), added);
    simulation.instances().forEach(instance -> instance.link.breakCallsTo(removed));
    coverage.add("replaced member");
  }

  private static boolean knows(SimulatedInstance instance, URI member) {
    return instance.served.store.ownership().getMembersList().stream()
        .anyMatch(each -> each.getClientUrlsList().contains(member.toString()));
  }

  /**
   * Renews many leases over a simulated high-latency link. No response arrives until half of the
   * renewals have reached the source.
   */
  private void renewManyLeases(SplittableRandom random) throws InterruptedException {
    SimulatedInstance instance = simulation.anyInstance(random);
    List<Long> ids = LongStream.rangeClosed(1, LEASES).boxed().toList();
    var direct = LeaseGrpc.newBlockingStub(simulation.source().client);
    try {
      for (long id : ids) {
        var _ = direct.leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(3600).build());
      }
    } catch (StatusRuntimeException e) {
      return; // Either the leases already exist, or a delayed request has fenced the source.
    }
    var awaited = new CountDownLatch(LEASES / 2);
    instance.link.renewalsAwaited = awaited;
    Queue<Long> renewed = new ConcurrentLinkedQueue<>();
    var stream =
        LeaseGrpc.newStub(instance.served.client)
            .leaseKeepAlive(
                Replies.of(
                    lease -> renewed.add(lease.getTTL() > 0 ? lease.getID() : 0),
                    failure -> simulation.promises.broken("renewals failed: " + failure)));
    ids.forEach(id -> stream.onNext(LeaseKeepAliveRequest.newBuilder().setID(id).build()));
    stream.onCompleted();
    simulation.await("the renewals", () -> renewed.size() == LEASES);
    assertThat(awaited.getCount()).isZero();
    assertThat(renewed).containsExactlyElementsOf(ids);
    coverage.add("many renewals");
  }

  /**
   * Checks that a forced switch is refused while the source is running, even if its members are
   * unreachable.
   */
  private void forceByMistake(SplittableRandom random) {
    SimulatedInstance instance = simulation.anyInstance(random);
    boolean cut = !simulation.faultFree && random.nextBoolean();
    instance.faults.cut = cut;
    var force = SimulatedTakeover.request(Action.FORCE).setAssumeStopped(!cut).build();
    var takeover = TakeoverGrpc.newBlockingStub(instance.served.client);
    assertThatThrownBy(() -> takeover.switch_(force).forEachRemaining(_ -> {}))
        .hasMessageContaining(cut ? "--assume-stopped" : "still responds");
    instance.faults.cut = false;
    coverage.add("mistaken force");
  }

  /**
   * Simulates a maintenance job that disarms all alarms while no client is writing to the source.
   */
  private void disarmAlarms() {
    InProcessServer source = simulation.source();
    simulation.checkOneWriter();
    simulation.directCalls.writeLock().lock();
    try {
      for (AlarmMember alarm : source.store.alarms()) {
        var disarm =
            AlarmRequest.newBuilder()
                .setAction(AlarmAction.DEACTIVATE)
                .setAlarm(alarm.getAlarm())
                .setMemberID(alarm.getMemberID());
        var _ = MaintenanceGrpc.newBlockingStub(source.client).alarm(disarm.build());
      }
      long fence = simulation.ownership().getFence();
      simulation.await(
          "the fence",
          () -> source.store.alarms().stream().anyMatch(alarm -> alarm.getMemberID() == fence));
      var _ =
          // Submitting a command waits until the batch that raised the alarm is visible.
          source.store.submit(new Command.ListLeases()).join();
      refenced.put(fence, source.store.view().revision());
    } finally {
      simulation.directCalls.writeLock().unlock();
    }
    coverage.add("disarmed fence");
  }

  /**
   * Keeps two leases alive across a switch, for longer than their TTL. One is renewed through the
   * source and the other through the mirror. Neither may expire after the switch, because another
   * client could then acquire the lock that the lease protects.
   */
  void holdLocksAcross(SimulatedInstance instance, Callable<Boolean> switchOver) throws Exception {
    InProcessServer source = simulation.source();
    var grant = LeaseGrantRequest.newBuilder().setTTL(LOCK_TTL_SECONDS).build();
    Map<InProcessServer, Long> holders = new HashMap<>();
    for (InProcessServer server : List.of(source, instance.served)) {
      holders.put(server, LeaseGrpc.newBlockingStub(server.client).leaseGrant(grant).getID());
    }
    try (var renewer = Executors.newSingleThreadScheduledExecutor()) {
      var _ =
          renewer.scheduleWithFixedDelay(
              () -> holders.forEach(SimulatedOperator::renew), 0, 100, TimeUnit.MILLISECONDS);
      assertThat(switchOver.call()).isTrue();
      var owner = LeaseGrpc.newBlockingStub(instance.served.client);
      long unheld =
          owner.leaseGrant(grant.toBuilder().setTTL(2 * LOCK_TTL_SECONDS + 1).build()).getID();
      simulation.await("the expiry of a lease without a holder", () -> !exists(owner, unheld));
      assertThat(holders.values())
          .as("the leases of the holders")
          .allMatch(id -> exists(owner, id));
    }
    coverage.add("lock holders");
  }

  private static void renew(InProcessServer server, long leaseId) {
    var stream = LeaseGrpc.newStub(server.client).leaseKeepAlive(Replies.of(_ -> {}, _ -> {}));
    stream.onNext(LeaseKeepAliveRequest.newBuilder().setID(leaseId).build());
    stream.onCompleted();
  }

  private static boolean exists(LeaseGrpc.LeaseBlockingStub server, long leaseId) {
    var request = LeaseTimeToLiveRequest.newBuilder().setID(leaseId).build();
    return server.leaseTimeToLive(request).getGrantedTTL() > 0;
  }
}
