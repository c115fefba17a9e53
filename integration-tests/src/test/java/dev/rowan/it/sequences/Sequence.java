package dev.rowan.it.sequences;

import dev.rowan.it.conformance.Pair;
import dev.rowan.it.conformance.Requests;
import dev.rowan.it.conformance.Side;
import dev.rowan.it.conformance.Watches;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A random sequence of requests. Each step is sent to etcd and then to the server under test, and
 * the two responses must be equal before the next step runs. Each watcher has its own stream, and
 * its events are compared at the end. A watcher must catch up before any step that could race with
 * its events (a compaction or its cancellation). Not thread-safe.
 */
final class Sequence implements AutoCloseable {
  private static final int WATCHERS_MAX = 8;

  /**
   * The number of extra puts at the end of a sequence. They advance the store past every future
   * revision that a request has used.
   */
  private static final int LAST_PUTS = 5;

  private static final int TTL_SECONDS = 100_000;

  private final Choice choice;
  private final RequestGenerator requests;
  private final Side etcd;
  private final Side subject;
  private final List<Watcher> watchers = new ArrayList<>();
  private long compactRevision;
  private long ttlSeconds = TTL_SECONDS;

  /**
   * A watcher that was opened on both servers. It stays in the list of watchers after it is closed.
   */
  private record Watcher(Watches etcd, Watches subject) {}

  Sequence(long seed, Pair pair) {
    choice = new Choice(seed);
    requests = new RequestGenerator(choice);
    etcd = pair.etcd();
    subject = pair.subject();
    compactRevision = etcd.rev(0);
  }

  /**
   * Runs the sequence, and returns the first difference between the servers, or the error if a
   * server failed.
   */
  Optional<String> difference(int steps) {
    try {
      return run(steps);
    } catch (IllegalStateException | StatusRuntimeException e) {
      return Optional.of(etcd.transcript().tail() + subject.transcript().tail() + e.getMessage());
    }
  }

  private Optional<String> run(int steps) {
    for (int i = 0; i < steps; i++) {
      requests.setRevisions(revision(), compactRevision);
      step();
      Optional<String> difference =
          etcd.transcript().difference(subject.name(), subject.transcript());
      if (difference.isPresent()) {
        return difference;
      }
    }
    finish();
    return etcd.transcript().difference(subject.name(), subject.transcript());
  }

  private void step() {
    int kind = choice.below(100);
    if (kind < 25) {
      PutRequest.Builder put = requests.put();
      both(side -> side.put(put));
    } else if (kind < 33) {
      var delete = requests.delete();
      both(side -> side.delete(delete));
    } else if (kind < 52) {
      var range = requests.range();
      both(side -> side.range(range));
    } else if (kind < 55) {
      var range = requests.rangeForStream();
      both(side -> side.rangeStream(range));
    } else if (kind < 80) {
      var txn = requests.txn();
      both(side -> side.txn(txn));
    } else if (kind < 90) {
      lease();
    } else if (kind < 93) {
      compact();
    } else {
      watch();
    }
  }

  private void lease() {
    long leaseId = requests.lease();
    boolean keys = choice.percent(50);
    switch (choice.below(10)) {
      case 0, 1, 2, 3 -> {
        // Every lease gets a different TTL, so that the order of the lease list is deterministic.
        ttlSeconds += 1000;
        long chosen = choice.percent(10) ? 0 : leaseId;
        both(side -> side.grant(ttlSeconds, chosen));
      }
      case 4, 5 -> both(side -> side.revoke(leaseId));
      case 6, 7 -> both(side -> side.timeToLive(leaseId, keys));
      case 8 -> both(side -> side.keepAlives().renew(leaseId));
      default -> both(Side::leasesInOrder);
    }
  }

  /**
   * Compacts both servers. The watchers catch up first, because a lagging watcher would miss an
   * unpredictable set of events.
   */
  private void compact() {
    settle();
    long asked =
        choice.percent(30) ? requests.anyRevision() : choice.between(compactRevision, revision());
    var request = CompactionRequest.newBuilder().setRevision(asked).setPhysical(choice.percent(50));
    both(side -> side.compact(request));
    if (asked > compactRevision && asked <= revision()) {
      compactRevision = asked;
    }
  }

  private void watch() {
    if (watchers.size() < WATCHERS_MAX && choice.percent(70)) {
      WatchCreateRequest.Builder request = requests.watch();
      Watcher watcher = new Watcher(etcd.watches(), subject.watches());
      watchers.add(watcher);
      watcher.etcd.open(request);
      watcher.subject.open(request);
      settle();
    } else if (!watchers.isEmpty()) {
      settle();
      Watcher watcher = choice.of(watchers);
      watcher.etcd.cancelAll();
      watcher.subject.cancelAll();
    }
  }

  /**
   * Waits for the watchers to catch up. Skips watchers that start at a future revision, because
   * they have nothing to catch up on.
   */
  private void settle() {
    long revision = revision();
    for (Watcher watcher : watchers) {
      watcher.etcd.settle(revision);
      watcher.subject.settle(revision);
    }
  }

  private void finish() {
    for (int i = 0; i < LAST_PUTS; i++) {
      both(side -> side.put(Requests.put("sentinel", "")));
    }
    settle();
    both(side -> side.range(Requests.all()));
    for (Watcher watcher : watchers) {
      watcher.etcd.report();
      watcher.subject.report();
    }
  }

  private void both(Consumer<Side> step) {
    step.accept(etcd);
    step.accept(subject);
  }

  private long revision() {
    return etcd.unary(KVGrpc.getRangeMethod(), Requests.get("\0").build())
        .getHeader()
        .getRevision();
  }

  @Override
  public void close() {
    etcd.close();
    subject.close();
  }
}
