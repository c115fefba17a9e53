package dev.rowan.features.mirror.takeover;

import com.google.common.base.Joiner;
import dev.rowan.base.command.CommandException;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.features.mirror.copy.Comparison;
import dev.rowan.features.mirror.copy.EventCopier;
import dev.rowan.features.mirror.copy.Lag;
import dev.rowan.features.mirror.copy.LocalCopy;
import dev.rowan.features.mirror.copy.MirrorTiming;
import dev.rowan.features.mirror.copy.SourceChecks;
import dev.rowan.features.mirror.copy.SourceLeases;
import dev.rowan.features.mirror.source.BlockingCalls;
import dev.rowan.features.mirror.source.Source;
import dev.rowan.features.mirror.source.SourceClient;
import dev.rowan.features.mirror.source.SourceLostException;
import dev.rowan.proto.etcdserverpb.AlarmRequest.AlarmAction;
import dev.rowan.proto.etcdserverpb.ResponseHeader;
import dev.rowan.proto.etcdserverpb.StatusResponse;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.proto.rowanpb.SourceMember;
import dev.rowan.proto.rowanpb.SwitchRequest;
import dev.rowan.store.host.Deadline;
import dev.rowan.store.model.MirrorRows;
import dev.rowan.store.request.Command;
import io.grpc.StatusRuntimeException;
import java.net.URI;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements the actions of {@code rowan switch}, which transfer ownership. Each action blocks, and
 * reports its progress.
 *
 * <pre>
 * FOLLOWING ── take over ──► SWITCHING ── fenced, drained ──► OWN ── freeze ──► FROZEN
 *     ▲  ▲────────── abandon ────┘                                                │
 *     └───────────────────────────── follow ──────────────────────────────────────┘
 * </pre>
 *
 * <p>The source and the mirror are never both writable, because the log records a switch as either
 * completed or abandoned, never both. The transition to OWN is committed only while the phase is
 * still SWITCHING, and only after the source has confirmed the fence. The fence is lifted only
 * after the log records the switch as abandoned.
 *
 * <p>No acknowledged write is lost. Every such write precedes the fence, and the mirror reaches the
 * source's last revision before the transition to OWN.
 */
public final class Switch {
  private static final Logger log = LoggerFactory.getLogger(Switch.class);

  /**
   * The maximum number of abandoned switches whose fence IDs are remembered. They are needed
   * because a delayed request may still raise such a fence on the source.
   */
  private static final int ABANDONED_MAX = 64;

  private final LocalCopy copy;
  private final Source source;
  private final Lag lag;
  private final DirectWrites directWrites;
  private final EventCopier copier;
  private final MirrorTiming timing;

  public Switch(
      LocalCopy copy,
      Source source,
      Lag lag,
      DirectWrites directWrites,
      EventCopier copier,
      MirrorTiming timing) {
    this.copy = copy;
    this.source = source;
    this.lag = lag;
    this.directWrites = directWrites;
    this.copier = copier;
    this.timing = timing;
  }

  /**
   * Executes a request.
   *
   * @param report receives progress lines for the operator
   * @param cancelled whether the operator has cancelled the request. Cancellation takes effect only
   *     until writes are paused
   * @throws CommandException if the request is refused
   * @throws StatusRuntimeException if the source or the database fails
   */
  void run(SwitchRequest request, Consumer<String> report, BooleanSupplier cancelled)
      throws CommandException, InterruptedException {
    Ownership ownership = BlockingCalls.await(copy.currentOwnership());
    Duration observe = Duration.ofMillis(request.getObserveMs());
    switch (request.getAction()) {
      case FREEZE -> report.accept(freeze(ownership));
      case FOLLOW -> follow(ownership, request.getUrlsList(), report);
      case STATUS -> report.accept(status(ownership));
      case UNRECOGNIZED -> throw new CommandException("this server doesn't support that action");
      case CHECK, SWITCH, FORCE -> {
        if (MirrorRows.owns(ownership)) {
          report.accept(status(ownership));
        } else if (request.getAction() == SwitchRequest.Action.FORCE) {
          report.accept(
              new ForcedSwitch(copy, source, lag, copier, timing)
                  .run(ownership, request, cancelled));
        } else {
          check(ownership, observe, report);
          boolean switches =
              request.getAction() == SwitchRequest.Action.SWITCH && !cancelled.getAsBoolean();
          report.accept(switches ? takeOver(ownership) : "ready for rowan switch");
        }
      }
    }
  }

  private String status(Ownership ownership) {
    if (!MirrorRows.follows(ownership)) {
      return MirrorRows.owns(ownership)
          ? "Rowan owns the store, since revision " + ownership.getTakenRevision()
          : "the store is frozen at revision " + copy.revision();
    }
    return String.format(
        Locale.ROOT,
        "%s %s at revision %s, %s revisions and %.1f s behind%s%s",
        ownership.getPhase() == Ownership.Phase.SWITCHING ? "switching from" : "following",
        Joiner.on(',').join(source.urls(ownership).all()),
        copy.revision(),
        lag.revisions(),
        lag.time().toMillis() / 1000.0,
        !ownership.getIncomplete()
            ? ""
            : MirrorRows.needsRecopy(ownership) ? "; copying it again" : "; catching up",
        ownership.getSourceAuthenticates()
            ? "; not serving, because the source has authentication on"
            : "");
  }

  /**
   * Replaces the ownership that an action has checked. The mirror may have recorded new members of
   * the source in the meantime, which are kept. Any other change fails with OWNER_CHANGED.
   */
  private Ownership move(Ownership from, Ownership to) throws InterruptedException {
    try {
      return copy.run(new Command.MoveOwnership(from, to, null));
    } catch (EtcdException e) {
      if (e.error() != EtcdError.OWNER_CHANGED) {
        throw e;
      }
      Ownership now = BlockingCalls.await(copy.currentOwnership());
      if (!now.equals(withMembersOf(now, from))) {
        throw e;
      }
      return move(now, withMembersOf(now, to));
    }
  }

  private static Ownership withMembersOf(Ownership current, Ownership ownership) {
    return ownership.toBuilder().clearMembers().addAllMembers(current.getMembersList()).build();
  }

  private void check(Ownership ownership, Duration observe, Consumer<String> report)
      throws CommandException, InterruptedException {
    if (ownership.getPhase() != Ownership.Phase.FOLLOWING) {
      throw new CommandException(
          ownership.getPhase() == Ownership.Phase.SWITCHING
              ? "another switch is running. Run rowan switch --status in a few seconds"
              : "the store is frozen. Run rowan switch --follow URLS, or lift the freeze with"
                  + " --force");
    }
    report.accept(status(ownership));
    if (ownership.getSourceAuthenticates()) {
      throw new CommandException(
          "the source has authentication on. Run etcdctl auth disable there");
    }
    if (ownership.getIncomplete()) {
      throw new CommandException(
          "the mirror is incomplete, because Rowan is copying the source again or waiting for its events. Wait until it has caught up");
    }
    SourceClient member = member(ownership);
    long quota = copy.store.status().getDbSizeQuota();
    var _ = SourceChecks.checkServable(member, quota);
    SourceChecks.checkAlarms(member, ownership);
    SourceChecks.checkUsers(member, copy);
    if (quota >= 0 && copy.store.bytesInUse() >= quota) {
      throw new CommandException(
          "the mirror uses %s bytes, and Rowan's quota is %s. Raise --quota-backend-bytes"
              .formatted(copy.store.bytesInUse(), quota));
    }
    checkLimits(member, report);
    BlockingCalls.await(copy.awaitRevision(ownership, member.position(copy.compactRevision())));
    report.accept(Comparison.of(copy, member));
    if (observe.isPositive()) {
      report.accept("looking for direct writes for %s s".formatted(observe.toSeconds()));
      directWrites.observe(member, observe, report);
    }
  }

  /**
   * Compares the source's request limits with Rowan's. If the source's limits are higher, it may
   * already store a value that clients couldn't rewrite after the switch. That is possible even
   * though all relayed requests are within Rowan's limits.
   */
  private void checkLimits(SourceClient member, Consumer<String> report) throws CommandException {
    String larger = SourceChecks.largerRequests(member, copy.store.limits());
    if (larger != null) {
      throw new CommandException(larger);
    }
    String longer = SourceChecks.longerTransactions(member, copy.store.limits());
    if (longer != null) {
      report.accept("warning: " + longer);
    }
  }

  private SourceClient member(Ownership ownership) throws CommandException, InterruptedException {
    Deadline end = timing.responseDeadline();
    SourceClient member;
    while ((member = source.ready(ownership)) == null) {
      if (end.hasPassed()) {
        throw new CommandException(
            "no member of the source is available; Rowan's log gives the reason. If all "
                + "of them are permanently lost, use --force");
      }
      TimeUnit.NANOSECONDS.sleep(timing.retry().toNanos());
    }
    return member;
  }

  private String takeOver(Ownership following) throws CommandException, InterruptedException {
    SourceClient member = member(following);
    // Catch up first, so that there is less to copy while writes are paused.
    new SourceLeases(copy, member).copyAll(following, true);
    BlockingCalls.await(copy.awaitRevision(following, member.revision()));
    Ownership switching =
        following.toBuilder()
            .setPhase(Ownership.Phase.SWITCHING)
            .setFence(new SecureRandom().nextLong(1, Long.MAX_VALUE))
            .build();
    long started = timing.clock().nanoTime();
    Ownership own;
    try {
      own = copy.run(fence(move(following, switching), member));
    } catch (CommandException | StatusRuntimeException | SourceLostException e) {
      own = resolveOutcome(withMembersOf(copy.ownership(), switching), e);
    }
    long millis = timing.clock().since(started).toMillis();
    log.atInfo()
        .addKeyValue("revision", own.getTakenRevision())
        .addKeyValue("millis", millis)
        .log("took over from the source");
    return ("Rowan owns the store, since revision %s. Writes paused for %s ms. The source is"
            + " fenced: stop it now, and never disarm its alarm")
        .formatted(own.getTakenRevision(), millis);
  }

  /**
   * Fences the source, and waits for its remaining writes to be copied. Returns the command that
   * makes this store the owner.
   */
  private Command.MoveOwnership fence(Ownership switching, SourceClient member)
      throws CommandException, InterruptedException {
    member.fence(AlarmAction.ACTIVATE, switching.getFence());
    // If two stores fence the same source, at least one of them sees the other's alarm here.
    SourceChecks.checkAlarms(member, switching);
    if (!member.isFenced()) {
      throw new CommandException(member + " accepts writes despite its alarm");
    }
    SourceClient.Position last = member.position(copy.compactRevision());
    BlockingCalls.await(copy.awaitRevision(switching, last));
    SourceChecks.checkUsers(member, copy);
    Ownership own =
        switching.toBuilder()
            .setPhase(Ownership.Phase.OWN)
            .setTakeovers(switching.getTakeovers() + 1)
            .setTakenRevision(last.revision())
            .build();
    new SourceFingerprint(copy, own).store(member);
    // Leases without keys are copied too, because kube-apiserver reuses a lease for a minute.
    return new Command.MoveOwnership(switching, own, new SourceLeases(copy, member).fetch());
  }

  /**
   * Determines the outcome of a switch that reported a failure, because its last step may have been
   * committed anyway.
   */
  private Ownership resolveOutcome(Ownership switching, Exception failure)
      throws CommandException, InterruptedException {
    String reason =
        switch (failure) {
          case SourceLostException lost -> lost.reason;
          case StatusRuntimeException e when SourceClient.is(e, EtcdError.OWNER_CHANGED) ->
              "it took too long, or another switch ran at the same time";
          case StatusRuntimeException e -> SourceClient.describe(e);
          default -> String.valueOf(failure.getMessage());
        };
    Ownership now;
    try {
      abandon(copy, switching);
      now = BlockingCalls.await(copy.currentOwnership());
    } catch (StatusRuntimeException e) {
      throw new CommandException(
          "the outcome of the switch is unknown: %s. Run rowan switch --status".formatted(reason),
          e);
    }
    if (now.getTakeovers() == switching.getTakeovers()) {
      throw new CommandException(
          "the switch was abandoned: %s. Rowan is still a mirror. Keep it running until it has lifted its"
                  .formatted(reason)
              + " fence, which etcdctl alarm list shows");
    }
    if (now.getFence() != switching.getFence()) {
      throw new CommandException("another switch completed first. Run rowan switch --status");
    }
    return now;
  }

  /**
   * Abandons a switch, unless it has already finished. The {@code SourceMonitor} then lifts its
   * fence.
   */
  static void abandon(LocalCopy copy, Ownership switching) throws InterruptedException {
    Ownership following =
        switching.toBuilder()
            .setPhase(Ownership.Phase.FOLLOWING)
            .clearFence()
            .clearAbandoned()
            .addAllAbandoned(abandonedWithFence(switching))
            .build();
    try {
      var _ = copy.run(new Command.MoveOwnership(switching, following, null));
      log.warn("abandoned a switch; the store is following the source again");
    } catch (EtcdException e) {
      if (e.error() != EtcdError.OWNER_CHANGED) {
        throw e;
      }
    }
  }

  private static List<Long> abandonedWithFence(Ownership ownership) {
    return Stream.concat(Stream.of(ownership.getFence()), ownership.getAbandonedList().stream())
        .filter(fence -> fence != 0)
        .limit(ABANDONED_MAX)
        .toList();
  }

  private String freeze(Ownership ownership) throws CommandException, InterruptedException {
    if (MirrorRows.follows(ownership)) {
      throw new CommandException(
          "Rowan is still a mirror, and the source has every write. Point the clients at the source");
    }
    // The store can't be frozen while it has authentication or an alarm. An etcd cluster restored
    // from its snapshot would inherit them, and Rowan couldn't follow that cluster.
    if (copy.store.authenticator().enabled()) {
      throw new CommandException("authentication is on. Run etcdctl auth disable first");
    }
    if (!copy.store.alarms().isEmpty()) {
      throw new CommandException("the store has an alarm. Run etcdctl alarm disarm first");
    }
    copy.mark(true);
    Ownership frozen = ownership.toBuilder().setPhase(Ownership.Phase.FROZEN).build();
    var _ = copy.run(new Command.MoveOwnership(ownership, frozen, null));
    log.atWarn().addKeyValue("revision", copy.revision()).log("froze the store");
    return ("the store is frozen at revision %s, and writes are paused. Restore its snapshot into"
            + " a new etcd cluster, and run rowan switch --follow URLS")
        .formatted(copy.revision());
  }

  /**
   * Starts following the given URLs. They may be new addresses of the current source or, if the
   * store is frozen, the addresses of a new source with the same keys.
   */
  private void follow(Ownership ownership, List<String> urls, Consumer<String> report)
      throws CommandException, InterruptedException {
    boolean frozen = ownership.getPhase() == Ownership.Phase.FROZEN;
    if (!frozen && ownership.getPhase() != Ownership.Phase.FOLLOWING) {
      throw new CommandException("the store is not frozen. Run rowan switch --freeze first");
    }
    long clusterId = frozen ? SourceClient.ANY_CLUSTER : ownership.getSourceClusterId();
    List<SourceMember> members = frozen ? List.of() : ownership.getMembersList();
    for (String url : urls) {
      try (SourceClient member = source.connect(URI.create(url), clusterId)) {
        ResponseHeader header = member.checked(checkNewSource(member).getHeader());
        if (url.equals(urls.getFirst())) {
          SourceChecks.checkAlarms(member, ownership);
          SourceChecks.checkUsers(member, copy);
          report.accept(Comparison.of(copy, member));
        }
        clusterId = header.getClusterId();
        members = members.isEmpty() ? member.members() : members;
      }
    }
    Ownership following =
        ownership.toBuilder()
            .setPhase(Ownership.Phase.FOLLOWING)
            .setSourceClusterId(clusterId)
            .clearFence()
            .clearUrls()
            .addAllUrls(urls)
            .clearMembers()
            .addAllMembers(members)
            // The old fence is recorded as abandoned, because a delayed request may still raise it
            // on a new source with the same cluster ID.
            .clearAbandoned()
            .addAllAbandoned(abandonedWithFence(ownership))
            .build();
    copy.mark(true);
    var _ = move(ownership, following);
    report.accept("Rowan follows %s, which owns the store".formatted(String.join(",", urls)));
  }

  private StatusResponse checkNewSource(SourceClient member) throws CommandException {
    try {
      return SourceChecks.checkServable(member, -1);
    } catch (StatusRuntimeException e) {
      throw new CommandException(member + " doesn't respond: " + SourceClient.describe(e), e);
    }
  }
}
