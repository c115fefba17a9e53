package dev.rowan.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.base.etcd.HostPort;
import dev.rowan.cli.CommandLine;
import dev.rowan.cli.Invocation;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HostNamesTest {
  @ParameterizedTest
  @ValueSource(
      strings = {"etcd_1", "outbound_.2379_._.etcd.svc", "10-0-0-1.7ns", "Etcd.svc.", "[fd00::1]"})
  void urlFlagsAcceptUnusualHostNames(String host) throws UsageException {
    List<String> flags =
        List.of(
            "--listen-client-urls=https://" + host + ":1",
            "--listen-client-http-urls=https://" + host + ":2",
            "--listen-metrics-urls=http://" + host + ":3",
            "--advertise-client-urls=https://" + host + ":1",
            "--auto-tls");

    var serve = (Invocation.Serve) CommandLine.parse(flags, Map.of(), false);

    assertThat(HostPort.of(serve.config().addresses().listen().getFirst()))
        .isEqualTo(new HostPort(host, 1));
  }
}
