package dev.rowan.features.mirror.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.Replies;
import dev.rowan.net.client.LiveEtcd;
import dev.rowan.net.client.LiveSource;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import io.grpc.Context;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests lease renewals against a fake member. As in etcd, renewing an expired lease blocks the
 * whole stream.
 */
class RenewalsTest {
  private static final long EXPIRED = 8;

  private final AtomicInteger openStreams = new AtomicInteger();
  private Server server;
  private final AtomicInteger connections = new AtomicInteger();
  private LiveEtcd fallback;
  private Renewals renewals;

  private final class Leases extends LeaseGrpc.LeaseImplBase {
    @Override
    public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
        StreamObserver<LeaseKeepAliveResponse> reply) {
      openStreams.incrementAndGet();
      return new StreamObserver<>() {
        private boolean heldUp;

        @Override
        public void onNext(LeaseKeepAliveRequest request) {
          heldUp |= request.getID() == EXPIRED;
          if (!heldUp) {
            reply.onNext(LeaseKeepAliveResponse.newBuilder().setID(request.getID()).build());
          }
        }

        @Override
        public void onError(Throwable failure) {
          openStreams.decrementAndGet();
        }

        @Override
        public void onCompleted() {
          openStreams.decrementAndGet();
          reply.onCompleted();
        }
      };
    }
  }

  @BeforeEach
  void connect() throws IOException {
    String name = InProcessServerBuilder.generateName();
    server =
        InProcessServerBuilder.forName(name)
            .directExecutor()
            .addService(new Leases())
            .build()
            .start();
    var source =
        new LiveSource(URI.create("http://member:1"), null, null, null, null, ByteString.EMPTY);
    fallback = LiveEtcd.over(source, InProcessChannelBuilder.forName(name).build());
    renewals =
        new Renewals(
            () -> {
              connections.incrementAndGet();
              return LiveEtcd.over(source, InProcessChannelBuilder.forName(name).build());
            },
            fallback);
    renewals.keepStreamsOpen();
  }

  @AfterEach
  void disconnect() {
    renewals.close();
    fallback.close();
    server.shutdownNow();
  }

  private CompletableFuture<LeaseKeepAliveResponse> renew(Context client, long id) {
    var renewed = new CompletableFuture<LeaseKeepAliveResponse>();
    renewals.send(
        LeaseKeepAliveRequest.newBuilder().setID(id).build(),
        client,
        Duration.ofMinutes(1),
        Replies.of(renewed::complete, renewed::completeExceptionally));
    return renewed;
  }

  @Test
  void expiredLeaseOfOneClientDoesNotBlockOtherClients() {
    try (var stalled = Context.ROOT.withCancellation();
        var healthy = Context.ROOT.withCancellation()) {
      var blocked = renew(stalled, EXPIRED);

      for (long id = EXPIRED + 1; id < 100; id++) {
        assertThat(renew(healthy, id).join().getID()).isEqualTo(id);
      }
      assertThat(blocked).isNotDone();
    }
  }

  @Test
  void streamIsReusedUntilClientDisconnects() {
    try (var client = Context.ROOT.withCancellation()) {
      var _ = renew(client, 1).join();
      var _ = renew(client, 1).join();

      assertThat(openStreams).hasValue(1);
    }
    await().until(() -> openStreams.get() == 0);
  }

  @Test
  void newConnectionIsOpenedWhenStreamLimitIsReached() {
    try (var all = Context.ROOT.withCancellation()) {
      for (int i = 0; i <= RenewalConnections.STREAMS_MAX; i++) {
        var _ = renew(all.withCancellation(), 1).join();
      }

      assertThat(connections).hasValue(2);
    }
  }

  @ParameterizedTest
  @CsvSource({"false, 2", "true, 1"})
  void connectionIsReplacedIfItsProbeFails(boolean answers, int connected) {
    try (var stalled = Context.ROOT.withCancellation();
        var other = Context.ROOT.withCancellation()) {
      var waiting = renew(stalled, EXPIRED);

      var probes = new AtomicInteger();
      renewals.connections.check(
          _ -> CompletableFuture.completedFuture(probes.incrementAndGet() > 1 || answers));

      assertThat(renew(other, 1).join().getID()).isOne();
      assertThat(connections).hasValue(connected);
      await().until(() -> waiting.isCompletedExceptionally() == (connected == 2));
    }
  }

  @Test
  void failureIsReportedAfterTwoNewConnectionsFailInARow() {
    Iterator<Boolean> answers = List.of(false, true, false, false, false).iterator();
    Function<LiveEtcd, CompletableFuture<Boolean>> probe =
        _ -> CompletableFuture.completedFuture(answers.next());
    renewals.connections.check(probe);
    List<Boolean> failing = new ArrayList<>();

    for (int i = 0; i < 4; i++) {
      var _ = renewals.connections.reserve();
      failing.add(renewals.connections.areFailing());
      if (i == 1) {
        // This connection has already passed a probe, so its failure now doesn't count towards the
        // two consecutive failures.
        renewals.connections.check(probe);
      }
    }

    assertThat(failing).containsExactly(false, false, false, true);
  }

  @Test
  void renewalsFallBackToFirstConnectionWhileNewOnesFail() {
    assertThatThrownBy(() -> fallback.range(RangeRequest.getDefaultInstance()))
        .hasMessageContaining("UNIMPLEMENTED");
    renewals.connections.check(_ -> CompletableFuture.completedFuture(false));
    var _ = renewals.connections.reserve();
    var _ = renewals.connections.reserve();

    try (var client = Context.ROOT.withCancellation()) {
      assertThat(renew(client, 1).join().getID()).isOne();
    }
    assertThat(connections).hasValue(2);
  }

  @Test
  void noNewConnectionIsOpenedToDroppedMember() {
    renewals.connections.stopOpening();

    assertThat(renew(Context.ROOT, 1)).isCompletedExceptionally();
    assertThat(connections).hasValue(0);
  }
}
