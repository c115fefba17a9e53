package dev.rowan.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.server.config.Arguments;
import dev.rowan.server.config.FlagType;
import dev.rowan.server.config.UsageException;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PointInTimeArgumentTest {
  private static final ZonedDateTime NOW =
      ZonedDateTime.parse("2026-12-26T12:00:00+01:00[Europe/Berlin]");

  private static Moment parse(String text) throws UsageException {
    Arguments.KnownFlags flags = (_, _) -> FlagType.ANY;
    return PointInTimeArgument.parse(
        Objects.requireNonNull(Arguments.read(List.of("--at=" + text), flags).flags().get("at")),
        NOW);
  }

  @ParameterizedTest
  @CsvSource({
    "2026-12-25T23:28:00Z, 2026-12-25T23:28:00Z",
    "2026-12-25 23:28:00, 2026-12-25T22:28:00.999Z",
    "2026-12-25T23:28, 2026-12-25T22:28:00Z",
    "2026-12-25 23:28:00 UTC, 2026-12-25T23:28:00.999Z",
    "2026-12-25 23:28:00 UTC−3:30, 2026-12-26T02:58:00.999Z",
    "2026-12-25 23:28:00.25+0200, 2026-12-25T21:28:00.250Z",
    "2026-07-01, 2026-06-30T22:00:00Z",
    "9:30, 2026-12-26T08:30:00Z",
    "Yesterday, 2026-12-24T23:00:00Z",
    "yesterday 23:28, 2026-12-25T22:28:00Z",
    "now, 2026-12-26T11:00:00Z",
    "2h ago, 2026-12-26T09:00:00Z",
    "1h30m, 2026-12-26T09:30:00Z",
    "5 minutes ago, 2026-12-26T10:55:00Z",
    "an hour ago, 2026-12-26T10:00:00Z",
    "1w, 2026-12-19T11:00:00Z"
  })
  void commonTimeFormatsAreParsed(String text, Instant time) throws Exception {
    assertThat(Instant.ofEpochMilli(parse(text).getTimeMs())).isEqualTo(time);
  }

  @ParameterizedTest
  @ValueSource(strings = {"1234", "1,234"})
  void plainNumberIsParsedAsRevision(String text) throws Exception {
    assertThat(parse(text).getRevision()).isEqualTo(1234);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "ago",
        "0s",
        "utc",
        "2026-13-01",
        "25:00",
        "12/25/2026",
        "23:28",
        "2 months ago",
        "2026-12-25-05"
      })
  void malformedAndFutureTimesAreRejected(String text) {
    assertThatThrownBy(() -> parse(text))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining("--at");
  }

  @Test
  void unquotedTimeIsJoinedIntoOneArgument() {
    assertThat(
            PointInTimeArgument.joined(
                List.of(
                    "--since",
                    "2",
                    "hours",
                    "ago",
                    "--until=2026-12-25",
                    "23:28",
                    "key",
                    "--at",
                    "5",
                    "m")))
        .containsExactly("--since=2 hours ago", "--until=2026-12-25 23:28", "key", "--at=5", "m");
  }
}
