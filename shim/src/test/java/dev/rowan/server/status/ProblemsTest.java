package dev.rowan.server.status;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import dev.rowan.proto.rowanpb.CertificateStatus;
import dev.rowan.proto.rowanpb.Problem;
import dev.rowan.proto.rowanpb.ServerStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProblemsTest {
  private static final long DAY = Duration.ofDays(1).toMillis();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "used_bytes: 80 quota_bytes: 100 |",
        "used_bytes: 81 quota_bytes: 100 | uses 81 B of its quota",
        "used_bytes: 81 |",
        "disk_bytes: 100 disk_free_bytes: 5 |",
        "disk_bytes: 100 disk_free_bytes: 4 | only 4 B of 100 B free",
        "disk_bytes: 1000000000000 disk_free_bytes: 2000000000 |",
        "disk_bytes: 100 out_of_space: true | disk is full",
        "used_bytes: 101 quota_bytes: 100 alarms: 'NOSPACE' | NOSPACE",
        "quota {refused {prefix: '/a/'} limited {prefix: '/a/' bytes: 9 limit_bytes: 9}} | Writes to /a/ are refused",
        "memory {index_bytes: 80 index_max_bytes: 100} |",
        "memory {index_bytes: 81 index_max_bytes: 100} | index uses 81 B of its 100 B of memory",
        "memory {index_bytes: 90 index_max_bytes: 100} alarms: 'NOSPACE' | index has filled its memory",
        "memory {index_bytes: 96 index_max_bytes: 100} quota {full: true} | index has filled its memory",
        "time_ms: 9000 memory {refused_read_ms: 1 refused_read_prefix: '/a/'} | A read of /a/ was refused",
        "time_ms: 9000000 memory {refused_read_ms: 1} |",
        "quota {limited {prefix: '/a/' bytes: 9 limit_bytes: 10}} | of its limit",
        "quota {fastest {prefix: '/a/'} seconds_left: 600} | will fill the store in 10 minutes",
        "quota {fastest {prefix: '/a/'} seconds_left: 4000} |",
        "time_ms: 700000 lost_writes_ms: 100000 | lost acknowledged writes 10 minutes ago",
        "time_ms: 9000000 lost_writes_ms: 100000 |",
        "backup_interval_ms: 10000 backup {writer: true lag_ms: 8000} |",
        "backup_interval_ms: 10000 backup {writer: true lag_ms: 400000} | lacks the writes of the last 6 minutes",
        "time_ms: 200000000 backup {writer: true good_drill_ms: 1} | No test restore",
        "backup_missing: true | has no --backup-url",
        "mode: QUORUM members {id: 'f1' unreachable: true} | f1 has never started",
        "mode: QUORUM members {name: 'b' client_urls: 'u' learner: true} | is a learner",
        "mode: QUORUM members {name: 'b' client_urls: 'u' joining: true} | vote yet",
        "follow {phase: FOLLOWING lag_ms: 100} |",
        "follow {phase: FROZEN} | frozen",
        "follow {source_changed: true} | former source",
      })
  void statusHasAtMostTheExpectedProblem(String text, @Nullable String expected) throws Exception {
    List<Problem> problems = Problems.of(TextFormat.parse(text, ServerStatus.class));

    assertThat(problems)
        .hasSize(expected == null ? 0 : 1)
        .allSatisfy(problem -> {
          assertThat(problem.getSummary()).contains(expected);
          assertThat(problem.getNextStep()).isNotEmpty();
        });
  }

  @ParameterizedTest
  @CsvSource({
    "365, 31,",
    "365, 29, expires in 29 days",
    "90, 29,",
    "90, 17, expires in 17 days",
    "3, 1,",
    "90, -3, expired 3 days ago",
    "90, 93, only becomes valid in 3 days"
  })
  void renewalIsDueLaterForShortLivedCertificates(
      int validDays, int daysLeft, @Nullable String expected) {
    CertificateStatus certificate =
        CertificateStatus.newBuilder()
            .setFlag("--cert-file")
            .setNotBeforeMs((daysLeft - validDays) * DAY)
            .setNotAfterMs(daysLeft * DAY)
            .build();

    assertThat(Problems.of(certificate, 0).map(Problem::getSummary))
        .isEqualTo(
            Optional.ofNullable(expected)
                .map(text -> "The certificate in --cert-file " + text + "."));
  }
}
