package dev.rowan.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.ChildJvm;
import dev.rowan.harness.Exec;
import dev.rowan.harness.Suite;
import io.netty.channel.epoll.Epoll;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/**
 * Repeats some of the port and server tests without epoll, as on macOS. The tests run in a separate
 * JVM because Netty chooses its transport only once.
 */
@Suite.Ci
final class NioTransportTest {
  private static final List<String> TESTS =
      List.of(
          "class:dev.rowan.net.grpc.ProtocolsTest",
          "method:dev.rowan.net.grpc.TlsPortTest#grpcAndHttpAreServedOverTls",
          "class:dev.rowan.server.SharedPortTest",
          "class:dev.rowan.server.Http2Test",
          "method:dev.rowan.server.QuorumStoreTest#writeAcknowledgedByOneMemberIsReadableOnOthers");

  @Test
  void portsAndServersWorkOverNio() {
    Exec tests =
        Exec.run(ChildJvm.command(List.of("-Dio.netty.transport.noNative=true"), Runner.class));

    assertThat(tests.status()).as(tests.output()).isZero();
    assertThat(tests.output()).contains("epoll: false").doesNotContain("Unknown channel option");
  }

  /** Runs the tests, and exits with the number of failures as its status. */
  static final class Runner {
    public static void main(String[] arguments) {
      List<? extends DiscoverySelector> tests =
          TESTS.stream().map(test -> DiscoverySelectors.parse(test).orElseThrow()).toList();
      var results = new SummaryGeneratingListener();
      LauncherFactory.create()
          .execute(LauncherDiscoveryRequestBuilder.request().selectors(tests).build(), results);
      var out = new PrintWriter(System.out, true, StandardCharsets.UTF_8);
      out.println("epoll: " + Epoll.isAvailable());
      results.getSummary().printFailuresTo(out);
      System.exit((int) results.getSummary().getTotalFailureCount());
    }
  }
}
