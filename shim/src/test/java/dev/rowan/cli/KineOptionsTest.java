package dev.rowan.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.base.etcd.Version;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.server.config.Flags;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.server.config.UsageException;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class KineOptionsTest {
  private static Invocation parse(String line, Map<String, String> env) throws UsageException {
    return CommandLine.parse(List.of(("kine " + line).strip().split(" ", -1)), env, false);
  }

  private static ServerConfig config(String line) throws UsageException {
    return config(line, Map.of());
  }

  private static ServerConfig config(String line, Map<String, String> env) throws UsageException {
    return ((Invocation.Serve) parse(line, env)).config();
  }

  /** Returns the configuration that results from the server's native flags. */
  private static ServerConfig nativeConfig(String line) throws UsageException {
    return ((Invocation.Serve) CommandLine.parse(List.of(line.split(" ", -1)), Map.of(), false))
        .config();
  }

  private static String connectionProperties(String endpoint, String flags) throws UsageException {
    Endpoint parsed = config("--endpoint=" + endpoint + " " + flags).endpoint();
    return switch (parsed) {
      case Endpoint.Postgres postgres -> postgres.properties().toString();
      case Endpoint.Mysql mysql -> mysql.properties().toString();
      case Endpoint.Sqlite sqlite -> sqlite.toString();
    };
  }

  @Test
  void defaultsMatchThoseOfKineExceptForTheAddress() throws UsageException {
    Endpoint file = new Endpoint.Sqlite(Path.of("./db/state.db"));

    assertThat(config(""))
        .isEqualTo(
            nativeConfig(
                    "--endpoint=sqlite://./db/state.db --listen-client-urls=http://127.0.0.1:2379"
                        + " --listen-metrics-urls=http://0.0.0.0:8080 --log-format=console"
                        + " --watch-progress-notify-interval=5s --max-request-bytes=3145728"
                        + " --quota-policy=fair")
                .replacingKine(file));
  }

  @Test
  void parsingDoesNotOpenTheDatabase(@TempDir Path directory) throws Exception {
    Path file = Files.writeString(directory.resolve("state.db"), "not a database");

    assertThat(config("--endpoint=sqlite://" + file).endpoint())
        .isEqualTo(new Endpoint.Sqlite(file));
  }

  @Test
  void environmentVariableOverridesRequestSizeLimit() throws UsageException {
    assertThat(config("", Map.of("ETCD_MAX_REQUEST_BYTES", "9")).limits().requestBytesMax())
        .isEqualTo(9);
  }

  @ParameterizedTest
  @CsvSource({
    "more=rwc, more",
    "_journal=DELETE, _journal",
    "_fk, _fk",
    "_auth_pass=%secret, _auth_pass"
  })
  void unsupportedSqliteOptionIsIgnoredWithAWarning(String option, String name)
      throws UsageException {
    var serve =
        (Invocation.Serve) parse("--endpoint=sqlite:///s.db?" + option + "&cache=shared", Map.of());

    assertThat(serve.config().endpoint()).hasToString("/s.db");
    assertThat(serve.notes())
        .extracting(Flags.Note::message)
        .contains("the endpoint's option " + name + " has no effect in Rowan")
        .noneMatch(message -> message.contains("cache") || message.contains("secret"));
  }

  @Test
  void inMemoryDatabaseIsRefused() {
    assertThatThrownBy(() -> config("--endpoint=sqlite:///s.db?mode=memory"))
        .hasMessageContaining("mode=memory is not supported");
  }

  /**
   * Rowan 0.1 created its store in the database "rowan", whereas kine uses "kubernetes". The server
   * chooses between them at startup.
   */
  @Test
  void defaultDatabaseNameDiffersBetweenRowanAndKine() throws UsageException {
    ServerConfig config = config("--endpoint=postgres://u:p@h:5432/");

    assertThat(config.endpoint()).hasToString("postgres://h:5432/rowan");
    assertThat(config.kine().endpoint()).hasToString("postgres://h:5432/kubernetes");
  }

  /** The server looks for kine's data at this location before it initializes an empty store. */
  @ParameterizedTest
  @CsvSource({
    "--name=a, ./db/state.db",
    "--data-dir=d, d/state.db",
    "--endpoint=postgres://h, postgres://h/kubernetes"
  })
  void locationOfKineDataIsDerivedFromServerFlags(String flags, String place)
      throws UsageException {
    assertThat(nativeConfig(flags).kine().endpoint()).hasToString(place);
  }

  @ParameterizedTest
  @CsvSource({
    "127.0.0.1:2379, http://127.0.0.1:2379",
    "tcp://127.0.0.1:1, http://127.0.0.1:1",
    "http://127.0.0.1:1, http://127.0.0.1:1",
    ":1, http://0.0.0.0:1",
    "[::1]:1, http://[::1]:1",
    "unix:///uds/kine.sock, unix:///uds/kine.sock",
    "unix://kine.sock, unix://kine.sock",
  })
  void goStyleListenAddressesAreConvertedToUrls(String address, String url) throws UsageException {
    assertThat(config("--listen-address=" + address).addresses().listen())
        .containsExactly(URI.create(url));
    assertThat(config("-listen-address " + address).addresses().listen())
        .containsExactly(URI.create(url));
  }

  @Test
  void metricsAddressCanBeSetOrDisabled() throws UsageException {
    assertThat(config("--metrics-bind-address=0").addresses().metrics()).isEmpty();
    assertThat(config("--metrics-bind-address=127.0.0.1:1").addresses().metrics())
        .containsExactly(URI.create("http://127.0.0.1:1"));
  }

  @Test
  void serverCertificateTurnsTlsOn() throws UsageException {
    String files = "--server-cert-file=/c --server-key-file=/k";

    assertThat(config(files).addresses().listen())
        .containsExactly(URI.create("https://127.0.0.1:2379"));
    assertThat(config(files + " --trusted-ca-file=/ca").addresses().listen())
        .containsExactly(URI.create("https://0.0.0.0:2379"));
    assertThatThrownBy(() -> config("--trusted-ca-file=/ca"))
        .hasMessageStartingWith("--trusted-ca-file needs --server-cert-file");
    assertThat(config(files).addresses().metrics())
        .containsExactly(URI.create("https://0.0.0.0:8080"));
    assertThat(config(files + " --metrics-ignore-tls-config").addresses().metrics())
        .containsExactly(URI.create("http://0.0.0.0:8080"));
    assertThat(config(files + " --listen-address=unix:///s").addresses().listen())
        .containsExactly(URI.create("unixs:///s"));
    assertThat(config("--server-cert-file= --server-key-file= --trusted-ca-file=").addresses())
        .isEqualTo(config("").addresses());
    assertThatThrownBy(() -> config("--server-cert-file=/c"))
        .hasMessageContaining("--server-key-file");
  }

  @Test
  void endpointWithOnlyASchemeUsesKineDefaults() throws UsageException {
    assertThat(connectionProperties("postgres://", ""))
        .contains("user=postgres", "password=postgres");
    assertThat(connectionProperties("mysql://", "")).contains("user=root");
    assertThat(connectionProperties("postgres://", "--ca-file=/dev/null"))
        .contains("password=postgres", "sslmode=verify-full");
  }

  @Test
  void tlsFlagsApplyToTheDatabase() throws UsageException {
    assertThat(connectionProperties("postgres://u:p@h/d", "--ca-file=/dev/null"))
        .contains("sslrootcert=/dev/null", "sslmode=verify-full");
    assertThat(connectionProperties("postgres://u:p@h/d?sslmode=verify-ca", "--ca-file /dev/null"))
        .contains("sslrootcert=/dev/null", "sslmode=verify-ca");
    assertThat(connectionProperties("postgres://u:p@h/d", "--ca-file=/dev/null --skip-verify"))
        .contains("sslmode=require")
        .doesNotContain("sslrootcert");
    assertThat(connectionProperties("mysql://u:p@tcp(h:1)/d", "--skip-verify"))
        .contains("sslMode=trust");
    assertThat(connectionProperties("jdbc:postgresql://h/d", "--ca-file=/dev/null"))
        .contains("sslmode=verify-full");
    assertThat(connectionProperties("sqlite:///s.db", "--ca-file=/dev/null")).isEqualTo("/s.db");
  }

  @Test
  void compactionIsOffByDefault() throws UsageException {
    assertThat(config("").store().compaction().retention())
        .isEqualTo(nativeConfig("--name=default").store().compaction().retention());
    assertThat(
            config("--compact-interval=5m --compact-min-retain=7").store().compaction().retention())
        .isEqualTo(
            nativeConfig("--auto-compaction-mode=revision --auto-compaction-retention=7")
                .store()
                .compaction()
                .retention());
    assertThat(
            config("--compact-interval=5m --compact-min-retain=0").store().compaction().retention())
        .isEqualTo(
            nativeConfig("--auto-compaction-mode=revision --auto-compaction-retention=1")
                .store()
                .compaction()
                .retention());
  }

  @Test
  void flagsTakePrecedenceOverEnvironmentVariables() throws UsageException {
    Map<String, String> env =
        Map.of(
            "KINE_LISTEN_ADDRESS", ":7",
            "KINE_ENDPOINT", "sqlite:///v.db",
            "KINE_PORT_2379_TCP", "of a service that is named kine",
            "KINE_VERSION", "v0.17.6",
            "ETCD_MAX_TXN_OPS", "9",
            "HOSTNAME", "pod");

    ServerConfig config = config("--endpoint=sqlite:///f.db", env);

    assertThat(config.addresses().listen()).containsExactly(URI.create("http://0.0.0.0:7"));
    assertThat(config.endpoint()).isEqualTo(new Endpoint.Sqlite(Path.of("/f.db")));
    assertThat(config.limits().txnOpsMax()).isEqualTo(9);
    assertThat(config.name()).isEqualTo("pod");
    ServerConfig elsewhere = config("", Map.of("ETCD_DATA_DIR", "/d"));
    assertThat(elsewhere.endpoint()).isEqualTo(new Endpoint.Sqlite(Path.of("/d/rowan.db")));
    assertThat(elsewhere.kine().endpoint()).hasToString("./db/state.db");
    assertThat(config("", Map.of("ETCD_DATA_DIR", "d", "ETCD_ENDPOINT", "etcd:2379")).endpoint())
        .isEqualTo(new Endpoint.Sqlite(Path.of("d/rowan.db")));
  }

  @Test
  void flagsWithoutEffectAreLogged() throws UsageException {
    Invocation.Serve serve =
        (Invocation.Serve) parse("--datastore-poll-interval=2s --poll-batch-size 5", Map.of());

    assertThat(serve.notes())
        .extracting(Flags.Note::value)
        .contains("--datastore-poll-interval, --poll-batch-size");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--identity-provider=aws",
        "--s3-bucket=b",
        "--peer-bind-address=:1",
        "--metrics-enable-profiling",
        "--nonsense",
        "--endpoint=nats://h",
        "--endpoint",
        "--listen-address=here",
        "--log-format=xml",
        "--compact-interval=often",
        "--compact-batch-size=many",
        "--debug=perhaps",
        "argument"
      })
  void unsupportedFlagsAndInvalidValuesAreRejected(String line) {
    String flag = line.replaceFirst("=.*", "");

    assertThatThrownBy(() -> parse(line, Map.of()))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining(flag);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--nonsense=1 | --nonsense is unknown or not supported by this version of Rowan",
        "--nonsense | --nonsense is unknown or not supported by this version of Rowan",
        "--endpoint | --endpoint needs a value",
        "-- | \"--\" is not a flag",
        "--debug=perhaps | --debug: \"perhaps\" is not true or false",
        "--metrics-enable-profiling=x | --metrics-enable-profiling: \"x\" is not true or false",
        "--listen-address=here | --listen-address: \"here\" is not host:port",
        "--log-format=xml | --log-format: \"xml\" is not plain or json",
        "--compact-interval=often | --compact-interval: \"often\" is not a duration like 100ms, 5s"
            + ", 1h30m or 7d",
        "--compact-batch-size=many | --compact-batch-size: \"many\" is not a number above 0",
        "--compact-interval=5m --compact-min-retain=x | --compact-min-retain: \"x\" is not 0 or a"
            + " number above 0",
        "--listen-address=h:99999 | --listen-address: \"http://h:99999\" is not a list of URLs like"
            + " http://127.0.0.1:2379, separated by commas",
        "--server-cert-file=/c | --server-cert-file and --server-key-file must be used together"
      })
  void errorMessageNamesFlagAndExpectedValue(String line, String message) {
    assertThatThrownBy(() -> parse(line, Map.of()))
        .isInstanceOf(UsageException.class)
        .hasMessage(message);
  }

  @Test
  void unexpectedUrlArgumentIsRedactedInError() {
    assertThatThrownBy(() -> parse("postgres://u:secret@h/d", Map.of()))
        .hasMessage("\"postgres://…\" is not a flag");
  }

  @Test
  void kineCommandPrintsItsHelpVersionAndUsageHint() throws Exception {
    ByteArrayOutputStream err = new ByteArrayOutputStream();

    int status = Main.run(List.of("kine", "--x=1"), Map.of(), System.out, new PrintStream(err));

    assertThat(((Invocation.Print) parse("--help", Map.of())).text()).contains("--listen-address");
    assertThat(((Invocation.Print) parse("-v", Map.of())).text()).isEqualTo(Version.text());
    assertThat(Help.overview()).contains("  kine");
    assertThat(status).isEqualTo(2);
    assertThat(err.toString(StandardCharsets.UTF_8)).contains("--x", "rowan kine --help");
    assertThat(parse("--metrics-enable-profiling=false", Map.of()))
        .isInstanceOf(Invocation.Serve.class);
  }
}
