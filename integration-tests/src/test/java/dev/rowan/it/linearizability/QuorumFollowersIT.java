package dev.rowan.it.linearizability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.StreamSession.Received;
import dev.rowan.it.WatchSession;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import dev.rowan.proto.mvccpb.Event;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

/**
 * Tests that watchers on followers miss no events, and that a follower catches up after being down.
 */
@Suite.Quorum
final class QuorumFollowersIT {
  private static final Duration WAIT_MAX = Duration.ofSeconds(60);

  /**
   * Flags that truncate the Raft log early, so that a lagging member can't catch up from the log.
   */
  private static final String[] SHORT_LOG = {
    "--snapshot-count=100", "--snapshot-catchup-entries=20"
  };

  /**
   * The number of writes that the lagging member misses. They must span several log files, because
   * truncation only removes whole files of 8 MiB.
   */
  private static final int MISSED = 500;

  private static final String VALUE = "v".repeat(64 << 10);
  private static final String CAUGHT_UP =
      "replaced this member's store with a copy of the leader's";

  /** Streams on the followers stay open when the leader is killed. */
  @Test
  void watchesOnFollowersSurviveLeaderCrash() {
    try (Quorum quorum = Quorum.ofRowan()) {
      watchWhileLeaderIsKilled(quorum);
    }
  }

  private static void watchWhileLeaderIsKilled(Quorum quorum) {
    int leader = quorum.leader();
    List<Client> clients = quorum.others(leader).stream().map(Instance::client).toList();
    List<WatchSession> watches = clients.stream().map(Client::watch).toList();
    watches.forEach(watch -> watch.create(Requests.watch(Requests.OPEN, Requests.OPEN)));
    List<Long> expected = new ArrayList<>();
    putSome(clients, expected);

    quorum.instance(leader).server().process().kill();
    putSome(clients, expected);
    quorum.instance(leader).server().process().startAgain();
    putSome(clients, expected);

    for (WatchSession watch : watches) {
      assertThat(revisions(watch, expected.getLast()))
          .containsSubsequence(expected)
          .isSorted()
          .doesNotHaveDuplicates();
      watch.close();
    }
    clients.forEach(Client::close);
  }

  private static void putSome(List<Client> clients, List<Long> revisions) {
    for (int i = 0; i < 20; i++) {
      PutRequest put = Requests.put("a", Integer.toString(revisions.size())).build();
      Client client = clients.get(i % clients.size());
      revisions.add(
          await()
              .atMost(WAIT_MAX)
              .ignoreException(StatusRuntimeException.class)
              .until(() -> client.kv().put(put).getHeader().getRevision(), _ -> true));
    }
  }

  /** Returns the revisions of all events up to {@code last}. Fails if the stream ends. */
  private static List<Long> revisions(WatchSession watch, long last) {
    List<Long> seen = new ArrayList<>();
    while (seen.isEmpty() || seen.getLast() < last) {
      Received<WatchResponse> next = watch.next();
      assertThat(next).isInstanceOf(Received.Response.class);
      if (next instanceof Received.Response<WatchResponse>(WatchResponse response)) {
        assertThat(response.getCanceled()).isFalse();
        response.getEventsList().stream()
            .map(Event::getKv)
            .forEach(kv -> seen.add(kv.getModRevision()));
      }
    }
    return seen;
  }

  @Test
  void restartedMemberCatchesUpByFullCopyDuringWrites()
      throws InterruptedException, ExecutionException {
    try (Quorum quorum = Quorum.ofRowan(SHORT_LOG)) {
      int stopped = quorum.follower();
      ServerProcess process = quorum.instance(stopped).server().process();
      process.kill();

      catchUp(quorum, stopped, process::startAgain);
    }
  }

  @Test
  void newMemberCatchesUpByFullCopyDuringWrites() throws InterruptedException, ExecutionException {
    try (Quorum quorum = Quorum.ofRowan(SHORT_LOG)) {
      int slot = quorum.follower();

      catchUp(quorum, slot, () -> MemberFaults.replace(quorum, slot));
    }
  }

  /**
   * Makes a member miss more entries than the Raft log retains. Then checks that the member catches
   * up after rejoining, while writes continue.
   */
  private static void catchUp(Quorum quorum, int behind, Runnable rejoin)
      throws InterruptedException, ExecutionException {
    try (Client client = quorum.others(behind).getFirst().client()) {
      write(client, MISSED);
      whileWriting(client, rejoin);
    }
    assertThat(quorum.instance(behind).server().process().log().contains(CAUGHT_UP))
        .as(CAUGHT_UP)
        .isTrue();
    assertSame(quorum);
  }

  /** Sends the puts one after another, so that each becomes a separate log entry. */
  private static void write(Client client, int puts) {
    for (int i = 0; i < puts; i++) {
      var _ = client.kv().put(Requests.put("k" + i % 50, VALUE).build());
    }
  }

  private static void whileWriting(Client client, Runnable what)
      throws InterruptedException, ExecutionException {
    CountDownLatch done = new CountDownLatch(1);
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Future<Integer> written =
          threads.submit(() -> {
            int count = 0;
            for (; done.getCount() > 0; count++) {
              write(client, 1);
            }
            return count;
          });
      try {
        what.run();
      } finally {
        done.countDown();
      }
      assertThat(written.get()).isPositive();
    }
  }

  private static void assertSame(Quorum quorum) {
    try (Client client = quorum.instance(0).client()) {
      long revision = client.kv().put(Requests.put("end", "").build()).getHeader().getRevision();
      for (Instance instance : quorum.instances()) {
        try (Client other = instance.client()) {
          assertThat(other.kv().range(Requests.get("end").build()).getCount()).isOne();
        }
      }
      assertThat(FinalHashCheck.check(quorum.subject(List.of()), revision)).isEmpty();
    }
  }
}
