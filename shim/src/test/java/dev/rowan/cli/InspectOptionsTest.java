package dev.rowan.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.history.inspect.Inspection;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.Flags;
import dev.rowan.server.config.UsageException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class InspectOptionsTest {
  private static Inspection parse(Map<String, String> env, String line) throws UsageException {
    Invocation parsed = CommandLine.parse(List.of(line.split(" ", -1)), env, false);
    return ((Invocation.Inspect) parsed).inspection();
  }

  private static Inspection parse(String line) throws UsageException {
    return parse(Map.of(), line);
  }

  private static long millis(String at) throws UsageException {
    var question = (Inspection.Query.State) parse("show a --at " + at).query();
    return question.at().getTimeMs();
  }

  private static long ago(String duration) throws UsageException {
    long then = millis(duration);
    return System.currentTimeMillis() - then;
  }

  @Test
  void atFlagAcceptsTimestampsDurationsAndRevisions() throws UsageException {
    long hour = Duration.ofHours(1).toMillis();

    assertThat(millis("2026-12-18T03:10:00Z"))
        .isEqualTo(Instant.parse("2026-12-18T03:10:00Z").toEpochMilli());
    assertThat(millis("2026-12-18T04:10:00+01:00")).isEqualTo(millis("2026-12-18T03:10:00Z"));
    assertThat(ago("2h")).isBetween(2 * hour, 3 * hour);
    assertThat(ago("1d1h")).isBetween(25 * hour, 26 * hour);
    assertThat(((Inspection.Query.State) parse("show a --at 17").query()).at().getRevision())
        .isEqualTo(17);
  }

  @Test
  void etcdctlVariablesOverrideDefaultEndpoint() throws UsageException {
    var local = (Inspection.Store.Served) parse("history a").store();
    var named =
        (Inspection.Store.Served)
            parse(
                    Map.of("ETCDCTL_ENDPOINTS", "one:1,http://two:2", "ETCDCTL_USER", "me:secret"),
                    "history a")
                .store();

    assertThat(local.servers().getFirst().endpoint())
        .isEqualTo(URI.create("http://127.0.0.1:2379"));
    assertThat(named.servers())
        .extracting(server -> server.endpoint().toString())
        .containsExactly("http://one:1", "http://two:2");
    assertThat(named.servers().getFirst().user()).isEqualTo("me:secret");
  }

  @Test
  void dataDirFlagSelectsLocalDatabase() throws UsageException {
    assertThat(parse("deleted --data-dir d").store())
        .isEqualTo(new Inspection.Store.InDatabase(new Endpoint.Sqlite(Path.of("d", "rowan.db"))));
  }

  @ParameterizedTest
  @CsvSource({
    "history, history needs a key",
    "show, show needs a key",
    "show a --at noon, '\"noon\" is not a time like 2026-12-18T03:10:00Z'",
    "show a --at 0, '\"0\" is not a time'",
    "show a --at=-2h, '\"-2h\" is not a time'",
    "show a --at=1d-1h, '\"1d-1h\" is not a time'",
    "show a --at 2999-01-01T00:00:00Z, 2999-01-01T00:00:00Z is in the future",
    "history a --output manifest, '\"manifest\" is not one of text, yaml, json'",
    "history a --data-dir d --user me:x, --user is for a running server",
    "history a --cert c, --cert and --key must be used together",
    "history a --endpoints sqlite:///a, 'to read a database, use --endpoint'",
    "deleted a/b c, unexpected argument"
  })
  void invalidArgumentsAreRejectedWithExplanation(String line, String message) {
    assertThatThrownBy(() -> parse(line))
        .isInstanceOf(UsageException.class)
        .message()
        .containsIgnoringCase(message);
  }

  @Test
  void rowanSpecificFlagsCanBeSetThroughEnvironmentVariables() throws UsageException {
    var serve =
        (Invocation.Serve)
            CommandLine.parse(
                List.of(),
                Map.of("ROWAN_HISTORY_RETENTION", "24h", "ROWAN_ENABLE_CONSOLE", "true"),
                false);
    var history = Objects.requireNonNull(serve.config().store().history());

    assertThat(serve.config().isOn(Flag.ENABLE_CONSOLE)).isTrue();
    assertThat(history.retention()).hasHours(24);
    assertThat(history.quotaBytes()).isEqualTo(2L << 30);
    assertThat(history.excludedWith(ByteString.copyFromUtf8("/registry/")))
        .map(ByteString::toStringUtf8)
        .containsExactly(
            "/registry/events/",
            "/registry/leases/",
            "/registry/masterleases/",
            "/registry/peerserverleases/");
    assertThatThrownBy(() ->
            CommandLine.parse(
                List.of(),
                Map.of("ROWAN_HISTORY_RETENTION", "24h", "ETCD_HISTORY_RETENTION", "1h"),
                false))
        .hasMessageContaining("ETCD_HISTORY_RETENTION and ROWAN_HISTORY_RETENTION differ");
  }

  @Test
  void historyFlagsHaveNoEffectWithoutRetention() throws UsageException {
    var serve =
        (Invocation.Serve) CommandLine.parse(List.of("--history-quota-bytes=1"), Map.of(), false);

    assertThat(serve.config().store().history()).isNull();
    assertThat(serve.notes())
        .extracting(Flags.Note::message)
        .contains("this flag has no effect without --history-retention");
  }
}
