package dev.rowan.it.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.it.Client;
import dev.rowan.it.LeaseSession;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.StreamSession.Received;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * Suspends one of three instances (SIGSTOP) under load, and resumes it later. The pause is long
 * enough for the instance's database locks to time out, and for the other instances to consider it
 * dead.
 */
abstract class LongPauseContract {
  /** The length of the pause. Set {@code -Drowan.pause.seconds=60} for a longer one. */
  private static final Duration PAUSE =
      Duration.ofSeconds(Integer.getInteger("rowan.pause.seconds", 12));

  /**
   * The time within which the other instances must resume serving requests, regardless of which
   * locks the paused instance holds.
   */
  private static final Duration OTHERS_WAIT_MAX = Duration.ofSeconds(5);

  private static final Duration RENEW_PERIOD = Duration.ofSeconds(1);
  private static final long TTL_SECONDS = 5;
  private static final long RENEWED_LEASE = 7;
  private static final long UNRENEWED_LEASE = 8;
  private static final int ATTEMPTS = 100;

  private long renewed = System.nanoTime();

  /** Creates an empty database, and returns its endpoint. */
  abstract String newDatabase();

  /**
   * Returns whether the suspended instance holds a database lock that blocks the other instances.
   */
  abstract boolean holdsLock(String endpoint);

  /**
   * The paused instance resumes with stale state, in which a lease appears to have expired long
   * ago. In fact, the lease was renewed during the pause.
   */
  @Test
  void pausedInstanceDoesNotBlockOthersAndCatchesUpAfterResuming() {
    String endpoint = newDatabase();
    try (AuditedServer audited = AuditedServer.open(Rowan.over(endpoint));
        Server third = Rowan.over(endpoint);
        Server paused = Rowan.over(endpoint);
        ResumingWatcher onPaused = ResumingWatcher.from(paused, 2);
        Client client = audited.server().client();
        LeaseSession keepAliveStream = client.keepAlive();
        StallDetector stalls = new StallDetector()) {
      List<Write> others = new ArrayList<>();
      List<Write> writes = new ArrayList<>();
      try (Load first = Load.throughFailures(audited.server(), audited.random());
          Load second = Load.throughFailures(third, audited.random());
          Load load = Load.throughFailures(paused, audited.random())) {
        List.of(first, second, load).forEach(Load::awaitEachAcknowledged);
        grant(paused, RENEWED_LEASE);
        long stopped = pauseWhileHoldingLock(paused, keepAliveStream, endpoint);
        try {
          whileRenewing(
              keepAliveStream,
              () -> {
                first.awaitEachAcknowledged();
                second.awaitEachAcknowledged();
                assertThat(since(stopped)).isLessThan(OTHERS_WAIT_MAX.plus(stalls.longest()));
                grant(third, UNRENEWED_LEASE);
              });
          keepAlive(keepAliveStream, stopped);
        } finally {
          paused.process().resume();
        }
        whileRenewing(
            keepAliveStream,
            () -> {
              List.of(first, second, load).forEach(Load::awaitEachAcknowledged);
              others.addAll(first.stop());
              others.addAll(second.stop());
              writes.addAll(load.stop());
            });
      }
      assertThat(others)
          .as("writes at the running instances")
          .noneMatch(write -> write.outcome() instanceof Write.Unknown);
      renew(keepAliveStream);
      writes.addAll(others);
      audited.check(writes);
      audited.checkFullReplay();
      onPaused.awaitRevision(audited.revision());
      for (Server server : List.of(paused, third, audited.server())) {
        assertThat(timeToLive(server, UNRENEWED_LEASE)).isEqualTo(-1);
      }
    }
  }

  /**
   * Suspends the instance while it holds a lock, and returns the {@link System#nanoTime} of the
   * suspension.
   */
  private long pauseWhileHoldingLock(Server paused, LeaseSession keepAliveStream, String endpoint) {
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
      renew(keepAliveStream);
      paused.process().suspend();
      long stopped = System.nanoTime();
      if (holdsLock(endpoint)) {
        return stopped;
      }
      paused.process().resume();
    }
    throw new AssertionError("the paused instance held no lock in " + ATTEMPTS + " attempts");
  }

  /**
   * Keeps renewing the lease while {@code work} runs, because the work may take longer than the
   * lease's TTL.
   */
  private void whileRenewing(LeaseSession keepAliveStream, Runnable work) {
    CompletableFuture<?> done = CompletableFuture.runAsync(work, Thread.ofPlatform()::start);
    await()
        .pollDelay(Duration.ZERO)
        .pollInterval(RENEW_PERIOD)
        .until(() -> {
          renew(keepAliveStream);
          return done.isDone();
        });
    done.join();
  }

  private void keepAlive(LeaseSession keepAliveStream, long stopped) {
    await()
        .atMost(PAUSE.multipliedBy(2))
        .pollInterval(RENEW_PERIOD)
        .until(() -> {
          renew(keepAliveStream);
          return since(stopped).compareTo(PAUSE) >= 0;
        });
  }

  /**
   * Renews the lease and asserts that it hasn't expired. Renewing an expired lease would return a
   * TTL of 0 (L-4).
   */
  private void renew(LeaseSession keepAliveStream) {
    keepAliveStream.renew(RENEWED_LEASE);
    if (keepAliveStream.next()
        instanceof Received.Response<LeaseKeepAliveResponse>(LeaseKeepAliveResponse response)) {
      assertThat(response.getTTL())
          .as("the TTL, %s after the previous renewal", since(renewed))
          .isEqualTo(TTL_SECONDS);
      renewed = System.nanoTime();
    } else {
      throw new AssertionError("the stream ended");
    }
  }

  private static Duration since(long nanos) {
    return Duration.ofNanos(System.nanoTime() - nanos);
  }

  private static void grant(Server server, long id) {
    try (Client client = server.client()) {
      LeaseGrantRequest request =
          LeaseGrantRequest.newBuilder().setID(id).setTTL(TTL_SECONDS).build();
      assertThat(client.lease().leaseGrant(request).getID()).isEqualTo(id);
    }
  }

  private static long timeToLive(Server server, long id) {
    try (Client client = server.client()) {
      return client
          .lease()
          .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(id).build())
          .getTTL();
    }
  }
}
