package dev.rowan.follow;

import com.google.protobuf.Message;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.Replies;
import dev.rowan.follow.copy.LocalCopy;
import dev.rowan.follow.copy.SourceKeeper;
import dev.rowan.follow.copy.Timing;
import dev.rowan.follow.source.Member;
import dev.rowan.follow.source.Source;
import dev.rowan.follow.takeover.RelayedWrites;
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
import dev.rowan.store.RequestChecks;
import dev.rowan.store.host.Deadline;
import dev.rowan.store.host.Deadlines;
import dev.rowan.store.host.MemoryBudget;
import dev.rowan.store.host.TimedCall;
import dev.rowan.store.model.FollowRows;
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
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Routes clients' commands by the store's ownership. Any thread; never blocks.
 *
 * <pre>
 * OWN         this store applies the command
 * FOLLOWING   the source does, and the client is answered once the copy has the result, unless
 *             the copy is overtaken
 * SWITCHING   the command waits, unless it renews a lease
 * FROZEN      a write waits, and so does a renewal, which the restored etcd wouldn't know of
 * </pre>
 *
 * <p>This instance may know an old ownership. That is safe: the store rejects a command unless it
 * is the owner, and the fence makes the source reject it. Neither rejection has an effect, so the
 * command is routed again. A write that the source may have applied is never sent again.
 */
final class Relay implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Relay.class);

  /** Commands that wait at most, as in the store's own queue. */
  private static final int COMMANDS_MAX = 10_000;

  /**
   * A write waits this much longer for a frozen store, so that it outlasts a quick restore.
   * kube-apiserver gives up after 34 s.
   */
  private static final Duration FROZEN_WAIT_MAX = Duration.ofSeconds(25);

  /** etcd answers a physical compaction only at its end, and sets no limit for that. */
  private static final Duration PHYSICAL_COMPACTION_MAX = Duration.ofHours(1);

  private final LocalCopy copy;
  private final Source source;
  private final RelayedWrites relayed;
  private final SourceKeeper keeper;
  private final Runnable askSource;
  private final Timing timing;
  private volatile @Nullable Deadline renewing;
  private final MemoryBudget memory;
  private final Set<Call<?>> unanswered = ConcurrentHashMap.newKeySet();
  private final AtomicLong bytes = new AtomicLong();

  /** Commands that wait for a member, or for another ownership. Guarded by this. */
  private List<Call<?>> held = new ArrayList<>();

  private volatile boolean closed;

  /**
   * Makes a relay.
   *
   * @param askSource makes the poller check the member in use
   * @param memory limits the commands that wait, and each answer
   */
  Relay(
      LocalCopy copy,
      Source source,
      RelayedWrites relayed,
      SourceKeeper keeper,
      Runnable askSource,
      Timing timing,
      MemoryBudget memory) {
    this.copy = copy;
    this.source = source;
    this.relayed = relayed;
    this.keeper = keeper;
    this.askSource = askSource;
    this.timing = timing;
    this.memory = memory;
  }

  private final class Call<R> extends TimedCall {
    final Command.OfClient<R> command;
    final Caller caller;
    final Context client = Context.current();
    final StreamObserver<R> reply;
    private final Deadline frozenUntil = timing.clock().after(FROZEN_WAIT_MAX);

    Call(Command.OfClient<R> command, Caller caller, StreamObserver<R> reply) {
      super(timing.clock().after(timeLimit(command)).nanos(), CallTrace.current());
      this.command = command;
      this.caller = caller;
      this.reply = reply;
    }

    /** Gives the command a request's whole time from now on, unless it has waited too long. */
    void prolong() {
      if (!frozenUntil.hasPassed()) {
        extend(timing.requestDeadline().nanos());
      }
    }

    /** Whether carrying the command out twice does no harm. */
    boolean isRepeatable() {
      return Command.repeatable(command) || command instanceof Command.Alarm || readsKeys();
    }

    /** Whether this is a read that the source serves because the copy is overtaken. */
    boolean readsKeys() {
      return command instanceof Command.Txn(TxnRequest txn) && RequestChecks.readOnly(txn);
    }

    void respond(R response) {
      if (claim()) {
        answer(() -> Replies.answer(reply, response));
      }
    }

    void reject(Throwable failure) {
      if (claim()) {
        answer(() -> reply.onError(forClient(failure)));
      }
    }

    @Override
    protected void answerError(EtcdException error) {
      answer(() -> reply.onError(error));
    }

    private void answer(Runnable answer) {
      unanswered.remove(this);
      bytes.addAndGet(-command.sizeBytes());
      try {
        answer.run();
      } catch (RuntimeException e) {
        log.atDebug().setCause(e).log("a caller was gone before its answer");
      }
    }
  }

  private Duration timeLimit(Command<?> command) {
    return command instanceof Command.Compact(var request) && request.getPhysical()
        ? PHYSICAL_COMPACTION_MAX
        : timing.requestMax();
  }

  <R> void submit(Command.OfClient<R> command, Caller caller, StreamObserver<R> reply) {
    if (!FollowRows.owns(copy.ownership())) {
      admit(command, caller, reply);
      return;
    }
    // The store limits its own queue, and times its commands out.
    copy.store
        .replica()
        .submitHere(
            command,
            caller,
            Replies.of(
                response -> Replies.answer(reply, response),
                failure -> {
                  if (Member.is(failure, EtcdError.OWNER_CHANGED)) {
                    admit(command, caller, reply);
                  } else {
                    reply.onError(failure);
                  }
                }));
  }

  private <R> void admit(Command.OfClient<R> command, Caller caller, StreamObserver<R> reply) {
    Call<R> call = new Call<>(command, caller, reply);
    long waiting = bytes.getAndAdd(command.sizeBytes());
    unanswered.add(call);
    if (closed) {
      call.fail(EtcdError.STOPPED.exception());
    } else if (waiting > memory.queueBytes() || unanswered.size() > COMMANDS_MAX) {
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
    // A fenced source still renews leases. They would expire there after an abandoned switch.
    boolean renews = call.command instanceof Command.LeaseKeepAlive;
    boolean relays =
        phase == Ownership.Phase.FOLLOWING || (phase == Ownership.Phase.SWITCHING && renews);
    Member member = !relays ? null : renews ? source.renewing(ownership) : source.ready(ownership);
    if (relays && call.readsKeys() && keeper.isAlarmedByOthers()) {
      // Another store may have taken over, and the source would lack its writes.
      call.fail(EtcdError.CORRUPT.exception());
    } else if (member != null) {
      send(call, member, ownership);
    } else if (phase == Ownership.Phase.OWN
        || (phase == Ownership.Phase.FROZEN && Command.reads(call.command))) {
      applyHere(call);
    } else {
      if (phase == Ownership.Phase.FROZEN) {
        call.prolong();
      }
      hold(call, ownership);
    }
  }

  private <R> void applyHere(Call<R> call) {
    copy.store
        .replica()
        .submitHere(
            call.command,
            call.caller,
            Replies.of(
                call::respond,
                failure -> {
                  if (Member.is(failure, EtcdError.OWNER_CHANGED)) {
                    route(call);
                  } else {
                    call.reject(failure);
                  }
                }));
  }

  /** Lets a command wait until the ownership changes, or for a moment. */
  private void hold(Call<?> call, Ownership seen) {
    boolean first;
    synchronized (this) {
      first = held.isEmpty();
      held.add(call);
    }
    if (!copy.ownership().equals(seen)) {
      release();
    } else if (first) {
      askSource.run();
      try {
        var _ =
            copy.store
                .threads()
                .timer
                .schedule(this::release, timing.retry().toNanos(), TimeUnit.NANOSECONDS);
      } catch (RejectedExecutionException e) {
        close();
      }
    }
  }

  /** The ownership has changed. Renewals may hang at a fenced source, so they are routed too. */
  void ownershipMoved() {
    release();
    if (FollowRows.owns(copy.ownership())) {
      unanswered.stream()
          .filter(call -> call.command instanceof Command.LeaseKeepAlive)
          .forEach(this::route);
    }
  }

  /** Routes the commands that wait again. */
  private void release() {
    List<Call<?>> released;
    synchronized (this) {
      released = held;
      held = new ArrayList<>();
    }
    released.forEach(this::route);
  }

  /** Whether the source has answered a renewal in the last seconds. Any thread. */
  boolean isRenewing() {
    Deadline until = renewing;
    return until != null && !until.hasPassed();
  }

  private <R> void send(Call<R> call, Member member, Ownership under) {
    if (call.command instanceof Command.LeaseKeepAlive(LeaseKeepAliveRequest renewal)) {
      relayed.addRenewal(renewal.getID());
    }
    member.send(
        call.command,
        call.client,
        timeLimit(call.command),
        (int) Math.min(Integer.MAX_VALUE, memory.responseBytes()),
        Replies.of(
            response -> {
              if (member.isOfSource(header(response))) {
                if (response instanceof LeaseKeepAliveResponse) {
                  renewing = timing.clock().after(timing.answerMax().multipliedBy(2));
                }
                if (changesKeys(response)) {
                  relayed.add(header(response).getRevision());
                }
                awaitCopy(call, response, under);
              } else {
                askSource.run();
                call.fail(EtcdError.TIMED_OUT_CONNECTION_LOST.exception());
              }
            },
            failure -> failed(call, failure, under)));
  }

  private void failed(Call<?> call, Throwable failure, Ownership under) {
    boolean lost =
        Status.fromThrowable(failure).getCode() == Status.Code.UNAVAILABLE
            || Member.is(failure, EtcdError.NOT_FOR_LEARNERS);
    if (Member.is(failure, EtcdError.CORRUPT) && !keeper.isAlarmedByOthers()) {
      keeper.wake();
      hold(call, under);
      var _ = copy.confirmed(); // reads another instance's switch
    } else if (lost && call.isRepeatable()) {
      hold(call, under);
    } else {
      if (lost) {
        askSource.run();
      }
      call.reject(failure);
    }
  }

  private <R> void awaitCopy(Call<R> call, R response, Ownership under) {
    long revision = header(response).getRevision();
    // A renewal has no effect on the copy, so it must not wait for one that lags.
    boolean renewed = response instanceof LeaseKeepAliveResponse lease && lease.getTTL() > 0;
    var _ =
        copy.reach(under, renewed ? 0 : revision)
            .thenCompose(_ -> copyRest(call.command, response, under))
            .thenApply(_ -> true)
            .exceptionallyCompose(failure ->
                Member.is(failure, EtcdError.OWNER_CHANGED)
                    ? CompletableFuture.completedFuture(false)
                    : CompletableFuture.failedFuture(failure))
            .thenCompose(copied ->
                copy.confirmed().thenAccept(now -> answer(call, response, copied, under, now)))
            .exceptionally(_ -> {
              // The source has applied the command, so no error may say that it had no effect.
              call.fail(EtcdError.TIMED_OUT.exception());
              return null;
            });
  }

  /**
   * Passes the source's response on, if the store's ownership still allows that.
   *
   * @param copied false if the copy was overtaken before it had the response's revision
   */
  private <R> void answer(
      Call<R> call, R response, boolean copied, Ownership under, Ownership now) {
    long revision = header(response).getRevision();
    boolean switched = now.getTakeovers() != under.getTakeovers();
    if (switched && call.isRepeatable()) {
      route(call);
    } else if (!switched && !copied && !FollowRows.isOvertaken(now)) {
      awaitCopy(call, response, under);
    } else if (isKept(revision, under, now)) {
      if (!copied) {
        copy.store.replica().noteUncopied(revision);
      }
      call.respond(withHeader(response, copy.store.identity().header(revision)));
    } else {
      call.fail(EtcdError.TIMED_OUT_LEADER_FAILED.exception());
    }
  }

  /** Whether the store has what the source did at a revision. A forced switch doesn't prove it. */
  private static boolean isKept(long revision, Ownership under, Ownership now) {
    return now.getTakeovers() == under.getTakeovers()
        || (now.getTakeovers() == under.getTakeovers() + 1
            && !FollowRows.follows(now)
            && now.getFence() != 0
            && revision <= now.getTakenRevision());
  }

  /** Copies the effects that have no event. */
  private CompletableFuture<Void> copyRest(Command<?> command, Object response, Ownership under) {
    if (FollowRows.isOvertaken(copy.ownership())) {
      // The new copy would have to wait for this batch, or begin again.
      return CompletableFuture.failedFuture(EtcdError.OWNER_CHANGED.exception());
    }
    if (response instanceof LeaseGrantResponse lease) {
      return copy.copy(under, Map.of(lease.getID(), lease.getTTL()), Set.of(), -1);
    }
    return switch (command) {
      case Command.LeaseRevoke(var lease) -> copy.copy(under, Map.of(), Set.of(lease.getID()), -1);
      case Command.Compact(var to) -> copy.copy(under, Map.of(), Set.of(), to.getRevision());
      default -> CompletableFuture.completedFuture(null);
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

  /** Every response has its header in the first field. */
  private static ResponseHeader header(Object response) {
    Message message = (Message) response;
    return (ResponseHeader) message.getField(message.getDescriptorForType().findFieldByNumber(1));
  }

  @SuppressWarnings("unchecked") // a message's builder makes the same type
  private static <R> R withHeader(R response, ResponseHeader header) {
    Message message = (Message) response;
    return (R)
        message.toBuilder()
            .setField(message.getDescriptorForType().findFieldByNumber(1), header)
            .build();
  }

  /** Passes the source's own errors on. After any other failure, the outcome is unknown. */
  private static Throwable forClient(Throwable failure) {
    for (EtcdError error : EtcdError.values()) {
      if (Member.is(failure, error)) {
        return error.exception();
      }
    }
    Status status = Status.fromThrowable(failure);
    if (String.valueOf(status.getDescription())
        .matches("(?s)(etcdserver: |grpc: received message larger).*")) {
      return status.asRuntimeException();
    }
    return status.getCode() == Status.Code.DEADLINE_EXCEEDED
        ? EtcdError.TIMED_OUT.exception()
        : EtcdError.TIMED_OUT_CONNECTION_LOST.exception();
  }

  /** Rejects expired commands, as {@link Deadlines.WaitingCalls}. */
  long rejectLate(long nowNanos) {
    return TimedCall.failLate(unanswered, nowNanos);
  }

  @Override
  public void close() {
    closed = true;
    unanswered.forEach(call -> call.fail(EtcdError.STOPPED.exception()));
  }
}
