package dev.rowan.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.base.etcd.Version;
import dev.rowan.cli.CommandLine;
import dev.rowan.cli.Invocation;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.net.grpc.Limits;
import dev.rowan.store.model.Retention;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class OptionsTest {
  @Test
  void defaultsMatchEtcd() throws UsageException {
    ServerConfig config = serve("").config();

    assertThat(config.name()).isEqualTo("default");
    assertThat(config.endpoint())
        .isEqualTo(new Endpoint.Sqlite(Path.of("default.rowan", "rowan.db")));
    assertThat(config.addresses().listen()).containsExactly(URI.create("http://127.0.0.1:2379"));
    assertThat(config.addresses().metrics()).isEmpty();
    assertThat(config.limits()).isEqualTo(new Limits(128, 1_572_864, Integer.MAX_VALUE));
    assertThat(config.limits().messageBytesMax()).isEqualTo(2_097_152);
    assertThat(config.timing().requestTimeout()).isEqualTo(Duration.ofSeconds(7));
    assertThat(config.timing().leaseTtlMin()).isEqualTo(Duration.ofSeconds(2));
    assertThat(config.isOn(Flag.UNSAFE_NO_FSYNC)).isFalse();
    assertThat(config.monitoring().slowCall()).hasMillis(300);
    assertThat(config.monitoring().slowCommit()).hasMillis(100);
  }

  @Test
  void warningThresholdsAreDurations() throws UsageException {
    String line = "--warning-unary-request-duration=2s --warning-apply-duration=0";

    ServerConfig config = serve(line).config();

    assertThat(config.monitoring().slowCall()).hasSeconds(2);
    assertThat(config.monitoring().slowCommit()).isZero();
    assertThatThrownBy(() -> serve("--warning-apply-duration=-1s"))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining("is not a duration");
  }

  /** Tests the formats of --auto-compaction-retention (CFG-3). */
  @ParameterizedTest
  @CsvSource({
    "'', 0, -1",
    "--auto-compaction-retention=0, 0, -1",
    "--auto-compaction-retention=0s, 0, -1",
    "--auto-compaction-mode=revision, 0, -1",
    "--auto-compaction-retention=2, 7200000, -1",
    "--auto-compaction-retention=1h30m, 5400000, -1",
    "--auto-compaction-mode=periodic --auto-compaction-retention=100ms, 100, -1",
    "--auto-compaction-mode=revision --auto-compaction-retention=1000, 0, 1000"
  })
  void retentionIsATimeOrANumberOfRevisions(String line, long millis, long revisions)
      throws UsageException {
    Retention expected =
        millis > 0
            ? new Retention.Period(Duration.ofMillis(millis))
            : revisions > 0 ? new Retention.Revisions(revisions) : new Retention.Everything();

    assertThat(serve(line).config().store().compaction().retention()).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "-1",
        "-1h",
        "99ms",
        "1y",
        "",
        "99999999999999999999",
        "1h --auto-compaction-mode=revision"
      })
  void invalidRetentionIsRejected(String value) {
    assertThatThrownBy(() -> serve("--auto-compaction-retention=" + value))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining("is not a number of hours or a duration");
  }

  @ParameterizedTest
  @ValueSource(strings = {"--name=a", "-name=a", "--name a", "-name a", "--name=b --name=a"})
  void flagValueMayFollowEqualsSignOrSpace(String line) throws UsageException {
    assertThat(serve(line).config().name()).isEqualTo("a");
  }

  @ParameterizedTest
  @CsvSource({
    "--unsafe-no-fsync, true",
    "-unsafe-no-fsync --name=a, true",
    "--unsafe-no-fsync=true, true",
    "--unsafe-no-fsync=1, true",
    "--unsafe-no-fsync=false, false",
    "--unsafe-no-fsync=F, false"
  })
  void booleanFlagIsAcceptedWithOrWithoutValue(String line, boolean on) throws UsageException {
    assertThat(serve(line).config().isOn(Flag.UNSAFE_NO_FSYNC)).isEqualTo(on);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--foo | unknown flag --foo",
        "-foo=1 | unknown flag --foo",
        "--data-dirs=x | unknown flag --data-dirs; did you mean --data-dir?",
        "start | unknown command \"start\"",
        "delted | unknown command \"delted\"; did you mean rowan deleted?",
        "version | unknown command \"version\"; did you mean rowan --version?",
        "help hisotry | unknown command \"hisotry\"; did you mean rowan history?",
        "--name=a start | \"start\" is not a flag",
        "--quota-backend-bytes=9999999999TiB | --quota-backend-bytes: \"9999999999TiB\" is not a number of bytes, 0 for 2 GiB, a negative number for no limit, or a size like 8GiB",
        "deleted --endpoint=http://a:2379 | deleted: --endpoint specifies a database. For a running server, use --endpoints",
        "-- | \"--\" is not a flag",
        "--=x | unknown flag --",
        "--help=maybe | --help: \"maybe\" is not true or false",
        "--cors=a | --cors: \"a\" is not * or a list of origins like https://example.com, separated"
            + " by commas",
        "--log-outputs=a,,b | --log-outputs: \"a,,b\" is not a list of default, stderr, stdout or"
            + " file paths, separated by commas",
        "--metrics=all | --metrics: \"all\" is not basic or extensive",
        "--max-concurrent-streams=4294967296 | --max-concurrent-streams: \"4294967296\" is not a"
            + " number above 0",
        "--bcrypt-cost=3 | --bcrypt-cost: \"3\" is not a number from 4 to 31",
        "--auth-token-ttl=-1 | --auth-token-ttl: \"-1\" is not a number of seconds up to"
            + " 1000000000, or 0 for 300",
        "--data-dir= | --data-dir: \"\" is not a path",
        "--name | --name needs a value: text",
        "--auto-compaction-mode=hourly | --auto-compaction-mode: \"hourly\" is not periodic or"
            + " revision",
        "--auto-compaction-retention=x | --auto-compaction-retention: \"x\" is not a number of"
            + " hours or a duration of at least 100ms with --auto-compaction-mode=periodic, or a number"
            + " of revisions with --auto-compaction-mode=revision",
        "--max-txn-ops=x | --max-txn-ops: \"x\" is not a number above 0",
        "--max-txn-ops=0 | --max-txn-ops: \"0\" is not a number above 0",
        "--max-request-bytes=2147483647 | --max-request-bytes: \"2147483647\" is not a number of"
            + " bytes from 1 to 2146959359, or a size like 2MiB",
        "--quota-backend-bytes=2G | --quota-backend-bytes: \"2G\" is not a number of bytes, 0 for"
            + " 2 GiB, a negative number for no limit, or a size like 8GiB",
        "--quota-policy=reject | --quota-policy: \"reject\" is not alarm or fair",
        "--quota-limits=/a/=1MiB | --quota-limits needs --quota-policy fair",
        "--quota-limits=/a/=1MiB,/a/=2MiB | --quota-limits names /a/ twice",
        "--quota-limits=/a/=1MiB --quota-limits=/a/=2MiB | --quota-limits names /a/ twice",
        "--quota-limits=/a/ | --quota-limits: \"/a/\" is not a list like /registry/events/=512MiB,/tenant-a/=1GiB",
        "--quota-limits=/a/=0 | --quota-limits: \"/a/=0\" is not a list like /registry/events/=512MiB,/tenant-a/=1GiB",
        "--unsafe-no-fsync=maybe | --unsafe-no-fsync: \"maybe\" is not true or false",
        "--grpc-keepalive-timeout=5 | --grpc-keepalive-timeout: \"5\" is not a duration like 100ms,"
            + " 5s, 1h30m or 7d",
        "--grpc-keepalive-timeout=-5s | --grpc-keepalive-timeout: \"-5s\" is not a duration like"
            + " 100ms, 5s, 1h30m or 7d",
        "--watch-progress-notify-interval=9ms | --watch-progress-notify-interval must be at least"
            + " 100ms",
        "--election-timeout=400 | --election-timeout must be at least 5 times --heartbeat-interval",
        "--election-timeout=50001 | --election-timeout must be at most 50000 ms",
        "--log-level=loud | --log-level: \"loud\" is not debug, info, warn, error, panic or fatal",
        "--log-format=xml | --log-format: \"xml\" is not json or console",
        "--log-outputs=systemd/journal | --log-outputs: systemd/journal is not supported; use"
            + " stderr, systemd collects it",
        "--listen-metrics-urls=https://127.0.0.1:1 | TLS key/cert (--cert-file, --key-file) must be"
            + " provided for https://127.0.0.1:1, or --auto-tls",
        "--listen-client-urls=http://127.0.0.1 | --listen-client-urls: \"http://127.0.0.1\" is not"
            + " a list of URLs like http://127.0.0.1:2379, separated by commas",
        "--listen-client-urls=localhost:2379 | --listen-client-urls: \"localhost:2379\" is not a"
            + " list of URLs like http://127.0.0.1:2379, separated by commas",
        "--endpoint=oracle://h/d | --endpoint: the endpoint's scheme oracle:// is not supported;"
            + " use sqlite://, postgres://, mariadb:// or mysql://",
        "--endpoint=oracle | --endpoint: the endpoint's scheme is missing; use sqlite://,"
            + " postgres://, mariadb:// or mysql://",
        "--endpoint=postgres://h/d --data-dir=x | --endpoint and --data-dir cannot be used"
            + " together: both specify the location of the data",
        "--enable-console --enable-grpc-gateway=false | --enable-console needs the JSON gateway,"
            + " which --enable-grpc-gateway switches off. Remove one of the two"
      })
  void errorMessageNamesFlagAndExpectedValue(String line, String message) {
    assertThatThrownBy(() -> serve(line)).isInstanceOf(UsageException.class).hasMessage(message);
  }

  /** Tests the values of --quota-backend-bytes (M-10). */
  @ParameterizedTest
  @CsvSource({
    "'', 0",
    "--quota-backend-bytes=0, 0",
    "--quota-backend-bytes=-1, -1",
    "--quota-backend-bytes 8589934592, 8589934592"
  })
  void quotaAcceptsZeroNegativeAndLargeValues(String line, long quotaBytes) throws UsageException {
    assertThat(serve(line).config().store().quotaBytes()).isEqualTo(quotaBytes);
  }

  @ParameterizedTest
  @ValueSource(strings = {"--host-whitelist=", "--wal-dir="})
  void unsupportedFlagMayHaveItsDefaultValue(String line) throws UsageException {
    assertThat(serve(line).notes()).isEmpty();
  }

  /** The command in a Compose file or a manifest often starts with the name of the etcd binary. */
  @ParameterizedTest
  @ValueSource(strings = {"etcd", "/usr/local/bin/etcd", "/bin/etcd"})
  void leadingEtcdBinaryNameIsIgnored(String program) throws UsageException {
    assertThat(serve(program + " --name=a").config()).isEqualTo(serve("--name=a").config());
  }

  /**
   * The error suggests {@code rowan kine} even if Rowan has a flag with a very similar name, such
   * as --peer-cert-file.
   */
  @ParameterizedTest
  @ValueSource(strings = {"--listen-address", "--server-cert-file"})
  void kineFlagIsRejectedWithHintToRunRowanKine(String flag) {
    assertThatThrownBy(() -> serve(flag + "=x"))
        .hasMessage("%1$s is a flag of kine: run rowan kine %1$s", flag);
  }

  /**
   * If kine's environment variable were ignored, the server would start a new, empty store instead
   * of serving kine's data.
   */
  @ParameterizedTest
  @ValueSource(strings = {"KINE_ENDPOINT", "KINE_LISTEN_ADDRESS"})
  void kineVariableIsRejectedUnlessDataLocationIsSet(String variable) throws UsageException {
    Map<String, String> env = Map.of(variable, "x");

    assertThatThrownBy(() -> serve("", env))
        .hasMessage(
            variable
                + " is a kine variable: run rowan kine. To ignore it, set --data-dir or"
                + " --endpoint");
    assertThat(serve("--data-dir=d", env).notes()).isEmpty();
    assertThat(parse("--version", env, false)).isInstanceOf(Invocation.Print.class);
  }

  @Test
  void flagsWithoutEffectAreLoggedInOneLine() throws UsageException {
    Invocation.Serve serve =
        serve(
            "--logger=zap --pre-vote --enable-pprof --discovery-fallback exit",
            Map.of("ETCD_SNAPSHOT_COUNT", "50000"));

    assertThat(serve.notes())
        .containsExactly(
            new Flags.Note(
                "these flags have no effect in Rowan",
                "flags",
                "--discovery-fallback, --enable-pprof, --logger,"
                    + " --snapshot-count (from ETCD_SNAPSHOT_COUNT)"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "InitialCorruptCheck=true",
        "InitialCorruptCheck=true,CompactHashCheck=false",
        "SetMemberLocalAddr=false",
        "AllBeta=T"
      })
  void featureGatesWithoutEffectAreAccepted(String gates) throws UsageException {
    assertThat(serve("--feature-gates=" + gates).config()).isNotNull();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "SetMemberLocalAddr=true | : SetMemberLocalAddr is not supported: remove it",
        "Nonsense=true | : unrecognized feature gate: Nonsense",
        "InitialCorruptCheck | : missing bool value for InitialCorruptCheck, such as"
            + " InitialCorruptCheck=true",
        "CompactHashCheck=7 | : CompactHashCheck: \"7\" is not true or false"
      })
  void unsupportedOrMalformedFeatureGateIsNamedInError(String gates, String message) {
    assertThatThrownBy(() -> serve("--feature-gates=" + gates))
        .isInstanceOf(UsageException.class)
        .hasMessage("--feature-gates" + message);
  }

  @Test
  void commandLineTakesPrecedenceOverTheEnvironment() throws UsageException {
    Map<String, String> env = Map.of("ETCD_NAME", "env", "ETCD_DATA_DIR", "/d");

    ServerConfig config = serve("--name=line", env).config();

    assertThat(config.name()).isEqualTo("line");
    assertThat(config.endpoint()).isEqualTo(new Endpoint.Sqlite(Path.of("/d/rowan.db")));
  }

  @Test
  void errorMessageMentionsEnvironmentVariable() {
    assertThatThrownBy(() -> serve("", Map.of("ETCD_WAL_DIR", "x")))
        .hasMessage(
            "--wal-dir (from ETCD_WAL_DIR) is not supported by this version of Rowan: remove it");
  }

  @Test
  void unknownVariableIsLoggedAndAnEmptyOneIgnored() throws UsageException {
    Map<String, String> env =
        Map.of(
            "ETCD_PORT", "tcp://1",
            "ETCD_ENDPOINT", "http://etcd:2379",
            "ETCD_CERT_FILE", "",
            "ETCD_VERSION", "v3.7.3",
            "PATH", "x");

    assertThat(serve("", env).notes())
        .containsExactly(
            new Flags.Note("unrecognized environment variable", "variable", "ETCD_ENDPOINT"),
            new Flags.Note("unrecognized environment variable", "variable", "ETCD_PORT"),
            new Flags.Note("unrecognized environment variable", "variable", "ETCD_VERSION"));
  }

  /** ETCD_ENDPOINT is used by etcd's clients, and the etcd server ignores it. */
  @ParameterizedTest
  @ValueSource(strings = {"10.0.0.1:2379", "a:2379,b:2379", "etcd", "[::1]:2379", "unix:///s"})
  void clientAddressInEtcdEndpointVariableIsIgnored(String address) throws UsageException {
    ServerConfig config = serve("", Map.of("ETCD_ENDPOINT", address)).config();

    assertThat(config).isEqualTo(serve("").config());
    assertThatThrownBy(() -> serve("", Map.of("ROWAN_ENDPOINT", address)))
        .hasMessageContaining("the endpoint's scheme");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ETCD_ENDPOINT", "ROWAN_ENDPOINT"})
  void endpointIsReadFromEtcdOrRowanVariable(String variable) throws UsageException {
    String url = "postgres://u:secret@h:5432/d?sslmode=disable";

    Endpoint endpoint = serve("", Map.of(variable, url)).config().endpoint();

    assertThat(endpoint).hasToString("postgres://h:5432/d");
  }

  @ParameterizedTest
  @CsvSource({
    "sqlite:///a/b.db, /a/b.db",
    "sqlite://b.db, b.db",
    "sqlite://, default.rowan/rowan.db",
    "sqlite:///a/b.db?cache=shared, /a/b.db"
  })
  void sqliteEndpointResolvesToFilePath(String url, Path file) throws UsageException {
    assertThat(serve("--endpoint=" + url).config().endpoint()).isEqualTo(new Endpoint.Sqlite(file));
  }

  @Test
  void wildcardListenUrlWithoutAdvertisedUrlProducesWarning() throws UsageException {
    assertThat(serve("--listen-client-urls=http://0.0.0.0:2379").notes()).hasSize(1);
    assertThat(
            serve("--listen-client-urls=http://[::]:2379 --advertise-client-urls=http://h:2379")
                .notes())
        .isEmpty();
    // Container host names may contain underscores.
    String url = "http://my_etcd:2379";
    assertThat(serve("--advertise-client-urls=" + url).config().addresses().advertise())
        .containsExactly(URI.create(url));
  }

  @Test
  void logFormatDefaultsToJsonExceptOnTerminal() throws UsageException {
    assertThat(((Invocation.Serve) parse("", Map.of(), false)).config().log().json()).isTrue();
    assertThat(((Invocation.Serve) parse("", Map.of(), true)).config().log().json()).isFalse();
    assertThat(serve("--log-format=console").config().log().json()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"--help", "-h", "-help", "help"})
  void helpFitsOnOneScreen(String line) throws UsageException {
    String help = ((Invocation.Print) parse(line, Map.of(), false)).text();

    assertThat(help.lines()).hasSizeLessThan(24).allMatch(each -> each.length() <= 90);
    assertThat(help).contains("undelete", "console", "rowan help flags");
    assertThat(parse("help undelete", Map.of(), false))
        .isEqualTo(parse("undelete --help", Map.of(), false));
  }

  @ParameterizedTest
  @ValueSource(strings = {"8GiB", "8Gi", "8192MiB", "0.0078125TiB"})
  void sizeFlagsAcceptUnitSuffixes(String size) throws UsageException {
    assertThat(serve("--quota-backend-bytes=" + size).config().store())
        .isEqualTo(serve("--quota-backend-bytes=8589934592").config().store());
  }

  @ParameterizedTest
  @ValueSource(strings = {"help flags", "etcd --help"})
  void helpListsEverySupportedFlag(String line) throws UsageException {
    String help = ((Invocation.Print) parse(line, Map.of(), false)).text();

    for (Flag flag : Flag.values()) {
      if (flag.isSupported()) {
        assertThat(help).contains("  " + flag.dashed());
      } else {
        assertThat(help).doesNotContain("  " + flag.dashed() + "\n");
      }
    }
  }

  @Test
  void versionOutputStartsWithRowanAndEtcdVersions() throws UsageException {
    String text = ((Invocation.Print) parse("--version", Map.of(), false)).text();

    assertThat(text.lines().toList().get(0)).matches("rowan Version: \\d+\\.\\d+\\.\\d+.*");
    assertThat(text.lines().toList().get(1)).isEqualTo("etcd API version: " + Version.ETCD);
    assertThat(text.lines()).contains("etcd Version: " + Version.ETCD);
  }

  private static Invocation.Serve serve(String line) throws UsageException {
    return serve(line, Map.of());
  }

  private static Invocation.Serve serve(String line, Map<String, String> env)
      throws UsageException {
    return (Invocation.Serve) parse(line, env, false);
  }

  private static Invocation parse(String line, Map<String, String> env, boolean terminal)
      throws UsageException {
    List<String> args = Arrays.stream(line.split(" ")).filter(arg -> !arg.isEmpty()).toList();
    return CommandLine.parse(args, env, terminal);
  }
}
