package dev.rowan.features.mirror;

import com.google.protobuf.ByteString;
import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.TempFile;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.StartException;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.mirror.copy.CopyCheck;
import dev.rowan.features.mirror.copy.EventCopier;
import dev.rowan.features.mirror.copy.InitialCopy;
import dev.rowan.features.mirror.copy.Lag;
import dev.rowan.features.mirror.copy.LocalCopy;
import dev.rowan.features.mirror.copy.Loop;
import dev.rowan.features.mirror.copy.MirrorTiming;
import dev.rowan.features.mirror.copy.Recopy;
import dev.rowan.features.mirror.copy.SourceMonitor;
import dev.rowan.features.mirror.copy.SourcePoller;
import dev.rowan.features.mirror.source.MirrorConfig;
import dev.rowan.features.mirror.source.Source;
import dev.rowan.features.mirror.takeover.DirectWrites;
import dev.rowan.features.mirror.takeover.FormerSource;
import dev.rowan.features.mirror.takeover.OwnershipMonitor;
import dev.rowan.features.mirror.takeover.RelayedWrites;
import dev.rowan.features.mirror.takeover.Switch;
import dev.rowan.features.mirror.takeover.TakeoverService;
import dev.rowan.net.grpc.CallGate;
import dev.rowan.proto.etcdserverpb.AlarmMember;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.rowanpb.FollowState;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.proto.rowanpb.TakeoverGrpc;
import dev.rowan.store.MirrorStore;
import dev.rowan.store.Store;
import dev.rowan.store.host.Host;
import dev.rowan.store.host.Scheduler;
import dev.rowan.store.model.MirrorRows;
import dev.rowan.store.request.Caller;
import dev.rowan.store.request.Command;
import dev.rowan.store.request.LinearizableRead;
import dev.rowan.store.request.Upstream;
import dev.rowan.telemetry.metrics.Registrar;
import io.grpc.BindableService;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.StreamObserver;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wires together, starts and stops the components that keep a mirror in sync with its source. A
 * single thread manages this lifecycle; the store calls the methods of {@link Upstream}.
 *
 * <pre>
 * client ── write ──► Relay ──────────► source ── events ──► EventCopier ──► store
 *        ── read ───► SourcePoller ───► source's revision; then both wait for the LocalCopy
 * </pre>
 */
public final class Mirror implements Upstream, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Mirror.class);

  /**
   * The lag up to which a mirror is healthy while it waits for slow events, as a multiple of {@link
   * MirrorTiming#compare}. In production, this is five minutes.
   */
  private static final int DELAY_INTERVALS_MAX = 30;

  private final LocalCopy copy;
  private final Source source;
  private final Lag lag;
  private final SourcePoller poller;
  private final EventCopier copier;
  private final SourceMonitor keeper;
  private final FormerSource former;
  private final Recopy recopy;
  private final MirrorTiming timing;
  private final CallGate leaderGate;

  /**
   * Rejects lease calls that have the require-leader option while the source is unavailable. etcd's
   * client sets that option on renewals. Lease calls don't use {@link #leaderGate}, because they
   * depend only on the source, and not on the mirror's data.
   */
  private final CallGate leaseGate;

  private final CallGate loginGate;
  private final Relay relay;
  private final TakeoverService service;
  private final Map<Loop, Loop.Step> loops = new LinkedHashMap<>();

  /**
   * The meta rows that contain the mirror's state, as of the last committed batch. Accessed by the
   * sequencer's thread.
   */
  private Map<ByteString, ByteString> rows;

  /**
   * Sets up a store as a mirror. Must be called before the store is started.
   *
   * @param first the initial copy, which has already run if the store was empty
   * @throws StartException if the store isn't a mirror, or the certificates can't be read
   */
  public static Mirror of(
      Store store,
      MirrorConfig config,
      Endpoint endpoint,
      InitialCopy first,
      Duration requestTimeout,
      Host host)
      throws StartException {
    if (new MirrorStore(store).rows().isEmpty()) {
      throw new StartException(
          ("--follow needs an empty store, but %s has data of its own. Specify a new "
                  + "location, or remove --follow")
              .formatted(endpoint));
    }
    MirrorTiming timing = MirrorTiming.of(host.clock(), requestTimeout);
    var source = new Source(config.urls(), config::connect, timing.answerMax());
    Ownership ownership = store.ownership();
    try {
      if (MirrorRows.follows(ownership)) {
        config.connect(source.urls(ownership).configured().getFirst()).close();
      }
    } catch (CommandException e) {
      throw new StartException("--follow: " + e.getMessage(), e);
    }
    log.atInfo()
        .addKeyValue("phase", ownership.getPhase())
        .addKeyValue("urls", source.urls(ownership).all())
        .log("using the mirror's state and source URLs from the store");
    return new Mirror(
        store,
        source,
        first,
        TempFile.nearestExistingDirectory(endpoint.spoolDirectory()),
        timing,
        host);
  }

  Mirror(
      Store store,
      Source source,
      InitialCopy first,
      Path directory,
      MirrorTiming timing,
      Host host) {
    this.source = source;
    copy = new LocalCopy(store, timing);
    lag = new Lag(copy::revision, timing.clock()::nanoTime);
    rows = copy.mirrorStore.rows();
    var relayed = new RelayedWrites(timing.clock());
    var directWrites = new DirectWrites(copy, relayed, timing, directory);
    Loop polling = new Loop("revision", host, timing.retry());
    Loop keeping = new Loop("source", host, timing.retry());
    poller = new SourcePoller(copy, source, lag, timing, host.loop(), polling);
    this.timing = timing;
    recopy = new Recopy(copy, source, timing, directory);
    copier = new EventCopier(copy, source, lag, timing, recopy, first.takeWatch());
    keeper = new SourceMonitor(copy, source, lag, timing, keeping);
    former = new FormerSource(copy, source, timing);
    leaderGate = CallGate.requiringLeader(this::hasLeader);
    loginGate = CallGate.forAllCalls(this::mayServe, EtcdError.USER_EMPTY);
    var renewals = new RenewalGate(copy, timing);
    relay =
        new Relay(copy, source, relayed, renewals, keeper, polling::wake, timing, host.memory());
    leaseGate = CallGate.requiringLeader(() -> reachesSource() || relay.isRenewing());
    service =
        new TakeoverService(new Switch(copy, source, lag, directWrites, copier, timing), host);
    loops.put(polling, poller::step);
    loops.put(keeping, keeper::step);
    loops.put(new Loop("events", host, timing.retry()), copier::step);
    loops.put(
        new Loop("ownership", host, timing.retry()),
        new OwnershipMonitor(copy, directWrites, timing)::step);
    loops.put(new Loop("former", host, timing.retry()), former::step);
    loops.put(
        new Loop("check", host, timing.retry()),
        new CopyCheck(copy, source, timing, first.comparison())::step);
    if (store.isShared()) {
      loops.put(new Loop("renewals", host, timing.retry()), renewals::step);
    }
    register(host.metrics().register());
    copy.mirrorStore.follow(this);
  }

  private void register(Registrar register) {
    register.gauge(
        "0 if Rowan owns the store, 1 while it follows, 2 during a switch, 3 while it is frozen.",
        () -> copy.ownership().getPhaseValue(),
        "rowan_follow_phase");
    register.gauge(
        "Number of the source's revisions that the mirror doesn't have yet.",
        lag::revisions,
        "rowan_follow_lag_revisions");
    register.gauge(
        "Time for which the mirror has lagged behind the source, or the source has not "
            + "responded.",
        () -> lag.time().toMillis() / 1000.0,
        "rowan_follow_lag_seconds");
    register.gauge(
        "1 if the former source accepts or has accepted writes after the switch, or requires "
            + "authentication, else 0.",
        () -> former.hasChanged() ? 1 : 0,
        "rowan_follow_source_changed");
    register.gauge(
        "1 while the mirror is incomplete, because the source is being copied again or its events are slow to arrive, else 0.",
        () -> copy.ownership().getIncomplete() ? 1 : 0,
        "rowan_follow_incomplete");
    register.counter(
        "Number of times this instance has copied the source again.",
        recopy::finished,
        "rowan_follow_recopies_total");
  }

  /** Starts the background threads. The store must already be running. */
  public void start() {
    Scheduler scheduler = copy.store.scheduler();
    scheduler.enforceDeadlines(copy::rejectLate);
    scheduler.enforceDeadlines(poller::rejectLate);
    scheduler.enforceDeadlines(relay::rejectLate);
    scheduler.every(timing.poll(), this::checkGates);
    skipWatches();
    loops.forEach((loop, step) -> loop.start(copy.divergence.recording(step)));
  }

  private void checkGates() {
    leaderGate.check();
    leaseGate.check();
    loginGate.check();
  }

  /**
   * Wraps a service so that it rejects calls while the source has no leader or requires
   * authentication.
   */
  public ServerServiceDefinition guard(ServerServiceDefinition guarded) {
    return guarded.getServiceDescriptor().getName().equals(TakeoverGrpc.SERVICE_NAME)
        ? guarded
        : ServerInterceptors.interceptForward(
            guarded,
            loginGate,
            guarded.getServiceDescriptor().getName().equals(LeaseGrpc.SERVICE_NAME)
                ? leaseGate
                : leaderGate);
  }

  private boolean mayServe() {
    Ownership ownership = copy.ownership();
    return !MirrorRows.follows(ownership) || !ownership.getSourceAuthenticates();
  }

  @Override
  public boolean hasLeader() {
    return reachesSource() && !isFailingToCatchUp();
  }

  /** Returns whether requests bypass a mirror whose watches may remain stale indefinitely. */
  private boolean isFailingToCatchUp() {
    Ownership ownership = copy.ownership();
    return MirrorRows.needsRecopy(ownership)
        ? recopy.isFailing()
        : MirrorRows.isBypassed(ownership)
            && lag.time().compareTo(timing.compare().multipliedBy(DELAY_INTERVALS_MAX)) > 0;
  }

  private boolean reachesSource() {
    return !MirrorRows.follows(copy.ownership()) || (!poller.isLeaderless() && mayServe());
  }

  @Override
  public List<AlarmMember> alarms() {
    return keeper.alarms();
  }

  private void skipWatches() {
    Ownership ownership = copy.ownership();
    if (MirrorRows.needsRecopy(ownership)) {
      copy.mirrorStore.skipWatchesTo(ownership.getOvertakenAt());
    }
  }

  public BindableService service() {
    return service;
  }

  /** Returns the mirror's state for display in the console. May be called from any thread. */
  public FollowState state() {
    Ownership ownership = copy.ownership();
    return FollowState.newBuilder()
        .setPhase(ownership.getPhase())
        .addAllUrls(source.urls(ownership).all().stream().map(URI::toString).toList())
        .setLagRevisions(lag.revisions())
        .setLagMs(lag.time().toMillis())
        .setIncomplete(ownership.getIncomplete())
        .setSourceChanged(former.hasChanged())
        .build();
  }

  @Override
  public <R> void submit(Command.OfClient<R> command, Caller caller, StreamObserver<R> reply) {
    relay.submit(command, caller, reply);
  }

  @Override
  public void whenCurrent(LinearizableRead read) {
    if (!mayServe()) {
      read.reject(EtcdError.USER_EMPTY.exception());
    } else if (keeper.hasForeignCorruptAlarm()) {
      // The source's CORRUPT alarm may mean that another mirror has taken over. The source's data
      // would then be stale.
      read.reject(EtcdError.CORRUPT.exception());
    } else {
      poller.whenCurrent(read);
    }
  }

  @Override
  public void published() {
    copy.published();
    Map<ByteString, ByteString> now = copy.mirrorStore.rows();
    if (!now.equals(rows)) {
      rows = now;
      skipWatches();
      relay.ownershipChanged();
      loops.keySet().forEach(Loop::wake);
    }
  }

  /** Stops mirroring and rejects all pending calls. Must be called before the store is closed. */
  @Override
  public void close() {
    service.stop();
    relay.close();
    loops.keySet().forEach(Loop::close);
    copier.close();
    source.close();
    long _ = poller.rejectLate(timing.clock().nanoTime() + Long.MAX_VALUE / 2);
  }
}
