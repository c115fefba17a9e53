package dev.rowan.features.backup.continuous;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.base.command.Progress;
import dev.rowan.features.backup.archive.Archive;
import dev.rowan.features.backup.archive.ArchiveConfig;
import dev.rowan.features.backup.archive.ArchiveReport;
import dev.rowan.features.backup.archive.ArchiveRestore;
import dev.rowan.features.backup.archive.RestoreChain;
import dev.rowan.features.backup.continuous.SimulatedS3.Refusal;
import dev.rowan.features.backup.snapshot.RevisionBump;
import dev.rowan.harness.Suite;
import dev.rowan.proto.rowanpb.Moment;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests backups through the real S3 client against servers whose responses differ from those of
 * AWS.
 */
@Suite.Backup
final class S3DialectsTest extends BackedUpStores {
  private static final Map<String, String> CREDENTIALS =
      Map.of("aws.accessKeyId", "test", "aws.secretAccessKey", "test");

  private SimulatedS3 s3;

  @BeforeEach
  void startServer() throws IOException {
    CREDENTIALS.forEach(System::setProperty);
    s3 = new SimulatedS3(root());
  }

  @AfterEach
  void stopServer() {
    killAll();
    s3.close();
    CREDENTIALS.keySet().forEach(System::clearProperty);
  }

  @Override
  ArchiveConfig archive() {
    return new ArchiveConfig(s3.config(), keys);
  }

  private void lock(int status, String code) {
    s3.refusals =
        call -> call.exists() && !call.method().equals("GET") ? new Refusal(status, code) : null;
  }

  private static List<String> failing(Machine machine) {
    return machine.archiver.status().state().getFailingList();
  }

  @ParameterizedTest
  @CsvSource({"403, RetentionPolicyNotMet", "409, ObjectLockedByBucketPolicy"})
  void lockedBucketAcceptsBackupsAndIsCleanedUpAfterLockExpires(int status, String code)
      throws Exception {
    lock(status, code);
    Machine first = start("a");
    first.put("a", "1");
    first.tick(3);
    first.kill();

    Machine machine = start("a");
    for (int day = 0; day < 3; day++) {
      machine.put("day", "" + day);
      advanceClock(RETENTION);
      machine.tick(2);
    }

    assertThat(failing(machine)).isEmpty();
    assertThat(generations()).containsExactly(1L, 2L, 3L, 4L, 5L);
    assertThat(restored(null)).isEqualTo(machine.content());
    s3.refusals = _ -> null;
    advanceClock(Duration.ofHours(1));
    machine.tick();
    assertThat(objects("(pulses/|claims/)?000001.*")).isEmpty();
  }

  @Test
  void writerOfLockedBucketIsReplacedOnlyAfterHeartbeatsStop() throws Exception {
    lock(409, "ObjectLockedByBucketPolicy");
    Machine live = start("live");
    restoreInto("spare", null);
    Machine spare = open("spare");

    for (int i = 0; i < 10; i++) {
      live.tick();
      spare.archiver.maintainGenerations();
    }
    assertThat(generations()).containsExactly(1L);

    live.kill();
    spare.put("a", "1");
    spare.tick(14);
    assertThat(restored(null)).isEqualTo(spare.content());
  }

  @Test
  void backupContinuesWhenObjectVersionLimitIsReached() throws Exception {
    start("a").kill();
    s3.refusals =
        call ->
            call.method().equals("PUT") && call.name().equals("alive")
                ? new Refusal(400, "MaxVersionsExceeded")
                : null;

    Machine machine = start("a");
    machine.put("a", "1");
    machine.tick(5);

    assertThat(failing(machine)).isEmpty();
    assertThat(restored(null)).isEqualTo(machine.content());
    assertThat(objects("pulses/.*")).hasSize(2);
  }

  @Test
  void deletionOfAMissingObjectSucceeds() throws Exception {
    s3.refusals =
        call ->
            call.name().matches("000001-.*/ready") && call.method().equals("PUT")
                ? new Refusal(403, "AccessDenied")
                : call.method().equals("DELETE") && !call.exists()
                    ? new Refusal(404, "NoSuchKey")
                    : null;

    Machine machine = start("a");
    machine.tick(2);

    assertThat(failing(machine)).isEmpty();
    assertThat(objects("000001-.*")).isEmpty();
  }

  @Test
  void restoreSucceedsDespiteThrottling() throws Exception {
    Machine machine = start("a");
    // Refuse five requests, which is more than the S3 client's built-in retries can absorb.
    var refused = new AtomicInteger(5);
    s3.refusals =
        call ->
            call.name().endsWith("/snapshot") && refused.getAndDecrement() > 0
                ? new Refusal(429, "TooManyRequests")
                : null;

    assertThat(restored(null)).isEqualTo(machine.content());
  }

  @Test
  void listCommandSucceedsDespiteThrottling() throws Exception {
    var _ = start("a");
    var refused = new AtomicInteger(5);
    s3.refusals = _ -> refused.getAndDecrement() > 0 ? new Refusal(429, "SlowDown") : null;

    assertThat(ArchiveReport.list(archive())).contains("000001-");
  }

  @Test
  void generationThatCannotBeReadIsNotSkippedSilently() throws Exception {
    start("a").kill();
    var _ = start("a");
    Moment moment = time(now);

    s3.refusals =
        call -> call.name().matches("000002-.*/ready") ? new Refusal(429, "SlowDown") : null;
    try (Archive archive = archive().open()) {
      assertThatThrownBy(() -> RestoreChain.find(archive, moment)).hasMessageContaining("429");
      assertThatThrownBy(() -> RestoreChain.find(archive, null)).hasMessageNotContaining("--at");
    }

    s3.refusals =
        call -> call.name().matches("000002-.*/ready") ? new Refusal(403, "AccessDenied") : null;
    var target = new ArchiveRestore.Target(disk("target"), null);
    assertThat(
            ArchiveRestore.restore(archive(), moment, RevisionBump.NONE, target, Progress.IGNORED))
        .contains("a later generation was not considered");
  }

  @Test
  void restoreFailsOnTruncatedListing() throws Exception {
    Machine machine = start("a");
    for (int i = 0; i < 6; i++) {
      machine.put("key" + i, "");
      machine.tick();
    }
    s3.truncatedAfter = 5;

    assertThatThrownBy(() -> restored(null)).hasMessageContaining("truncated a listing");
  }

  @ParameterizedTest
  @ValueSource(ints = {400, 501})
  void backupBeginsOnAServerWithoutConditionalWrites(int status) throws Exception {
    s3.refusals = call -> call.conditional() ? new Refusal(status, "NotImplemented") : null;
    Machine machine = start("a");

    machine.put("a", "1");
    machine.tick(3);

    assertThat(failing(machine)).isEmpty();
    assertThat(restored(null)).isEqualTo(machine.content());
  }
}
