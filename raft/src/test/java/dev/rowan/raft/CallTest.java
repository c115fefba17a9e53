package dev.rowan.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.harness.PeerProxy;
import dev.rowan.harness.Ports;
import dev.rowan.harness.Suite;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the direct calls between members, which bypass the Raft log. */
@Suite.Ci
class CallTest {
  private static final Duration LONG = Duration.ofSeconds(20);
  private static final Duration SHORT = Duration.ofMillis(300);

  @TempDir Path directory;

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static CompletableFuture<ByteString> call(
      Cluster cluster, long from, long to, String text, Duration atMost) {
    return cluster.member(from).call(to, bytes(text), atMost);
  }

  @Test
  void callsArriveInOrderAndMayCompleteInAnyOrder() throws Exception {
    record Held(ByteString request, CompletableFuture<ByteString> answer) {}
    try (Cluster cluster = Cluster.of(2, directory)) {
      List<Held> held = Collections.synchronizedList(new ArrayList<>());
      cluster
          .asked(2)
          .answers(request -> {
            Held one = new Held(request, new CompletableFuture<>());
            held.add(one);
            return one.answer();
          });
      List<CompletableFuture<ByteString>> calls = new ArrayList<>();
      List<String> expected = new ArrayList<>();
      for (int i = 0; i < 500; i++) {
        calls.add(call(cluster, 1, 2, "call " + i, LONG));
        expected.add("1>2 call " + i);
      }
      await().atMost(Cluster.PATIENCE).until(() -> held.size() == calls.size());
      assertThat(cluster.asked(2).requests()).isEqualTo(expected);
      assertThat(calls).noneMatch(CompletableFuture::isDone);

      for (Held one : held.reversed()) {
        one.answer().complete(one.request());
      }
      for (int i = 0; i < 500; i++) {
        assertThat(Cluster.get(calls.get(i))).isEqualTo(bytes("call " + i));
      }
    }
  }

  @Test
  void responseLargerThanOneFrameArrivesIntact() throws Exception {
    try (Cluster cluster = Cluster.of(2, directory)) {
      byte[] large = new byte[21 << 20];
      new java.util.Random(5).nextBytes(large);
      ByteString answer = ByteString.copyFrom(large);
      cluster.asked(1).answers(request -> CompletableFuture.completedFuture(answer));

      CompletableFuture<ByteString> one = call(cluster, 2, 1, "one", LONG);
      CompletableFuture<ByteString> other = call(cluster, 2, 1, "other", LONG);

      assertThat(Cluster.get(one).equals(answer)).isTrue();
      assertThat(Cluster.get(other).equals(answer)).isTrue();
    }
  }

  @Test
  void oversizedRequestAndCallToSelfAreRejected() throws Exception {
    try (Cluster cluster = Cluster.of(1, directory)) {
      int max = RaftConfig.Limits.DEFAULT.entryBytesMax();
      ByteString larger = ByteString.copyFrom(new byte[max + 1]);

      assertThatThrownBy(() -> cluster.member(1).call(2, larger, LONG))
          .isInstanceOf(IllegalArgumentException.class);
      assertThatThrownBy(() -> call(cluster, 1, 1, "me", LONG))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }

  @Test
  void handlerFailureIsReportedAsUnknownOutcome() throws Exception {
    try (Cluster cluster = Cluster.of(2, directory)) {
      cluster
          .asked(2)
          .answers(request -> {
            throw new IllegalStateException("as told");
          });

      assertThatThrownBy(() -> Cluster.get(call(cluster, 1, 2, "one", LONG)))
          .cause()
          .isInstanceOf(RaftException.UnknownOutcome.class)
          .hasMessageContaining("as told");
      cluster
          .asked(2)
          .answers(request -> CompletableFuture.failedFuture(new IllegalStateException("later")));
      assertThatThrownBy(() -> Cluster.get(call(cluster, 1, 2, "two", LONG)))
          .cause()
          .isInstanceOf(RaftException.UnknownOutcome.class)
          .hasMessageContaining("later");
    }
  }

  @Test
  void timedOutCallIsReportedAsUnknownOutcome() throws Exception {
    try (Cluster cluster = Cluster.of(2, directory)) {
      Cluster.get(call(cluster, 1, 2, "connected", LONG));
      cluster.asked(2).answers(request -> new CompletableFuture<>());

      assertThatThrownBy(() -> Cluster.get(call(cluster, 1, 2, "one", Duration.ofSeconds(2))))
          .cause()
          .isInstanceOf(RaftException.UnknownOutcome.class);
      await()
          .atMost(Cluster.PATIENCE)
          .untilAsserted(() ->
              assertThat(cluster.asked(2).requests()).containsExactly("1>2 connected", "1>2 one"));
    }
  }

  @Test
  void callToStoppedOrUnknownMemberFailsWithoutBeingSent() throws Exception {
    try (Cluster cluster = Cluster.of(3, directory)) {
      Cluster.get(call(cluster, 1, 3, "there", LONG));
      cluster.close(3);

      for (long to : new long[] {3, 7}) {
        await()
            .atMost(Cluster.PATIENCE)
            .untilAsserted(() ->
                assertThatThrownBy(() -> Cluster.get(call(cluster, 1, to, "gone", LONG)))
                    .cause()
                    .isInstanceOf(RaftException.NotSent.class));
      }
      cluster.open(3, RaftConfig.Start.NEW);
      await()
          .atMost(Cluster.PATIENCE)
          .ignoreExceptions()
          .until(() -> Cluster.get(call(cluster, 1, 3, "back", LONG)).equals(bytes("back")));
      assertThat(cluster.asked(3).requests()).containsExactly("1>3 there", "1>3 back");
    }
  }

  /**
   * After a refused connection, a member waits one heartbeat interval before reconnecting. An
   * incoming call from the peer cuts the wait short.
   */
  @Test
  void incomingCallFromPeerTriggersImmediateReconnect() throws Exception {
    RaftConfig.Timing slow =
        new RaftConfig.Timing(
            Duration.ofSeconds(10), Duration.ofSeconds(60), Duration.ofSeconds(60));
    try (Cluster cluster = new Cluster(directory).timing(slow)) {
      cluster.register(1, Ports.freeAddress());
      cluster.register(2, Ports.freeAddress());
      cluster.open(1, RaftConfig.Start.NEW);
      await()
          .atMost(Cluster.PATIENCE)
          .untilAsserted(() ->
              assertThatThrownBy(() -> Cluster.get(call(cluster, 1, 2, "too early", LONG)))
                  .hasMessageContaining("is unreachable"));
      cluster.open(2, RaftConfig.Start.NEW);

      Cluster.get(call(cluster, 2, 1, "here I am", LONG));

      assertThat(Cluster.get(call(cluster, 1, 2, "you are", LONG))).isEqualTo(bytes("you are"));
    }
  }

  /** A socket is listening at the peer's address, but never identifies itself as that peer. */
  @Test
  void callIsNotSentUntilPeerConfirmsItsIdentity() throws Exception {
    try (ServerSocket silentServer = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        Cluster cluster = new Cluster(directory)) {
      for (long id = 1; id <= 2; id++) {
        cluster.register(id, Ports.freeAddress());
      }
      InetSocketAddress at =
          new InetSocketAddress(InetAddress.getLoopbackAddress(), silentServer.getLocalPort());
      cluster.register(3, Ports.freeAddress(), at);
      cluster.open(1, RaftConfig.Start.NEW);
      cluster.open(2, RaftConfig.Start.NEW);
      cluster.awaitLeader();

      assertThatThrownBy(() -> Cluster.get(call(cluster, 1, 3, "one", SHORT)))
          .cause()
          .isInstanceOf(RaftException.NotSent.class);
    }
  }

  @Test
  void callOutcomeIsUnknownOnlyIfSentBeforePartition() throws Exception {
    InetSocketAddress listen = Ports.freeAddress();
    InetSocketAddress first = Ports.freeAddress();
    try (PeerProxy proxy = new PeerProxy(listen);
        PeerProxy back = new PeerProxy(first);
        Cluster cluster = new Cluster(directory)) {
      cluster.register(1, first, back.address());
      cluster.register(2, listen, proxy.address());
      cluster.register(3, Ports.freeAddress());
      for (long id = 1; id <= 3; id++) {
        cluster.open(id, RaftConfig.Start.NEW);
      }
      cluster.awaitLeader();
      ConcurrentLinkedQueue<CompletableFuture<ByteString>> late = new ConcurrentLinkedQueue<>();
      cluster
          .asked(2)
          .answers(request -> {
            CompletableFuture<ByteString> answer = new CompletableFuture<>();
            late.add(answer);
            return answer;
          });
      List<CompletableFuture<ByteString>> sent = new ArrayList<>();
      for (int i = 0; i < 100; i++) {
        sent.add(call(cluster, 1, 2, "sent" + i, LONG));
      }
      await().atMost(Cluster.PATIENCE).until(() -> late.size() == sent.size());
      proxy.cut(1);

      for (CompletableFuture<ByteString> one : sent) {
        assertThatThrownBy(() -> Cluster.get(one))
            .cause()
            .isInstanceOf(RaftException.UnknownOutcome.class);
      }
      for (int i = 0; i < 20; i++) {
        assertThatThrownBy(() -> Cluster.get(call(cluster, 1, 2, "after", LONG)))
            .cause()
            .isInstanceOf(RaftException.NotSent.class);
      }
      late.forEach(answer -> answer.complete(ByteString.EMPTY));
      cluster.asked(2).answers(CompletableFuture::completedFuture);
      proxy.heal();
      await()
          .atMost(Cluster.PATIENCE)
          .ignoreExceptions()
          .until(() -> Cluster.get(call(cluster, 1, 2, "joined", LONG)).equals(bytes("joined")));
      assertThat(cluster.asked(2).requests()).hasSize(101).doesNotContain("1>2 after");
    }
  }

  @Test
  void callsBeyondPendingLimitsAreRejectedAsBusy() throws Exception {
    RaftConfig.Limits d = RaftConfig.Limits.DEFAULT;
    RaftConfig.Limits few =
        new RaftConfig.Limits(
            1_000, 10, 2_000, d.snapshotEntries(), d.catchUpEntries(), d.segmentBytes());
    try (Cluster cluster = new Cluster(directory, few, null).begin(2)) {
      ConcurrentLinkedQueue<CompletableFuture<ByteString>> held = new ConcurrentLinkedQueue<>();
      cluster
          .asked(2)
          .answers(request -> {
            CompletableFuture<ByteString> answer = new CompletableFuture<>();
            held.add(answer);
            return answer;
          });
      List<CompletableFuture<ByteString>> open = new ArrayList<>();
      for (int i = 0; i < 10; i++) {
        open.add(call(cluster, 1, 2, "one", LONG));
      }
      assertThatThrownBy(() -> Cluster.get(call(cluster, 1, 2, "one more", LONG)))
          .cause()
          .isInstanceOf(RaftException.Busy.class);
      await().atMost(Cluster.PATIENCE).until(() -> held.size() == open.size());
      held.forEach(answer -> answer.complete(ByteString.EMPTY));
      for (CompletableFuture<ByteString> one : open) {
        Cluster.get(one);
      }
      held.clear();

      var first = call(cluster, 1, 2, "x".repeat(1_000), LONG);
      var second = call(cluster, 1, 2, "x".repeat(1_000), LONG);
      assertThatThrownBy(() -> Cluster.get(call(cluster, 1, 2, "x", LONG)))
          .cause()
          .isInstanceOf(RaftException.Busy.class);
      await().atMost(Cluster.PATIENCE).until(() -> held.size() == 2);
      held.forEach(answer -> answer.complete(ByteString.EMPTY));
      Cluster.get(first);
      Cluster.get(second);
    }
  }

  @Test
  void completedCallStopsCountingTowardsLimitBeforeCallbackRuns() throws Exception {
    RaftConfig.Limits d = RaftConfig.Limits.DEFAULT;
    RaftConfig.Limits one =
        new RaftConfig.Limits(
            1_000, 10, 1_000, d.snapshotEntries(), d.catchUpEntries(), d.segmentBytes());
    try (Cluster cluster = new Cluster(directory, one, null).begin(2)) {
      CompletableFuture<ByteString> answer = new CompletableFuture<>();
      cluster.asked(2).answers(request -> answer);
      CompletableFuture<ByteString> next =
          call(cluster, 1, 2, "x".repeat(1_000), LONG)
              .thenCompose(first -> call(cluster, 1, 2, "y".repeat(1_000), LONG));
      answer.complete(bytes("both"));

      assertThat(Cluster.get(next)).isEqualTo(bytes("both"));
    }
  }

  /** One member is stopped, so committing an entry requires both of the remaining members. */
  @Test
  void blockedCallHandlersDoNotDelayReplication() throws Exception {
    try (Cluster cluster = Cluster.of(3, directory)) {
      cluster.close(cluster.aFollower());
      long leader = cluster.awaitLeader();
      long follower = cluster.aFollower();
      CountDownLatch over = new CountDownLatch(1);
      for (long id : new long[] {leader, follower}) {
        cluster
            .asked(id)
            .answers(request -> {
              try {
                over.await();
              } catch (InterruptedException e) {
                throw new IllegalStateException(e);
              }
              return CompletableFuture.completedFuture(request);
            });
      }
      List<CompletableFuture<ByteString>> calls = new ArrayList<>();
      for (int i = 0; i < 50; i++) {
        calls.add(call(cluster, leader, follower, "down", LONG));
        calls.add(call(cluster, follower, leader, "up", LONG));
      }
      await()
          .atMost(Cluster.PATIENCE)
          .until(() ->
              !cluster.asked(leader).requests().isEmpty()
                  && !cluster.asked(follower).requests().isEmpty());

      cluster.write("meanwhile");
      Cluster.get(cluster.member(follower).readIndex());
      assertThat(calls).noneMatch(CompletableFuture::isDone);
      over.countDown();
      for (CompletableFuture<ByteString> one : calls) {
        Cluster.get(one);
      }
    }
  }

  @Test
  void closingMemberFailsPendingAndNewCalls() throws Exception {
    try (Cluster cluster = Cluster.of(2, directory)) {
      cluster.asked(2).answers(request -> new CompletableFuture<>());
      RaftMember member = cluster.member(1);
      CompletableFuture<ByteString> open = call(cluster, 1, 2, "open", LONG);
      await().atMost(Cluster.PATIENCE).until(() -> cluster.asked(2).requests().size() == 1);
      cluster.close(1);

      assertThatThrownBy(() -> Cluster.get(open))
          .cause()
          .isInstanceOf(RaftException.UnknownOutcome.class);
      assertThatThrownBy(() -> Cluster.get(member.call(2, ByteString.EMPTY, LONG)))
          .cause()
          .isInstanceOf(RaftException.Stopped.class);
    }
  }
}
