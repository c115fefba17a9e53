package dev.rowan.it.linearizability;

import com.google.protobuf.Message;
import dev.rowan.it.Client;
import dev.rowan.it.linearizability.Operation.Outcome;
import dev.rowan.it.linearizability.Operation.Rejected;
import dev.rowan.it.linearizability.Operation.Succeeded;
import dev.rowan.it.linearizability.Operation.Unknown;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseRevokeRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Sends requests in sequence, each to a random instance, and records the outcomes. Not thread-safe.
 */
final class Caller implements AutoCloseable {
  /**
   * The short deadline is below the server's timeout (7 s) and the long one is above it, so that
   * both client and server timeouts occur.
   */
  private static final Duration SHORT = Duration.ofSeconds(2);

  private static final Duration LONG = Duration.ofSeconds(9);
  private static final Duration BACKOFF = Duration.ofMillis(20);

  private final List<Instance> instances;
  private final List<Client> clients;
  private final SplittableRandom random;
  private final RequestMaker maker;
  private final Journal journal;

  Caller(
      String name,
      List<Instance> instances,
      SplittableRandom random,
      Leases leases,
      Journal journal) {
    this.instances = instances;
    this.clients = instances.stream().map(Instance::client).toList();
    this.random = random;
    this.maker = new RequestMaker(name, random.split(), leases);
    this.journal = journal;
  }

  /** Sends requests until the latch is released. */
  void run(CountDownLatch stop) {
    while (stop.getCount() > 0) {
      call(random.nextInt(instances.size()), maker.next(journal.revision()));
    }
  }

  /** Sends one request to one instance. Returns the response, or empty if the call fails. */
  Optional<Message> call(int which, Message request) {
    Instance instance = instances.get(which);
    Client client = clients.get(which);
    client.channel().resetConnectBackoff();
    String incarnation = instance.incarnation();
    long invoked = System.nanoTime();
    try {
      Message response = send(client, request);
      long returned = System.nanoTime();
      if (!(request instanceof RangeRequest range && range.getSerializable())) {
        instance.countResponse();
      }
      journal.observeRevision(Responses.revision(response));
      maker.learn(request, response);
      String servedBy = incarnation.equals(instance.incarnation()) ? incarnation : "";
      journal.add(servedBy, request, invoked, returned, new Succeeded(response));
      return Optional.of(response);
    } catch (StatusRuntimeException e) {
      recordFailure(incarnation, request, invoked, e.getStatus());
      return Optional.empty();
    }
  }

  /**
   * Pauses if the server is down, because immediate retries would take CPU time away from servers
   * that are starting.
   */
  static void backOffIfDown(Status status) {
    if (status.getCause() instanceof ConnectException) {
      LockSupport.parkNanos(BACKOFF.toNanos());
    }
  }

  /**
   * Records a failed call, unless the failure carries no information: the request was never sent, a
   * learner rejected it, or it was a read that got no response. If such a write appears in the log
   * anyway, the checker reports that no client requested it.
   */
  private void recordFailure(String incarnation, Message request, long invoked, Status status) {
    long returned = System.nanoTime();
    Outcome outcome = outcome(status);
    boolean unsent =
        status.getCause() instanceof ConnectException || Responses.isLearnerRejection(status);
    backOffIfDown(status);
    boolean readWithoutResponse = request instanceof RangeRequest && outcome instanceof Unknown;
    if (!unsent && !readWithoutResponse) {
      journal.add(
          incarnation,
          request,
          invoked,
          outcome instanceof Unknown ? Long.MAX_VALUE : returned,
          outcome);
    }
  }

  private static Outcome outcome(Status status) {
    String text = String.valueOf(status.getDescription());
    return switch (status.getCode()) {
      case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED, UNKNOWN ->
          new Unknown(status.getCode() + " " + text);
      case INTERNAL ->
          text.startsWith("rowan:")
              ? new Rejected(status.getCode(), text)
              : new Unknown(status.getCode() + " " + text);
      default -> new Rejected(status.getCode(), text);
    };
  }

  private Message send(Client client, Message request) {
    Duration timeout = random.nextInt(4) == 0 ? LONG : SHORT;
    long nanos = timeout.toNanos();
    var kv = client.kv().withDeadlineAfter(nanos, TimeUnit.NANOSECONDS);
    var lease = client.lease().withDeadlineAfter(nanos, TimeUnit.NANOSECONDS);
    return switch (request) {
      case PutRequest put -> kv.put(put);
      case DeleteRangeRequest delete -> kv.deleteRange(delete);
      case RangeRequest range -> kv.range(range);
      case TxnRequest txn -> kv.txn(txn);
      case LeaseGrantRequest grant -> lease.leaseGrant(grant);
      case LeaseRevokeRequest revoke -> lease.leaseRevoke(revoke);
      default -> throw new IllegalArgumentException("unsupported request: " + request);
    };
  }

  @Override
  public void close() {
    clients.forEach(Client::close);
  }
}
