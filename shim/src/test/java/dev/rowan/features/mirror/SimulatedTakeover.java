package dev.rowan.features.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.base.command.Progress;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.Replies;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.DatabaseLog;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.snapshot.Restore;
import dev.rowan.features.backup.snapshot.RestoreSource;
import dev.rowan.features.mirror.copy.InitialCopy;
import dev.rowan.features.mirror.copy.MirrorTiming;
import dev.rowan.features.mirror.source.SourceClient;
import dev.rowan.net.client.LiveEtcd;
import dev.rowan.proto.etcdserverpb.AlarmMember;
import dev.rowan.proto.etcdserverpb.AlarmRequest;
import dev.rowan.proto.etcdserverpb.AlarmRequest.AlarmAction;
import dev.rowan.proto.etcdserverpb.AlarmType;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.MaintenanceGrpc;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.etcdserverpb.SnapshotRequest;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import dev.rowan.proto.etcdserverpb.WatchGrpc;
import dev.rowan.proto.etcdserverpb.WatchRequest;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import dev.rowan.proto.mvccpb.Event;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.proto.rowanpb.Ownership.Phase;
import dev.rowan.proto.rowanpb.SwitchRequest;
import dev.rowan.proto.rowanpb.SwitchRequest.Action;
import dev.rowan.proto.rowanpb.TakeoverGrpc;
import dev.rowan.store.Store;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.model.MirrorRows;
import dev.rowan.store.request.Command;
import io.grpc.ClientInterceptor;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/**
 * One simulation run, with a source, one or two instances of a mirror, and clients that use all of
 * them. The seed determines the requests, the faults and the elapsed time, but not the thread
 * scheduling.
 */
final class SimulatedTakeover implements AutoCloseable {
  static final Duration AWAIT_MAX = Duration.ofMinutes(1);
  private static final int CLIENTS = 3;
  private static final int ROUNDS = 10;

  /** The maximum simulated time that passes before each round. */
  private static final int ROUND_MILLIS_MAX = 500;

  /** An upper bound on the number of steps in a switch with a few leases. */
  private static final int STEPS_MAX = 23;

  final TakeoverPromises promises = new TakeoverPromises();
  final SimulatedClock clock = new SimulatedClock();
  final Queue<AlarmRequest> lateAlarms = new ConcurrentLinkedQueue<>();
  final Path directory;
  final DatabaseLog database;
  final boolean shared;
  final MirrorTiming timing;

  /** The source of random delays, shared by all threads. */
  final Random latency;

  /** Whether this run injects no faults. If so, no request to the mirror may fail. */
  final boolean faultFree;

  /** Whether this run is going to lose the source permanently. */
  final boolean losesSource;

  /**
   * Clients hold the read lock during a call to the source, so that taking the write lock pauses
   * those calls.
   */
  final ReadWriteLock directCalls = new ReentrantReadWriteLock();

  /**
   * The member whose large messages are lost, as on a route with a wrong MTU. It still responds to
   * probes.
   */
  volatile @Nullable URI losesLargeMessages;

  volatile boolean sourceLost;
  volatile boolean ended;

  /**
   * The random generator for the current round. Each round has its own generator, so that one
   * round's choices don't affect the next round.
   */
  private SplittableRandom random;

  private final Set<String> coverage;
  private final InitialCopy first;
  final SimulatedOperator operator;

  /**
   * The latency of each message from the source, and the bandwidth of its link in bytes per second.
   */
  private final Duration messageDelay;

  private final long bytesPerSecond;
  private final List<InProcessServer> sources = new CopyOnWriteArrayList<>();
  private final List<SimulatedInstance> instances = new CopyOnWriteArrayList<>();
  private final List<Thread> clients = new ArrayList<>();

  /** The latest revision that each instance's watcher has received. */
  private final AtomicLongArray watched;

  /** The database's current record of whether the source or the mirror accepts writes. */
  private volatile Ownership ownership = Ownership.newBuilder().setPhase(Phase.FOLLOWING).build();

  /**
   * Whether a competing mirror has won the takeover, because it was the first to fence the source.
   */
  private volatile boolean rivalOwns;

  private long forcedAt = Long.MAX_VALUE;

  /**
   * Creates a source with a few keys, and a mirror of it.
   *
   * @param coverage collects the kinds of events that occurred, so that the test can check its
   *     coverage
   */
  SimulatedTakeover(long seed, Path directory, Set<String> coverage) throws Exception {
    this.random = new SplittableRandom(seed);
    this.directory = Files.createDirectories(directory);
    this.coverage = coverage;
    latency = new Random(seed);
    shared = random.nextBoolean();
    faultFree = random.nextInt(5) == 0;
    losesSource = !faultFree && random.nextInt(6) == 0;
    timing =
        new MirrorTiming(
            clock,
            Duration.ofMillis(50),
            Duration.ofMillis(10),
            Duration.ofSeconds(20),
            Duration.ofMillis(250),
            Duration.ofMillis(random.nextBoolean() ? 100 : 2_000),
            Duration.ofSeconds(30));
    boolean highLatency = random.nextInt(4) == 0;
    messageDelay = Duration.ofMillis(highLatency ? 2 : 0);
    bytesPerSecond = highLatency ? 1_000_000 : Long.MAX_VALUE;
    operator = new SimulatedOperator(this, coverage);
    addSource(endpoint("source-0"));
    for (int i = random.nextInt(4); i > 0; i--) {
      var _ =
          KVGrpc.newBlockingStub(source().client).put(SmallStore.request("old" + i, "").build());
    }
    first =
        new InitialCopy(
            List.of(url(0)), this::connect, InProcessServer.CONFIG, new CompletableFuture<>());
    assertThat(first.attempt(endpoint("mirror"))).isTrue();
    database = endpoint("mirror").open(true);
    watched = new AtomicLongArray(shared ? 2 : 1);
    for (int i = 0; i < watched.length(); i++) {
      watched.set(i, 1);
      instances.add(new SimulatedInstance(this, first));
      watch(i);
    }
  }

  /**
   * Starts a source with three members. The mirror is configured with only the first member's URL.
   */
  private void addSource(Endpoint endpoint) throws LogException, IOException {
    InProcessServer source = InProcessServer.owner(endpoint, SmallStore.host().withClock(clock));
    int number = sources.size();
    source.members = IntStream.range(0, 3).mapToObj(member -> url(number, member)).toList();
    sources.add(source);
    operator.record(source);
  }

  boolean isRunning(URI member) {
    return sources.get(member.getPort() - 1).members.contains(member);
  }

  Duration transferTime(int bytes) {
    return messageDelay.plusNanos(bytes * 1_000_000_000L / bytesPerSecond);
  }

  List<SimulatedInstance> instances() {
    return instances;
  }

  Ownership ownership() {
    return ownership;
  }

  private Endpoint endpoint(String name) {
    return Endpoint.parse("", directory.resolve(name));
  }

  static URI url(int source) {
    return url(source, 0);
  }

  static URI url(int source, int member) {
    return URI.create("http://member" + member + ":" + (source + 1));
  }

  LiveEtcd connect(URI url, ClientInterceptor... link) {
    return sources.get(url.getPort() - 1).connectAsSource(url, link);
  }

  /**
   * Returns the source that clients use when they bypass the mirror. They move to a new source only
   * after the mirror has started following it.
   */
  InProcessServer source() {
    return sources.get(
        ownership.getUrlsCount() == 0 ? 0 : URI.create(ownership.getUrls(0)).getPort() - 1);
  }

  SimulatedInstance anyInstance(SplittableRandom choice) {
    return instances.get(choice.nextInt(instances.size()));
  }

  /**
   * Appends an instance's batch. If the batch completes a takeover, checks that the source is
   * fenced and that the mirror has every write from the source.
   */
  void append(Batch batch) throws LogException {
    boolean known = database.head().token() == batch.token();
    database.append(batch);
    database.notifyAll();
    for (MetaRow row : known ? List.<MetaRow>of() : batch.meta()) {
      if (row.id().equals(MirrorRows.OWNERSHIP)) {
        Ownership next = MirrorRows.ownership(Objects.requireNonNull(row.blob()));
        coverage.add(ownership.getPhase() + " to " + next.getPhase());
        if (MirrorRows.needsRecopy(next)) {
          coverage.add(
              next.getOvertakenAt() > operator.compactRevision()
                  ? "oversized revision"
                  : "new copy");
        }
        if (next.getDelayed()) {
          coverage.add("slow events");
        }
        if (ownership.getIncomplete() && !next.getIncomplete()) {
          promises.markedComplete(batch.revision());
        }
        ownership = next;
        checkOneWriter();
      }
    }
  }

  void checkOneWriter() {
    Ownership now = ownership;
    Store source = source().store;
    if (MirrorRows.owns(now) && !sourceLost && now.equals(ownership)) {
      boolean fenced = source.alarms().stream().anyMatch(a -> a.getMemberID() == now.getFence());
      if (!fenced || rivalOwns || source.view().revision() != operator.fencedRevision(now)) {
        promises.broken(
            "two stores are writable: the source is at %s with %s, the mirror has %s"
                .formatted(source.view().revision(), source.alarms(), now));
      }
    }
  }

  /**
   * Waits for an append. Instances sometimes learn of appends late, as they would with a real
   * database.
   */
  long awaitAppend(Duration atMost) throws InterruptedException, LogException {
    synchronized (database) {
      TimeUnit.NANOSECONDS.timedWait(database, atMost.toNanos());
    }
    Faults.delay(latency, 20);
    synchronized (database) {
      return database.head().position();
    }
  }

  private void watch(int number) {
    SimulatedInstance instance = instances.get(number);
    var create =
        WatchCreateRequest.newBuilder()
            .setKey(SourceClient.ALL)
            .setRangeEnd(SourceClient.ALL)
            .setStartRevision(watched.get(number) + 1);
    WatchGrpc.newStub(instance.served.client)
        .watch(
            Replies.of(
                response -> {
                  synchronized (watched) {
                    if (instances.get(number) != instance) {
                      return;
                    }
                    if (response.getCanceled()) {
                      resume(number, response);
                    } else {
                      watched.set(
                          number, promises.watched(watched.get(number), response.getEventsList()));
                    }
                  }
                },
                failure -> {
                  if (!instance.faults.crashed) {
                    promises.broken("a watch broke: " + failure);
                  }
                }))
        .onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
  }

  /**
   * Resumes a cancelled watch at the compact revision. The missed events are filled in from the
   * events recorded on the source.
   */
  private void resume(int number, WatchResponse cancellation) {
    long last = watched.get(number);
    List<Event> missed = operator.compactedEvents(last, cancellation.getCompactRevision());
    if (missed == null) {
      promises.broken("a watcher was cancelled: " + cancellation);
    } else {
      watched.set(number, promises.watched(last, missed));
      Context.ROOT.run(() -> watch(number));
    }
  }

  void run() throws Exception {
    for (int i = 1; i <= CLIENTS; i++) {
      clients.add(Thread.ofPlatform().start(new SimulatedClient(this, random.split(), i)));
    }
    for (SplittableRandom round : Stream.generate(random::split).limit(ROUNDS).toList()) {
      random = round;
      clock.advance(Duration.ofMillis(random.nextInt(ROUND_MILLIS_MAX)));
      awaitWrites();
      switch (random.nextInt(faultFree ? 7 : 11)) {
        case 0 -> compact();
        case 1, 2, 3, 7 -> moveOwnership();
        case 4, 5, 6 -> operator.act(random);
        case 8 -> cut();
        case 9 -> anyInstance(random).crash();
        default -> deliverLateAlarms();
      }
      recover();
    }
    deliverLateAlarms();
    awaitCompleteCopy();
    if (losesSource && MirrorRows.follows(ownership)) {
      loseSource();
    }
    awaitWrites();
    finish();
  }

  /** Checks that every instance still serves writes and reads, regardless of earlier faults. */
  void awaitWrites() {
    int before = promises.acknowledgements();
    await("writes of the clients", () -> promises.acknowledgements() > before + 3);
    for (SimulatedInstance instance : instances) {
      await(
          "a write and a read at each instance",
          () -> {
            var kv = KVGrpc.newBlockingStub(instance.served.client);
            return kv.put(SmallStore.request("probe", "").build()).hasHeader()
                && kv.range(RangeRequest.newBuilder().setKey(SourceClient.ALL).build()).hasHeader();
          });
    }
  }

  /**
   * Waits until the mirror has caught up with the source's last compaction or oversized deletion,
   * and serves reads itself.
   */
  void awaitCompleteCopy() {
    await(
        "a complete copy",
        () ->
            instances.stream()
                .allMatch(each ->
                    each.served.store.view().revision()
                            >= Math.max(operator.compactRevision(), operator.oversizedRevision())
                        && !each.served.store.ownership().getIncomplete()));
  }

  void await(String what, Callable<Boolean> condition) {
    clock.runDuring(() ->
        Awaitility.await(what)
            .atMost(AWAIT_MAX)
            .pollInSameThread()
            .pollInterval(Duration.ofMillis(5))
            .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
            .until(() -> {
              promises.check();
              return condition.call();
            }));
  }

  /**
   * Compacts to a revision that every watcher has received, so that no watch should be cancelled.
   */
  private void compact() {
    long revision =
        IntStream.range(0, watched.length()).mapToLong(watched::get).min().orElseThrow();
    boolean direct = random.nextBoolean() && MirrorRows.follows(ownership);
    try {
      var _ =
          KVGrpc.newBlockingStub(direct ? source().client : anyInstance(random).served.client)
              .compact(CompactionRequest.newBuilder().setRevision(revision).build());
    } catch (StatusRuntimeException e) {
      return;
    }
    var old = RangeRequest.newBuilder().setKey(SourceClient.ALL).setRevision(revision - 1).build();
    if (revision > 1) {
      assertThatThrownBy(() -> KVGrpc.newBlockingStub(anyInstance(random).served.client).range(old))
          .hasMessageContaining(EtcdError.COMPACTED.text());
      coverage.add(direct ? "direct compaction" : "compaction");
    }
  }

  private void cut() {
    SimulatedInstance instance = anyInstance(random);
    instance.faults.cut = true;
    instance.link.breakCalls();
    Faults.delay(random, 60);
    instance.faults.cut = false;
    instance.faults.eventMillisMax = random.nextInt(6);
  }

  private List<AlarmMember> rivalsAlarm(AlarmAction action) {
    var alarm =
        AlarmRequest.newBuilder().setAction(action).setAlarm(AlarmType.CORRUPT).setMemberID(1);
    return MaintenanceGrpc.newBlockingStub(source().client).alarm(alarm.build()).getAlarmsList();
  }

  void rivalFences() {
    rivalOwns = rivalsAlarm(AlarmAction.ACTIVATE).equals(rivalsAlarm(AlarmAction.GET));
  }

  private void deliverLateAlarms() {
    for (AlarmRequest alarm = lateAlarms.poll(); alarm != null; alarm = lateAlarms.poll()) {
      var _ = MaintenanceGrpc.newBlockingStub(source().client).alarm(alarm);
      coverage.add("late alarm");
    }
  }

  private void moveOwnership() throws Exception {
    if (!MirrorRows.follows(ownership)) {
      rollBack();
      return;
    }
    if (faultFree) {
      awaitCompleteCopy();
      if (random.nextInt(4) == 0) {
        operator.holdLocksAcross(
            anyInstance(random), () -> trySwitch(anyInstance(random), request(Action.SWITCH)));
        return;
      }
    }
    SimulatedInstance instance = anyInstance(random);
    List<Faults.Kind> kinds = List.of(Faults.Kind.values());
    Faults.Kind kind = faultFree ? Faults.Kind.NONE : kinds.get(random.nextInt(kinds.size()));
    instance.faults.plan(kind, 1 + random.nextInt(STEPS_MAX));
    var second =
        CompletableFuture.supplyAsync(
            shared && !faultFree && random.nextInt(4) == 0
                ? () ->
                    trySwitch(
                        instances.get(1 - instances.indexOf(instance)), request(Action.SWITCH))
                : () -> false,
            task -> Thread.ofPlatform().start(task));
    boolean own = trySwitch(instance, request(Action.SWITCH));
    boolean switched = second.join() || own;
    if (instance.faults.endPlan()) {
      coverage.add(kind.toString());
      // A background append can receive the fault and outlast the switch. Its crash must happen
      // before this round restarts the crashed instances.
      if (kind == Faults.Kind.CRASH_BEFORE || kind == Faults.Kind.CRASH_AFTER) {
        instance.crash();
      }
    }
    rivalOwns = false;
    rivalsAlarm(AlarmAction.DEACTIVATE);
    promises.check();
    assertThat(switched || !faultFree).as("a switch without faults").isTrue();
    assertThat(!switched || MirrorRows.owns(ownership)).as("a reported switch").isTrue();
  }

  static SwitchRequest.Builder request(Action action) {
    return SwitchRequest.newBuilder().setAction(action);
  }

  /** Sends a switch request, and returns whether it succeeded. */
  private boolean trySwitch(SimulatedInstance instance, SwitchRequest.Builder request) {
    try {
      TakeoverGrpc.newBlockingStub(instance.served.client)
          .switch_(request.build())
          .forEachRemaining(_ -> {});
      return true;
    } catch (StatusRuntimeException e) {
      if (faultFree || e.getStatus().getCode() == Status.Code.INTERNAL) {
        promises.broken(request.getAction() + " failed: " + e.getStatus());
      }
      return false;
    }
  }

  /**
   * Performs a rollback: freezes the store, restores its snapshot into a new source, and follows
   * that source.
   */
  private void rollBack() throws Exception {
    checkOneWriter();
    lateAlarms.clear();
    assertThat(trySwitch(anyInstance(random), request(Action.FREEZE))).isTrue();
    if (!faultFree && random.nextBoolean()) {
      anyInstance(random).crash();
      recover();
    }
    SimulatedInstance instance = anyInstance(random);
    // Submitting a command makes this instance catch up with the other instance's writes.
    instance.served.store.submit(new Command.ListLeases()).join();
    Path snapshot = directory.resolve("snapshot");
    try (OutputStream file = Files.newOutputStream(snapshot)) {
      var parts =
          MaintenanceGrpc.newBlockingStub(instance.served.client)
              .snapshot(SnapshotRequest.getDefaultInstance());
      while (parts.hasNext()) {
        parts.next().getBlob().writeTo(file);
      }
    }
    Endpoint restored = endpoint("source-" + sources.size());
    var _ = Restore.restore(new RestoreSource(snapshot, false, 0), restored, Progress.IGNORED);
    addSource(restored);
    var follow = request(Action.FOLLOW).addUrls(url(sources.size() - 1).toString());
    assertThat(trySwitch(anyInstance(random), follow)).isTrue();
  }

  /**
   * Disconnects the mirror from the source while clients briefly keep writing to the source. Then
   * stops the source and forces a switch.
   */
  private void loseSource() {
    sourceLost = true;
    for (SimulatedInstance instance : instances) {
      instance.faults.cut = true;
      instance.link.breakCalls();
    }
    Faults.delay(random, 30);
    source().stopServing();
    await(
        "a forced switch",
        () -> trySwitch(anyInstance(random), request(Action.FORCE).setAssumeStopped(true)));
    forcedAt = ownership.getTakenRevision();
    coverage.add("force");
  }

  /** Restarts the crashed instances. */
  void recover() throws Exception {
    for (int i = 0; i < instances.size(); i++) {
      if (instances.get(i).faults.crashed) {
        instances.get(i).close();
        SimulatedInstance started = new SimulatedInstance(this, first);
        synchronized (watched) {
          instances.set(i, started);
        }
        watch(i);
      }
    }
  }

  /**
   * Waits for the short leases to expire, and then verifies the contents of the store that ended up
   * accepting writes.
   */
  private void finish() throws InterruptedException {
    stopClients();
    Store owner =
        MirrorRows.follows(ownership) ? source().store : instances.getFirst().served.store;
    Supplier<Map<Long, Long>> leases = () -> owner.submit(new Command.ListLeases()).join();
    await(
        "the end of short leases",
        () -> !leases.get().containsValue(SimulatedClient.SHORT_TTL_SECONDS));
    var all =
        RangeRequest.newBuilder().setKey(SourceClient.ALL).setRangeEnd(SourceClient.ALL).build();
    for (int i = 0; i < instances.size(); i++) {
      int number = i;
      InProcessServer instance = instances.get(i).served;
      await(
          "the last events",
          () -> {
            RangeResponse keys = KVGrpc.newBlockingStub(instance.client).range(all);
            Map<Long, Long> kept = leases.get();
            synchronized (watched) {
              boolean settled =
                  IntStream.range(0, watched.length())
                      .allMatch(each -> watched.get(each) == keys.getHeader().getRevision());
              if (settled && watched.get(number) == owner.view().revision()) {
                promises.checkFinalState(keys.getKvsList(), kept, forcedAt);
                return true;
              }
              return false;
            }
          });
    }
    checkOneWriter();
    promises.check();
  }

  private void stopClients() throws InterruptedException {
    ended = true;
    for (Thread client : clients) {
      client.join();
    }
  }

  @Override
  public void close() {
    ended = true;
    first.close();
    instances.forEach(SimulatedInstance::close);
    sources.forEach(InProcessServer::close);
    database.close();
    clock.close();
  }
}
