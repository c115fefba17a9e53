package dev.rowan.features.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.base.etcd.StartException;
import dev.rowan.raft.PeerAddress;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class MemberDiscoveryTest {
  /** The response time of a busy member. It is long, but still far below the discovery timeout. */
  private static final long BUSY_MILLIS = 1500;

  private final CompletableFuture<Void> stopAsked = new CompletableFuture<>();
  private final MemberDiscovery discovery = new MemberDiscovery(null, stopAsked);

  @Test
  void discoveryWaitsForBusyMemberUntilAskedToStop() throws Exception {
    try (ServerSocket busy = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        ExecutorService threads = Executors.newSingleThreadExecutor()) {
      Future<Bootstrap.@Nullable ClusterInfo> asked =
          threads.submit(
              () -> discovery.ask(new PeerAddress("127.0.0.1:" + busy.getLocalPort(), false)));
      try (Socket _ = busy.accept()) {
        assertThatThrownBy(() -> asked.get(BUSY_MILLIS, TimeUnit.MILLISECONDS))
            .isInstanceOf(TimeoutException.class);

        stopAsked.complete(null);

        assertThatThrownBy(asked::get)
            .hasCauseInstanceOf(StartException.class)
            .hasMessageContaining("asked to stop");
      }
    }
  }

  @Test
  void refusedConnectionYieldsNoResponseAndAllowsRetry() throws Exception {
    int port;
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = free.getLocalPort();
    }

    assertThat(discovery.ask(new PeerAddress("127.0.0.1:" + port, false))).isNull();
    assertThat(discovery.awaitRetry()).isTrue();
    stopAsked.complete(null);
    assertThatThrownBy(discovery::awaitRetry).isInstanceOf(StartException.class);
  }
}
