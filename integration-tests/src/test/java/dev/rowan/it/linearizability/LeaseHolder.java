package dev.rowan.it.linearizability;

import dev.rowan.it.Client;
import dev.rowan.it.LeaseSession;
import dev.rowan.it.StreamSession.Received;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * A client that holds one lease at a time, with one key attached. It renews the lease on random
 * instances for a while, lets it expire, and then acquires the next lease. It polls the key
 * throughout. Not thread-safe.
 */
final class LeaseHolder implements AutoCloseable {
  private static final Duration CALL_MAX = Duration.ofSeconds(2);

  /**
   * How long to wait for a lease to expire. It allows for many leader changes, each of which resets
   * the TTL.
   */
  private static final Duration EXPIRY_MAX = Duration.ofSeconds(90);

  private static final int TTL_SECONDS_MIN = 2;
  private static final int TTL_SECONDS_MAX = 5;
  private static final int RENEWALS_MAX = 12;

  private final List<Instance> instances;
  private final List<Client> clients;
  private final SplittableRandom random;
  private final long firstId;
  private final LongSupplier expiryClock;
  private final List<String> findings = new ArrayList<>();
  private volatile boolean granted;
  private int expired;
  private int renewed;
  private Status lastCall = Status.OK;

  /**
   * Creates a client that doesn't hold a lease yet.
   *
   * @param firstId the id of the first lease; later leases get consecutive ids
   * @param expiryClock the clock, in nanoseconds, against which {@link #EXPIRY_MAX} is measured
   */
  LeaseHolder(
      List<Instance> instances, SplittableRandom random, long firstId, LongSupplier expiryClock) {
    this.expiryClock = expiryClock;
    this.instances = instances;
    this.clients = instances.stream().map(Instance::client).toList();
    this.random = random;
    this.firstId = firstId;
  }

  /**
   * A lease's id and granted TTL.
   *
   * @param id the lease id, from which the name of the lease's key is also derived
   */
  private record Lease(long id, long ttlSeconds) {
    String key() {
      return "lease/" + id;
    }

    /**
     * Returns the earliest time at which the lease may expire, if it was granted or renewed after
     * {@code fromNanos}.
     */
    long endNanos(long fromNanos) {
      return fromNanos + TimeUnit.SECONDS.toNanos(ttlSeconds);
    }
  }

  /** Runs until the latch is released and the last lease has expired. */
  void run(CountDownLatch stop) {
    for (long id = firstId; stop.getCount() > 0; id++) {
      Lease lease = new Lease(id, random.nextLong(TTL_SECONDS_MIN, TTL_SECONDS_MAX + 1));
      long sentNanos = System.nanoTime();
      if (grant(lease) && put(lease)) {
        granted = true;
        renewThenAwaitExpiry(lease, lease.endNanos(sentNanos));
      }
    }
  }

  /**
   * Returns whether this client has held at least one lease with a key. May be called from any
   * thread.
   */
  boolean hasHeldLease() {
    return granted;
  }

  /**
   * Returns the violations that this client observed. Call only after {@link #run} has returned.
   */
  List<String> findings() {
    return findings;
  }

  /** Returns the number of expired leases. Call only after {@link #run} has returned. */
  int expired() {
    return expired;
  }

  /** Returns the number of successful renewals. Call only after {@link #run} has returned. */
  int renewed() {
    return renewed;
  }

  private boolean grant(Lease lease) {
    LeaseGrantRequest request =
        LeaseGrantRequest.newBuilder().setID(lease.id()).setTTL(lease.ttlSeconds()).build();
    return callAnyInstance(client ->
            client
                .lease()
                .withDeadlineAfter(CALL_MAX.toMillis(), TimeUnit.MILLISECONDS)
                .leaseGrant(request))
        .isPresent();
  }

  private boolean put(Lease lease) {
    PutRequest request = Requests.put(lease.key(), "x").setLease(lease.id()).build();
    return callAnyInstance(client ->
            client.kv().withDeadlineAfter(CALL_MAX.toMillis(), TimeUnit.MILLISECONDS).put(request))
        .isPresent();
  }

  /** Renews the lease a random number of times, then waits until its key is deleted. */
  private void renewThenAwaitExpiry(Lease lease, long firstEndNanos) {
    long endNanos = firstEndNanos;
    int renewals = random.nextInt(RENEWALS_MAX);
    long deadline = expiryClock.getAsLong() + EXPIRY_MAX.toNanos();
    while (keyExists(lease)) {
      if (renewals > 0 && random.nextInt(3) == 0) {
        long sentNanos = System.nanoTime();
        if (renew(lease, endNanos)) {
          endNanos = lease.endNanos(sentNanos);
        }
        renewals--;
      } else if (expiryClock.getAsLong() - deadline > 0) {
        findings.add(lease + " did not expire; the last call: " + lastCall);
        return;
      }
    }
    checkNotExpiredEarly(lease, endNanos, "its key was deleted");
    expired++;
  }

  /**
   * Returns whether a linearizable read finds the lease's key. Also returns true if the read fails.
   */
  private boolean keyExists(Lease lease) {
    RangeRequest request = Requests.get(lease.key()).build();
    return callAnyInstance(client ->
            client
                .kv()
                .withDeadlineAfter(CALL_MAX.toMillis(), TimeUnit.MILLISECONDS)
                .range(request))
        .map(response -> response.getCount() > 0)
        .orElse(true);
  }

  /**
   * Renews the lease on a random instance, and returns whether the server confirmed the renewal.
   */
  private boolean renew(Lease lease, long endNanos) {
    int which = random.nextInt(instances.size());
    try (LeaseSession session = clients.get(which).keepAlive()) {
      session.renew(lease.id());
      Received<LeaseKeepAliveResponse> result = session.stream().poll(CALL_MAX).orElse(null);
      if (!(result instanceof Received.Response<LeaseKeepAliveResponse>(var response))) {
        return false;
      }
      instances.get(which).countResponse();
      if (response.getTTL() <= 0) {
        checkNotExpiredEarly(lease, endNanos, "its renewal returned no TTL");
        return false;
      }
      renewed++;
      return true;
    }
  }

  private void checkNotExpiredEarly(Lease lease, long endNanos, String what) {
    long early = endNanos - System.nanoTime();
    if (early > 0) {
      findings.add(
          "%s expired %s ms early: %s"
              .formatted(lease, TimeUnit.NANOSECONDS.toMillis(early), what));
    }
  }

  /** Calls a random instance. Returns empty if the call fails. */
  private <R> Optional<R> callAnyInstance(Function<Client, R> request) {
    int which = random.nextInt(instances.size());
    clients.get(which).channel().resetConnectBackoff();
    try {
      R result = request.apply(clients.get(which));
      instances.get(which).countResponse();
      lastCall = Status.OK;
      return Optional.of(result);
    } catch (StatusRuntimeException e) {
      lastCall = e.getStatus();
      Caller.backOffIfDown(lastCall);
      return Optional.empty();
    }
  }

  @Override
  public void close() {
    clients.forEach(Client::close);
  }
}
