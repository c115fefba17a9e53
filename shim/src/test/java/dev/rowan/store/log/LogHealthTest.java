package dev.rowan.store.log;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.rowan.store.commit.InterceptedLog;
import dev.rowan.store.lease.Lessor;
import dev.rowan.store.log.LogHealth.Call;
import dev.rowan.telemetry.logging.OutageLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** Tests what follows from each failure of a database server's log. */
final class LogHealthTest {
  private static final long TERM = 2;
  private static final long LEASE = 7;

  /** Longer than the lease's TTL, the request timeout and an instance's TTL. */
  private static final Duration LONG = Duration.ofMinutes(1);

  private long nanos = 1;
  private long revision = 5;
  private final Lessor leases = new Lessor(() -> nanos);
  private final LogHealth health =
      new LogHealth(
          InterceptedLog.ofServer((_, _) -> null),
          () -> revision,
          leases,
          TERM,
          Duration.ofSeconds(7),
          () -> nanos);

  private final Logger outages = (Logger) LoggerFactory.getLogger(OutageLog.class);
  private final ListAppender<ILoggingEvent> lines = new ListAppender<>();

  @BeforeEach
  void grantLeaseAndRecordLog() {
    leases.grant(LEASE, 10, 0);
    outages.setLevel(Level.INFO);
    outages.addAppender(lines);
    lines.start();
  }

  @AfterEach
  void stopRecording() {
    outages.detachAppender(lines);
    outages.setLevel(null);
  }

  private void pass(Duration time) {
    nanos += time.toNanos();
  }

  private boolean leaseSurvivesNextRound() {
    health.roundBegins();
    health.protectLeases(TERM);
    return !leases.expired(requireNonNull(leases.find(LEASE)));
  }

  /** Returns whether the last line about reads or writes reports an outage. */
  private boolean isLogged(String calls) {
    String thread = Thread.currentThread().getName();
    return List.copyOf(lines.list).stream()
        .filter(line -> line.getThreadName().equals(thread))
        .filter(line -> line.getKeyValuePairs().getFirst().value.equals(calls))
        .map(line -> line.getLevel().equals(Level.WARN))
        .reduce(false, (_, last) -> last);
  }

  private String conditions() {
    List<String> found = new ArrayList<>();
    found.add(isLogged("reads") ? "reads" : "");
    found.add(isLogged("writes") ? "writes" : "");
    found.add(health.isMissing() ? "missing" : "");
    found.add(health.isStalled() ? "stalled" : "");
    found.add(health.isOutOfSpace() ? "full" : "");
    found.add(health.needsProbe() ? "probe" : "");
    found.removeIf(String::isEmpty);
    return found.isEmpty() ? "-" : String.join(" ", found);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # failure      | WRITE                        | READ          | POLL    | HEARTBEAT | PRUNING
          Unavailable    | writes missing stalled probe | reads missing | missing | stalled   | writes
          UnknownOutcome | writes stalled probe         | reads         | -       | stalled   | writes
          Full           | writes full probe            | reads         | -       | -         | writes
          Rejected       | writes stalled probe         | reads         | -       | stalled   | writes
          ServerChanged  | writes missing stalled probe | -             | -       | stalled   | -
          Rewound        | writes stalled probe         | -             | -       | stalled   | -
          Conflict       | -                            | -             | -       | stalled   | -
          Pruned         | -                            | -             | -       | stalled   | -
          Corrupt        | -                            | reads         | -       | stalled   | writes
          Vanished       | missing                      | reads missing | missing | stalled   | writes
          """)
  void lastingFailureHasItsConditionsUntilTheLogWorksAgain(
      String failure, String write, String read, String poll, String heartbeat, String pruning) {
    List<String> expected = List.of(write, read, poll, heartbeat, pruning);
    List<String> found = new ArrayList<>();
    for (Call call : Call.values()) {
      health.roundBegins();
      health.failed(call, Failures.named(failure));
      pass(LONG);
      health.failed(call, Failures.named(failure));
      found.add(conditions());

      revision++;
      List.of(Call.values()).forEach(health::succeeded);
      assertThat(conditions()).isEqualTo("-");
      pass(LONG);
    }
    assertThat(found).isEqualTo(expected);
  }

  @Test
  void readsWritesAndHeartbeatsRecoverSeparately() {
    pass(LONG);
    for (Call call : Call.values()) {
      health.failed(call, Failures.named("Unavailable"));
    }

    health.succeeded(Call.WRITE);
    assertThat(conditions()).isEqualTo("reads stalled");

    health.succeeded(Call.HEARTBEAT);
    assertThat(conditions()).isEqualTo("reads");

    health.roundBegins();
    health.failed(Call.WRITE, Failures.named("UnknownOutcome"));
    health.succeeded(Call.READ);
    assertThat(conditions()).isEqualTo("writes probe");
  }

  @Test
  void serverThatRunsOutOfSpaceIsReadyAgain() {
    health.failed(Call.WRITE, Failures.named("UnknownOutcome"));
    pass(LONG);

    health.failed(Call.WRITE, Failures.named("Full"));

    assertThat(conditions()).isEqualTo("writes full probe");
  }

  @Test
  void oneProbeAtATimeIsQueuedWhileWritesFail() {
    List<CompletableFuture<Boolean>> probes = new ArrayList<>();
    Runnable check =
        health.watch(
            () -> false,
            () -> 0,
            () -> {
              probes.add(new CompletableFuture<>());
              return probes.getLast();
            });
    check.run();
    assertThat(probes).isEmpty();

    health.failed(Call.WRITE, Failures.named("Unavailable"));
    check.run();
    check.run();
    assertThat(probes).hasSize(1);

    probes.getLast().complete(true);
    health.succeeded(Call.WRITE);
    check.run();
    assertThat(probes).hasSize(1);
  }

  @Test
  void instanceIsStuckOnlyIfItStaysBehindWithoutAdvancing() {
    var stuck = new AtomicInteger();
    health.whenStuck(stuck::incrementAndGet);
    health.positions(9, 3);
    pass(LogHealth.STUCK_AFTER);
    health.positions(9, 4);
    assertThat(stuck).hasValue(0);

    pass(LogHealth.STUCK_AFTER);
    health.positions(9, 4);

    assertThat(stuck).hasValue(1);
  }

  @Test
  void leasesAreExtendedWhenOperationHangsAndThenFails() {
    health.roundBegins();
    pass(LONG);

    health.failed(Call.WRITE, Failures.named("Unavailable"));
    assertThat(leaseSurvivesNextRound()).isTrue();

    pass(LONG);
    health.succeeded(Call.WRITE);
    assertThat(leaseSurvivesNextRound()).isTrue();
    pass(LONG);
    assertThat(leaseSurvivesNextRound()).isFalse();
  }

  @Test
  void leasesAreExtendedAfterDatabaseReadHangs() {
    health.roundBegins();
    pass(LONG);

    health.roundEnds(true);

    assertThat(leaseSurvivesNextRound()).isTrue();
    assertThat(health.needsProbe()).isTrue();
  }

  @Test
  void leasesAreExtendedUntilUnresponsiveLogResponds() {
    health.pollBegins();
    pass(LONG);
    assertThat(leaseSurvivesNextRound()).isTrue();
    assertThat(health.needsProbe()).isFalse();

    health.succeeded(Call.POLL);
    pass(LONG);

    assertThat(leaseSurvivesNextRound()).isFalse();
  }

  @Test
  void idleTimeDoesNotExtendLeases() {
    health.roundBegins();
    health.roundEnds(true);
    pass(LONG);

    assertThat(leaseSurvivesNextRound()).isFalse();
    assertThat(health.needsProbe()).isFalse();
  }

  /**
   * A former leader never sees the append that ends the outage, and may be re-elected days later.
   */
  @Test
  void outageNoLongerExtendsLeasesOnceInstanceLosesLeadership() {
    health.roundBegins();
    pass(LONG);

    health.roundEnds(false);

    assertThat(health.needsProbe()).isFalse();
    assertThat(leaseSurvivesNextRound()).isFalse();
  }
}
