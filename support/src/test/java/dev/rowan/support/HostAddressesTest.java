package dev.rowan.support;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Suite;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

@Suite.Ci
class HostAddressesTest {
  private static final InetAddress LIVE = InetAddress.ofLiteral("127.0.0.1");
  private static final InetAddress DEAD = InetAddress.ofLiteral("127.0.0.2");
  private static final InetAddress ALSO_DEAD = InetAddress.ofLiteral("127.0.0.3");

  @Test
  void reachableAddressIsChosenRegardlessOfOrder() throws IOException {
    try (var server = new ServerSocket(0, 50, LIVE)) {
      assertThat(chosen(server, DEAD, ALSO_DEAD, LIVE)).isEqualTo(LIVE);
      assertThat(chosen(server, LIVE, DEAD)).isEqualTo(LIVE);
      assertThat(chosen(server, DEAD, ALSO_DEAD)).isEqualTo(DEAD);
    }
  }

  private static InetAddress chosen(ServerSocket server, InetAddress... addresses)
      throws IOException {
    return HostAddresses.reachable(List.of(addresses), server.getLocalPort(), Duration.ofMinutes(1))
        .getAddress();
  }
}
