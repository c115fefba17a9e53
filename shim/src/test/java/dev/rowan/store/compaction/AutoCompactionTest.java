package dev.rowan.store.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.proto.etcdserverpb.CompactionResponse;
import dev.rowan.store.model.Retention;
import dev.rowan.store.request.Command;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests automatic compaction (CFG-3) with a manual clock. */
class AutoCompactionTest {
  private final List<Long> compacted = new ArrayList<>();
  private @Nullable EtcdError rejection;
  private @Nullable StreamObserver<CompactionResponse> unanswered;
  private boolean answers = true;
  private boolean leads = true;
  private long revision = 1;
  private long nanos = 5_000_000_000L;

  @Test
  void unlimitedRetentionDisablesAutoCompaction() {
    assertThat(
            AutoCompaction.of(
                new Retention.Everything(), () -> 1, () -> 1, () -> true, this::compact))
        .isEmpty();
  }

  @Test
  void checkIntervalIsOneTenthOfPeriodButAtMostSixMinutes() {
    assertThat(periodic(Duration.ofHours(24)).period()).isEqualTo(Duration.ofMinutes(6));
    assertThat(periodic(Duration.ofHours(1)).period()).isEqualTo(Duration.ofMinutes(6));
    assertThat(periodic(Duration.ofMinutes(59)).period()).isEqualTo(Duration.ofSeconds(354));
    assertThat(periodic(Duration.ofSeconds(5)).period()).isEqualTo(Duration.ofMillis(500));
  }

  /**
   * The store is at revision k + 1 in step k, so a revision number shows when that revision was
   * written.
   */
  @Test
  void shortRetentionCompactsOncePerRetentionPeriod() {
    AutoCompaction auto = periodic(Duration.ofMinutes(10));

    assertThat(steps(auto, 9)).isEmpty();
    assertThat(steps(auto, 1)).containsExactly(1L);
    assertThat(steps(auto, 9)).isEmpty();
    assertThat(steps(auto, 1)).containsExactly(10L);
    assertThat(steps(auto, 10)).containsExactly(20L);
  }

  @Test
  void nonLeaderTracksScheduleAndCompactsOnBecomingLeader() {
    AutoCompaction auto = periodic(Duration.ofMinutes(10));
    leads = false;
    assertThat(steps(auto, 25)).isEmpty();
    leads = true;

    assertThat(steps(auto, 1)).containsExactly(16L);
  }

  @Test
  void longRetentionCompactsHourlyAfterFirstPeriod() {
    AutoCompaction auto = periodic(Duration.ofHours(5));

    assertThat(steps(auto, 49)).isEmpty();
    assertThat(steps(auto, 1)).containsExactly(1L);
    assertThat(steps(auto, 9)).isEmpty();
    assertThat(steps(auto, 1)).containsExactly(10L);
    assertThat(steps(auto, 100)).hasSize(10).endsWith(110L);
  }

  @Test
  void failedCompactionIsRetriedAtNextStepWithUpdatedRevision() {
    AutoCompaction auto = periodic(Duration.ofHours(1));
    rejection = EtcdError.TIMED_OUT;

    assertThat(steps(auto, 12)).containsExactly(1L, 1L, 2L);
    rejection = null;
    assertThat(steps(auto, 1)).containsExactly(3L);
    assertThat(steps(auto, 9)).isEmpty();
    assertThat(steps(auto, 1)).containsExactly(13L);
  }

  /** Another instance that shares the database may have compacted first. */
  @Test
  void alreadyCompactedErrorIsTreatedAsSuccess() {
    AutoCompaction auto = periodic(Duration.ofHours(1));
    rejection = EtcdError.COMPACTED;

    assertThat(steps(auto, 19)).containsExactly(1L);
    assertThat(steps(auto, 1)).containsExactly(10L);
  }

  @Test
  void unchangedRevisionIsNotCompactedAgain() {
    AutoCompaction auto = periodic(Duration.ofHours(1));
    assertThat(steps(auto, 10)).containsExactly(1L);

    for (int i = 0; i < 50; i++) {
      nanos += auto.period().toNanos();
      auto.step();
    }

    assertThat(compacted).containsExactly(1L, 10L, revision);
  }

  @Test
  void noCompactionStartsWhileAnotherIsInProgress() {
    AutoCompaction auto = periodic(Duration.ofHours(1));
    answers = false;

    assertThat(steps(auto, 15)).containsExactly(1L);
    answers = true;
    Objects.requireNonNull(unanswered).onNext(CompactionResponse.getDefaultInstance());
    assertThat(steps(auto, 4)).isEmpty();
    assertThat(steps(auto, 1)).containsExactly(10L);
  }

  @Test
  void revisionModeRetainsLatestRevisionsAndRunsEveryFiveMinutes() {
    AutoCompaction auto = begin(new Retention.Revisions(100));

    assertThat(auto.period()).isEqualTo(Duration.ofMinutes(5));
    assertThat(stepAt(auto, 100)).isEmpty();
    assertThat(stepAt(auto, 110)).containsExactly(10L);
    assertThat(stepAt(auto, 110)).isEmpty();
    rejection = EtcdError.TIMED_OUT;
    assertThat(stepAt(auto, 111)).containsExactly(11L);
    rejection = EtcdError.COMPACTED;
    assertThat(stepAt(auto, 111)).containsExactly(11L);
    assertThat(stepAt(auto, 111)).isEmpty();
  }

  private List<Long> stepAt(AutoCompaction auto, long newest) {
    revision = newest - 1;
    return steps(auto, 1);
  }

  private AutoCompaction periodic(Duration period) {
    return begin(new Retention.Period(period));
  }

  private AutoCompaction begin(Retention retention) {
    return AutoCompaction.of(retention, () -> revision, () -> nanos, () -> leads, this::compact)
        .orElseThrow();
  }

  private void compact(Command.Compact command, StreamObserver<CompactionResponse> reply) {
    compacted.add(command.request().getRevision());
    if (!answers) {
      unanswered = reply;
    } else if (rejection != null) {
      reply.onError(rejection.exception());
    } else {
      reply.onNext(CompactionResponse.getDefaultInstance());
      reply.onCompleted();
    }
  }

  /**
   * Runs the given number of steps, incrementing the revision before each. Returns the revisions at
   * which compactions were requested.
   */
  private List<Long> steps(AutoCompaction auto, int steps) {
    int before = compacted.size();
    for (int i = 0; i < steps; i++) {
      nanos += auto.period().toNanos();
      revision++;
      auto.step();
    }
    return List.copyOf(compacted.subList(before, compacted.size()));
  }
}
