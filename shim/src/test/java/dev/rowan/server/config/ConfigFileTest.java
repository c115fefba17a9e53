package dev.rowan.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.cli.CommandLine;
import dev.rowan.cli.Invocation;
import dev.rowan.dialects.endpoint.Endpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests reading the server's options from a configuration file. */
class ConfigFileTest {
  @TempDir Path directory;

  @Test
  void configFileCausesOtherFlagsAndVariablesToBeIgnored() throws Exception {
    String file =
        file(
            "name: file",
            "max-txn-ops: 7",
            "grpc-keepalive-min-time: 3s",
            "grpc-keepalive-timeout: 1000000000",
            "unsafe-no-fsync: true",
            "log-outputs: [stdout, stderr]");

    Invocation.Serve serve =
        serve("--name=line --config-file=" + file, Map.of("ETCD_MAX_TXN_OPS", "9"));

    assertThat(serve.config().name()).isEqualTo("file");
    assertThat(serve.config().limits().txnOpsMax()).isEqualTo(7);
    assertThat(serve.config().keepalive().minTime()).isEqualTo(Duration.ofSeconds(3));
    assertThat(serve.config().keepalive().timeout()).isEqualTo(Duration.ofSeconds(1));
    assertThat(serve.config().isOn(Flag.UNSAFE_NO_FSYNC)).isTrue();
    assertThat(serve.config().log().outputs()).containsExactly("stdout", "stderr");
    assertThat(serve.notes())
        .extracting(Flags.Note::message)
        .containsExactly(
            "only the configuration file is used: other flags and variables are ignored");
  }

  /** etcd also accepts all the unusual values and unknown keys in this configuration file. */
  @Test
  void configFileIsParsedAsLenientlyAsInEtcd() throws Exception {
    String file =
        file(
            "name: a",
            "data-dir:",
            "max-txn-ops: 1_000",
            "quota-backend-bytes: 8.589934592e+09",
            "enable-grpc-gateway: off",
            "unsafe-no-fsync: Yes",
            "client-transport-security:",
            "peer-transport-security:",
            "  cert-file:",
            "  allowed-cn-list: x",
            "proxy: 'off'",
            "enable-v2: true",
            "version: 3.5");

    Invocation.Serve serve = serve("--config-file=" + file);

    ServerConfig config = serve.config();
    assertThat(config.endpoint()).isEqualTo(new Endpoint.Sqlite(Path.of("a.rowan/rowan.db")));
    assertThat(config.limits().txnOpsMax()).isEqualTo(1000);
    assertThat(config.store().quotaBytes()).isEqualTo(8_589_934_592L);
    assertThat(config.isOn(Flag.ENABLE_GRPC_GATEWAY)).isFalse();
    assertThat(config.isOn(Flag.UNSAFE_NO_FSYNC)).isTrue();
    assertThat(serve.notes())
        .contains(
            new Flags.Note(
                "unknown keys of the configuration file are ignored",
                "keys",
                "peer-allowed-cn-list, proxy, enable-v2, version"));
  }

  /** Configuration templates often generate empty values. */
  @Test
  void emptyValueFallsBackToDefault() throws Exception {
    String file =
        file(
            "data-dir: ''",
            "listen-client-urls: \"\"",
            "initial-cluster: ''",
            "initial-cluster-state: ''",
            "log-outputs: []");

    assertThat(serve("--config-file=" + file).config()).isEqualTo(serve("--name=default").config());
  }

  /** If a key is repeated, its last value wins. */
  @Test
  void keysAreCaseInsensitiveAndMayBeRepeated() throws Exception {
    String file =
        file(
            "name: a",
            "Data-Dir: /d",
            "wal-dir: ~",
            "Client-Transport-Security: {Cert-File: c, KEY-FILE: k}",
            "socket-options: {reuse-port: true, reuse-address: true}",
            "listen-client-urls: https://127.0.0.1:2379",
            "name: b");

    ServerConfig config = serve("--config-file=" + file).config();

    assertThat(config.name()).isEqualTo("b");
    assertThat(config.endpoint()).isEqualTo(new Endpoint.Sqlite(Path.of("/d/rowan.db")));
    assertThat(config.tls()).isNotNull();
    assertThat(config.isOn(Flag.SOCKET_REUSE_PORT)).isTrue();
  }

  /**
   * The file contains every key of etcd's sample configuration, including some that etcd itself has
   * dropped.
   */
  @Test
  void etcdSampleConfigFileIsAccepted() throws Exception {
    String file =
        file(
            "name: default",
            "log-level: debug",
            "log-outputs: [stderr]",
            "logger: zap",
            "auto-compaction-mode: periodic",
            "auto-compaction-retention: '1'",
            "quota-backend-bytes: 0",
            "heartbeat-interval: 100",
            "election-timeout: 1000",
            "listen-client-urls: http://localhost:2379",
            "advertise-client-urls: http://localhost:2379",
            "listen-peer-urls: http://localhost:2380",
            "initial-advertise-peer-urls: http://localhost:2380",
            "initial-cluster-token: etcd-cluster",
            "initial-cluster-state: new",
            "force-new-cluster: false",
            "strict-reconfig-check: false",
            "snapshot-count: 10000",
            "max-snapshots: 5",
            "max-wals: 5",
            "enable-pprof: true",
            "self-signed-cert-validity: 1",
            "tls-min-version: TLS1.2",
            "tls-max-version: TLS1.3",
            "cipher-suites: [",
            "  TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,",
            "  TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
            "]",
            "client-transport-security: &none",
            "  cert-file:",
            "  key-file:",
            "  trusted-ca-file:",
            "  client-cert-auth: false",
            "  auto-tls: false",
            "peer-transport-security: *none",
            "data-dir:",
            "wal-dir:",
            "cors:",
            "initial-cluster:",
            "discovery:",
            "discovery-srv:",
            "discovery-proxy:",
            "discovery-fallback: proxy",
            "proxy: 'off'",
            "proxy-failure-wait: 5000",
            "proxy-refresh-interval: 30000",
            "proxy-dial-timeout: 1000",
            "proxy-write-timeout: 5000",
            "proxy-read-timeout: 0");

    Invocation.Serve serve = serve("--config-file=" + file);

    assertThat(serve.config().endpoint())
        .isEqualTo(new Endpoint.Sqlite(Path.of("default.rowan/rowan.db")));
    assertThat(serve.notes())
        .extracting(Flags.Note::key)
        .containsExactlyInAnyOrder("config-file", "keys", "flags");
  }

  @Test
  void errorMessagesIncludeConfigFilePath() throws IOException {
    String mistyped = file("data-dri: /var/lib/rowan");
    assertThatThrownBy(() -> serve("--config-file=" + mistyped))
        .hasMessage("unknown flag data-dri (from " + mistyped + "); did you mean data-dir?");
    String restricted = file("client-transport-security:", "  allowed-cn: x");
    assertThatThrownBy(() -> serve("--config-file=" + restricted))
        .hasMessage(
            "allowed-cn (from "
                + restricted
                + ") is not supported by this version of Rowan: remove it");
    String list = file("- a");
    assertThatThrownBy(() -> serve("--config-file=" + list))
        .hasMessage(
            "--config-file: " + list + " must contain flags, such as data-dir: /var/lib/rowan");
    assertThatThrownBy(() -> serve("--config-file=/no/such"))
        .hasMessage("--config-file: no such file: /no/such");
    String broken = file("name: [");
    assertThatThrownBy(() -> serve("--config-file=" + broken))
        .hasMessageStartingWith("--config-file: " + broken + " is not YAML: ")
        .hasMessageNotContaining("\n");
  }

  @Test
  void errorsContainNoPassword() throws IOException {
    String endpoint = "endpoint: \"postgres://u:hunter2@h/db";
    String open = file("name: a", endpoint);
    assertThatThrownBy(() -> serve("--config-file=" + open))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining("line 3")
        .hasMessageNotContaining("hunter2");
    assertThatThrownBy(() -> serve("postgres://u:hunter2@h/db"))
        .hasMessage("\"postgres://…\" is not a flag");
  }

  @ParameterizedTest
  @ValueSource(strings = {"&a [[*a]]", "{a: b}", "[a, {b: c}]"})
  void nestedValuesAreRejected(String value) throws IOException {
    String file = file("name: " + value);

    assertThatThrownBy(() -> serve("--config-file=" + file))
        .hasMessage("--name (from " + file + ") must be a value or a list of values");
  }

  @Test
  void deepNestingIsRejected() throws IOException {
    String file = file("name: " + "[".repeat(10_000));

    assertThatThrownBy(() -> serve("--config-file=" + file))
        .hasMessage("--config-file: " + file + " is nested too deeply");
  }

  private String file(String... lines) throws IOException {
    Path file = Files.createTempFile(directory, "config", ".yml");
    return Files.write(file, List.of(lines)).toString();
  }

  private static Invocation.Serve serve(String line) throws UsageException {
    return serve(line, Map.of());
  }

  private static Invocation.Serve serve(String line, Map<String, String> env)
      throws UsageException {
    List<String> args = Arrays.asList(line.split(" ", -1));
    return (Invocation.Serve) CommandLine.parse(args, env, false);
  }
}
