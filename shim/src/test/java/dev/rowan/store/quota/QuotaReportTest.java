package dev.rowan.store.quota;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.dialects.RowId;
import dev.rowan.proto.rowanpb.QuotaState;
import dev.rowan.store.index.KeyIndex;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.assertj.core.data.Percentage;
import org.junit.jupiter.api.Test;

final class QuotaReportTest {
  private static final int MB = 1_000_000;

  private final KeyIndex index = new KeyIndex();
  private long revision = 1;
  private long nanos;
  private long overheadBytes;
  private final QuotaReport report =
      new QuotaReport(
          1_000 * MB,
          null,
          () -> true,
          index,
          () -> index.view().bytes().kept() + overheadBytes,
          () -> nanos);

  private void put(String key, int valueBytes) {
    index.put(key.getBytes(StandardCharsets.UTF_8), RowId.first(++revision), 0, valueBytes);
    index.publish(revision, -1, revision);
  }

  /**
   * Simulates a pod that is rewritten in every sampling period, in a store that is compacted every
   * five minutes.
   */
  private void run(int periods, IntConsumer other) {
    byte[] pod = "/registry/pods/default/web".getBytes(StandardCharsets.UTF_8);
    for (int period = 0; period < periods; period++) {
      if (period % 10 == 0) {
        index.forget(pod, revision);
      }
      put("/registry/pods/default/web", 20 * MB);
      other.accept(period);
      nanos += QuotaReport.PERIOD.toNanos();
      report.sample();
    }
  }

  @Test
  void churnBetweenCompactionsIsNotReportedAsGrowth() {
    run(38, _ -> {});

    assertThat(report.state().hasFastest()).isFalse();
  }

  @Test
  void smallPutIntoLargeEmptyTablesIsNotForecastToFillTheStore() {
    overheadBytes = 30 * MB;
    put("/registry/pods/default/web", 100);
    nanos += QuotaReport.PERIOD.toNanos();

    assertThat(report.state().getSecondsLeft())
        .isGreaterThan((double) Duration.ofDays(365).toSeconds());
  }

  @Test
  void ownerThatBecomesLargeEnoughToTrackIsNotChargedItsWholeSize() {
    put("/registry/pods/default/web", 255 * 3 * MB);
    put("/registry/secrets/shop/old", 3 * MB - 1_000);
    report.sample();
    nanos += QuotaReport.PERIOD.toNanos();
    report.sample();

    put("/registry/secrets/shop/new", 3_000);

    assertThat(report.state().getBytesPerSecond()).isBetween(1.0, 110.0);
  }

  @Test
  void steadilyGrowingNamespaceIsReportedDespiteHeavierPodChurn() {
    run(
        40,
        period ->
            IntStream.range(0, 10)
                .forEach(i -> put("/registry/events/shop/" + period + "-" + i, MB)));

    QuotaState state = report.state();

    assertThat(state.getFastest().getPrefix().toStringUtf8()).isEqualTo("/registry/events/shop/");
    assertThat(state.getBytesPerSecond()).isCloseTo(10.0 * MB / 30, Percentage.withPercentage(1));
    assertThat(state.getSecondsLeft())
        .isCloseTo((1_000 - 400 - 220) * 3, Percentage.withPercentage(1));
    assertThat(report.state(_ -> false).hasFastest()).isFalse();
  }
}
