package dev.rowan.features.mirror;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.Message;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.Replies;
import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.features.mirror.copy.LocalCopy;
import dev.rowan.features.mirror.copy.MirrorTiming;
import dev.rowan.features.mirror.copy.SourceMonitor;
import dev.rowan.features.mirror.source.Source;
import dev.rowan.features.mirror.source.SourceClient;
import dev.rowan.features.mirror.takeover.RelayedWrites;
import dev.rowan.proto.etcdserverpb.DeleteRangeResponse;
import dev.rowan.proto.etcdserverpb.LeaseGrantResponse;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.rowan.proto.etcdserverpb.LeaseRevokeResponse;
import dev.rowan.proto.etcdserverpb.PutResponse;
import dev.rowan.proto.etcdserverpb.ResponseHeader;
import dev.rowan.proto.etcdserverpb.ResponseOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.etcdserverpb.TxnResponse;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.store.access.RequestChecks;
import dev.rowan.store.host.Deadline;
import dev.rowan.store.host.Deadlines;
import dev.rowan.store.host.TimedCall;
import dev.rowan.store.model.MirrorRows;
import dev.rowan.store.request.Caller;
import dev.rowan.store.request.Command;
import dev.rowan.telemetry.tracing.CallTrace;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Routes each client command to this store or to its source, depending on the ownership phase.
 * Thread-safe and non-blocking.
 *
 * <pre>
 * OWN         this store applies the command
 * FOLLOWING   the source applies it; the response waits until the mirror has the result,
 *             unless the mirror is bypassed
 * SWITCHING   the command waits, unless it renews a lease
 * FROZEN      writes wait, and so do renewals, because an etcd cluster that is restored from
 *             this store would miss them
 * </pre>
 *
 * <p>This instance's view of the ownership may be stale. That is safe, because the store rejects
 * commands when it isn't the owner, and the fence makes the source reject them after a switch. A
 * rejected command has no effect, so it is routed again. A write that the source may have applied
 * is never resent.
 */
final class Relay implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Relay.class);

  /** The maximum number of pending commands, the same as for the store's own queue. */
  private static final int COMMANDS_MAX = 10_000;

  /**
   * The additional time that a write waits while the store is frozen (read-only) for a rollback to
   * etcd. If etcd is restored quickly, the write still succeeds. kube-apiserver gives up after 34
   * s.
   */
  private static final Duration FROZEN_WAIT_MAX = Duration.ofSeconds(25);

  /**
   * The timeout for a physical compaction. etcd responds only when the compaction has finished, and
   * sets no time limit for it.
   */
  private static final Duration PHYSICAL_COMPACTION_MAX = Duration.ofHours(1);

  private final LocalCopy copy;
  private final Source source;
  private final RelayedWrites relayed;
  private final RenewalGate renewals;
  private final SourceMonitor keeper;
  private final Runnable checkSource;
  private final MirrorTiming timing;
  private volatile @Nullable Deadline renewing;
  private final MemoryPool memory;
  private final Set<Call<?>> pending = ConcurrentHashMap.newKeySet();
  private final AtomicLong bytes = new AtomicLong();

  /**
   * The commands that are waiting for a member of the source to become available, for memory, or
   * for the ownership to change.
   */
  @GuardedBy("this")
  private List<Call<?>> held = new ArrayList<>();

  private volatile boolean closed;

  /**
   * Creates a relay.
   *
   * @param checkSource triggers a check of the source's member that is currently in use
   * @param memory limits the total size of pending commands, and the size of the response to a
   *     write
   */
  Relay(
      LocalCopy copy,
      Source source,
      RelayedWrites relayed,
      RenewalGate renewals,
      SourceMonitor keeper,
      Runnable checkSource,
      MirrorTiming timing,
      MemoryPool memory) {
    this.copy = copy;
    this.source = source;
    this.relayed = relayed;
    this.renewals = renewals;
    this.keeper = keeper;
    this.checkSource = checkSource;
    this.timing = timing;
    this.memory = memory;
  }

  private final class Call<R> extends TimedCall {
    final Command.OfClient<R> command;
    final Caller caller;
    final Context client = Context.current();
    final StreamObserver<R> reply;
    private final Deadline frozenUntil = timing.clock().after(FROZEN_WAIT_MAX);

    /** Null unless the command is a read. Reads are relayed only while the mirror is bypassed. */
    final @Nullable RelayedRead read;

    Call(Command.OfClient<R> command, Caller caller, StreamObserver<R> reply) {
      super(timing.clock().after(timeLimit(command)).nanos(), CallTrace.current());
      this.command = command;
      this.caller = caller;
      this.reply = reply;
      this.read =
          command instanceof Command.Txn(TxnRequest txn) && RequestChecks.readOnly(txn)
              ? new RelayedRead(memory.responses())
              : null;
    }

    /**
     * Resets the command's deadline to a full request timeout from now, unless the command arrived
     * more than {@link #FROZEN_WAIT_MAX} ago.
     */
    void extendDeadline() {
      if (!frozenUntil.hasPassed()) {
        extend(timing.requestDeadline().nanos());
      }
    }

    /** Returns whether the command can safely be executed twice. */
    boolean isRepeatable() {
      return Command.isIdempotent(command) || command instanceof Command.Alarm || read != null;
    }

    void respond(R response) {
      if (claim()) {
        answer(() -> Replies.respond(reply, response));
      }
    }

    void reject(Throwable failure) {
      if (claim()) {
        answer(() -> reply.onError(forClient(failure)));
      }
    }

    @Override
    protected void respondWithError(EtcdException error) {
      answer(() -> reply.onError(error));
    }

    private void answer(Runnable answer) {
      pending.remove(this);
      bytes.addAndGet(-command.sizeBytes());
      memory.add(Account.QUEUES, -command.sizeBytes());
      try {
        answer.run();
      } catch (RuntimeException e) {
        log.atDebug().setCause(e).log("a client disconnected before its response was sent");
      }
    }
  }

  private Duration timeLimit(Command<?> command) {
    return command instanceof Command.Compact(var request) && request.getPhysical()
        ? PHYSICAL_COMPACTION_MAX
        : timing.requestMax();
  }

  <R> void submit(Command.OfClient<R> command, Caller caller, StreamObserver<R> reply) {
    if (!MirrorRows.owns(copy.ownership())) {
      admit(command, caller, reply);
      return;
    }
    // The store limits its own queue and enforces its own timeouts, so the relay doesn't track this
    // command.
    copy.mirrorStore.submitLocally(
        command,
        caller,
        Replies.of(
            response -> Replies.respond(reply, response),
            failure -> {
              if (SourceClient.is(failure, EtcdError.OWNER_CHANGED)) {
                admit(command, caller, reply);
              } else {
                reply.onError(failure);
              }
            }));
  }

  private <R> void admit(Command.OfClient<R> command, Caller caller, StreamObserver<R> reply) {
    Call<R> call = new Call<>(command, caller, reply);
    long waiting = bytes.getAndAdd(command.sizeBytes());
    memory.add(Account.QUEUES, command.sizeBytes());
    pending.add(call);
    if (closed) {
      call.fail(EtcdError.STOPPED.exception());
    } else if ((waiting > 0 && memory.free(Account.QUEUES) < 0) || pending.size() > COMMANDS_MAX) {
      call.fail(EtcdError.TOO_MANY_REQUESTS.exception());
    } else {
      route(call);
    }
  }

  private <R> void route(Call<R> call) {
    if (call.reply instanceof ServerCallStreamObserver<R> client && client.isCancelled()) {
      call.fail(EtcdError.TIMED_OUT.exception());
    }
    if (call.claimed()) {
      return;
    }
    Ownership ownership = copy.ownership();
    Ownership.Phase phase = ownership.getPhase();
    // Lease renewals are relayed even during a switch, so that the leases are still alive on the
    // source if the switch is aborted. A fenced source still accepts renewals.
    boolean renews = call.command instanceof Command.LeaseKeepAlive;
    boolean relays =
        phase == Ownership.Phase.FOLLOWING || (phase == Ownership.Phase.SWITCHING && renews);
    SourceClient member =
        !relays ? null : renews ? source.memberForRenewals(ownership) : source.ready(ownership);
    if (relays && call.read != null && keeper.hasForeignCorruptAlarm()) {
      // The source's CORRUPT alarm may mean that another mirror has taken over. The source's data
      // would then be stale.
      call.fail(EtcdError.CORRUPT.exception());
    } else if (member != null && (call.read == null || call.read.tryReserve())) {
      send(call, member, ownership);
    } else if (phase == Ownership.Phase.OWN
        || (phase == Ownership.Phase.FROZEN && Command.isReadOnly(call.command))) {
      applyHere(call);
    } else {
      if (phase == Ownership.Phase.FROZEN) {
        call.extendDeadline();
      }
      hold(call, ownership);
    }
  }

  private <R> void applyHere(Call<R> call) {
    copy.mirrorStore.submitLocally(
        call.command,
        call.caller,
        Replies.of(
            call::respond,
            failure -> {
              if (SourceClient.is(failure, EtcdError.OWNER_CHANGED)) {
                route(call);
              } else {
                call.reject(failure);
              }
            }));
  }

  /**
   * Holds a command until the ownership changes, a read frees memory, or the retry interval
   * elapses.
   */
  private void hold(Call<?> call, Ownership seen) {
    boolean first;
    synchronized (this) {
      first = held.isEmpty();
      held.add(call);
    }
    if (!copy.ownership().equals(seen)) {
      release();
    } else if (first) {
      checkSource.run();
      try {
        copy.store.scheduler().after(timing.retry(), this::release);
      } catch (RejectedExecutionException e) {
        close();
      }
    }
  }

  /**
   * Reroutes held commands after a change of ownership. In-flight renewals are rerouted too,
   * because they may hang on a fenced source.
   */
  void ownershipChanged() {
    release();
    if (MirrorRows.owns(copy.ownership())) {
      pending.stream()
          .filter(call -> call.command instanceof Command.LeaseKeepAlive)
          .forEach(this::route);
    }
  }

  /** Reroutes all held commands. */
  private void release() {
    List<Call<?>> released;
    synchronized (this) {
      released = held;
      held = new ArrayList<>();
    }
    released.forEach(this::route);
  }

  /**
   * Returns whether the source has responded to a renewal in the last few seconds. May be called
   * from any thread.
   */
  boolean isRenewing() {
    Deadline until = renewing;
    return until != null && !until.hasPassed();
  }

  private <R> void send(Call<R> call, SourceClient member, Ownership sentOwnership) {
    if (call.command instanceof Command.LeaseKeepAlive(LeaseKeepAliveRequest renewal)) {
      relayed.addRenewal(renewal.getID());
    }
    long responseBytesMax =
        call.read == null ? memory.responses().bytesMax() : call.read.responseBytesMax();
    member.send(
        call.command,
        call.client,
        timeLimit(call.command),
        (int) Math.min(Integer.MAX_VALUE, responseBytesMax),
        Replies.of(
            response -> {
              freeMemory(call);
              if (member.isOfSource(header(response))) {
                if (response instanceof LeaseKeepAliveResponse) {
                  renewing = timing.clock().after(timing.answerMax().multipliedBy(2));
                }
                if (changesKeys(response)) {
                  relayed.add(header(response).getRevision());
                }
                awaitCopy(call, response, sentOwnership);
              } else {
                checkSource.run();
                call.fail(EtcdError.TIMED_OUT_CONNECTION_LOST.exception());
              }
            },
            failure -> {
              freeMemory(call);
              failed(call, failure, sentOwnership);
            }));
  }

  private void freeMemory(Call<?> call) {
    if (call.read != null && call.read.release()) {
      release();
    }
  }

  private void failed(Call<?> call, Throwable failure, Ownership sentOwnership) {
    boolean lost =
        Status.fromThrowable(failure).getCode() == Status.Code.UNAVAILABLE
            || SourceClient.is(failure, EtcdError.NOT_FOR_LEARNERS);
    if (SourceClient.is(failure, EtcdError.CORRUPT) && !keeper.hasForeignCorruptAlarm()) {
      keeper.wake();
      hold(call, sentOwnership);
      // Refresh the ownership, in case another instance has performed a switch.
      var _ = copy.currentOwnership();
    } else if (call.read != null && call.read.recordSize(failure)) {
      Status size = call.read.checkSize();
      if (size.isOk()) {
        route(call);
      } else {
        call.reject(size.asRuntimeException());
      }
    } else if (lost && call.isRepeatable()) {
      hold(call, sentOwnership);
    } else {
      if (lost) {
        checkSource.run();
      }
      call.reject(failure);
    }
  }

  private <R> void awaitCopy(Call<R> call, R response, Ownership sentOwnership) {
    long revision = header(response).getRevision();
    // A renewal doesn't change the mirror's data, so it must not wait for a lagging mirror to catch
    // up. That includes the renewal of an expired lease, which would delay the rest of its stream.
    boolean renewal = response instanceof LeaseKeepAliveResponse;
    var _ =
        copy.awaitRevision(sentOwnership, renewal ? 0 : revision)
            .thenCompose(_ -> copyEventlessEffects(call.command, response, sentOwnership))
            .thenApply(_ -> true)
            .exceptionallyCompose(failure ->
                SourceClient.is(failure, EtcdError.OWNER_CHANGED)
                    ? CompletableFuture.completedFuture(false)
                    : CompletableFuture.failedFuture(failure))
            .thenCompose(copied ->
                (renewal ? renewals.ownership() : copy.currentOwnership())
                    .thenAccept(now -> answer(call, response, copied, sentOwnership, now)))
            .exceptionally(_ -> {
              // The source has applied the command, so the error must not imply that the command
              // had no effect.
              call.fail(EtcdError.TIMED_OUT.exception());
              return null;
            });
  }

  /**
   * Forwards the source's response to the client, unless a change of ownership has invalidated it.
   *
   * @param copied whether the mirror reached the response's revision; false if it is bypassed
   */
  private <R> void answer(
      Call<R> call, R response, boolean copied, Ownership sentOwnership, Ownership now) {
    long revision = header(response).getRevision();
    boolean switched = now.getTakeovers() != sentOwnership.getTakeovers();
    if (switched && call.isRepeatable()) {
      route(call);
    } else if (!switched && !copied && !MirrorRows.isBypassed(now)) {
      awaitCopy(call, response, sentOwnership);
    } else if (isPreserved(revision, sentOwnership, now)) {
      if (!copied) {
        copy.mirrorStore.recordUncopiedRevision(revision);
      }
      call.respond(withHeader(response, copy.store.identity().header(revision)));
    } else {
      call.fail(EtcdError.TIMED_OUT_LEADER_FAILED.exception());
    }
  }

  /**
   * Returns whether this store is guaranteed to keep the change that the source made at the given
   * revision. A forced switch gives no such guarantee.
   */
  private static boolean isPreserved(long revision, Ownership sentOwnership, Ownership now) {
    return now.getTakeovers() == sentOwnership.getTakeovers()
        || (now.getTakeovers() == sentOwnership.getTakeovers() + 1
            && !MirrorRows.follows(now)
            && now.getFence() != 0
            && revision <= now.getTakenRevision());
  }

  /**
   * Applies a relayed command's effects to the mirror if they produce no watch event. Such commands
   * are lease grants, lease revocations and compactions.
   */
  private CompletableFuture<Void> copyEventlessEffects(
      Command.OfClient<?> command, Object response, Ownership sentOwnership) {
    if (MirrorRows.isBypassed(copy.ownership())) {
      // The mirror copies these effects when it catches up. A commit here would force a recopy to
      // wait or to start over.
      return CompletableFuture.failedFuture(EtcdError.OWNER_CHANGED.exception());
    }
    if (response instanceof LeaseGrantResponse lease) {
      return copy.copy(sentOwnership, Map.of(lease.getID(), lease.getTTL()), Set.of(), -1);
    }
    return switch (command) {
      case Command.LeaseRevoke(var lease) ->
          copy.copy(sentOwnership, Map.of(), Set.of(lease.getID()), -1);
      case Command.Compact(var to) ->
          copy.copy(sentOwnership, Map.of(), Set.of(), to.getRevision());
      case Command.Put _,
          Command.DeleteRange _,
          Command.Txn _,
          Command.LeaseGrant _,
          Command.LeaseKeepAlive _,
          Command.LeaseTimeToLive _,
          Command.LeaseLeases _,
          Command.Alarm _ ->
          CompletableFuture.completedFuture(null);
    };
  }

  private static boolean changesKeys(Object response) {
    return switch (response) {
      case PutResponse _, LeaseRevokeResponse _ -> true;
      case DeleteRangeResponse deletion -> deletion.getDeleted() > 0;
      case TxnResponse txn -> txn.getResponsesList().stream().anyMatch(Relay::changesKeys);
      case ResponseOp op ->
          op.hasResponsePut()
              || changesKeys(op.getResponseDeleteRange())
              || (op.hasResponseTxn() && changesKeys(op.getResponseTxn()));
      default -> false;
    };
  }

  /** Returns the header of a response, which is field 1 of every response type. */
  private static ResponseHeader header(Object response) {
    Message message = (Message) response;
    return (ResponseHeader) message.getField(message.getDescriptorForType().findFieldByNumber(1));
  }

  // The cast is safe because a message's builder produces the same message type.
  @SuppressWarnings("unchecked")
  private static <R> R withHeader(R response, ResponseHeader header) {
    Message message = (Message) response;
    return (R)
        message.toBuilder()
            .setField(message.getDescriptorForType().findFieldByNumber(1), header)
            .build();
  }

  /**
   * Converts a failure into the error for the client. The source's own errors are passed through,
   * and any other failure becomes a timeout because the outcome is unknown.
   */
  private static Throwable forClient(Throwable failure) {
    for (EtcdError error : EtcdError.values()) {
      if (SourceClient.is(failure, error)) {
        return error.exception();
      }
    }
    Status status = Status.fromThrowable(failure);
    if (String.valueOf(status.getDescription())
        .matches("(?s)(etcdserver: |grpc: (received|trying to send) message larger).*")) {
      return status.asRuntimeException();
    }
    return status.getCode() == Status.Code.DEADLINE_EXCEEDED
        ? EtcdError.TIMED_OUT.exception()
        : EtcdError.TIMED_OUT_CONNECTION_LOST.exception();
  }

  /** Rejects commands whose deadline has passed. Implements {@link Deadlines.WaitingCalls}. */
  long rejectLate(long nowNanos) {
    return TimedCall.failLate(pending, nowNanos);
  }

  @Override
  public void close() {
    closed = true;
    pending.forEach(call -> call.fail(EtcdError.STOPPED.exception()));
  }
}
