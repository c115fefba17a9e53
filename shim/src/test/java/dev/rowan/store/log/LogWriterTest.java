package dev.rowan.store.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.DatabaseLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.dialects.failover.RewindableLog;
import dev.rowan.store.apply.StoreState;
import dev.rowan.store.commit.InterceptedLog;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.failover.Failover;
import dev.rowan.store.host.Host;
import dev.rowan.store.model.FailoverConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the outcome of each failure in each state of a write. The call after a failure works. */
final class LogWriterTest {
  @TempDir Path directory;

  private final Queue<LogException> thrown = new ArrayDeque<>();

  private enum State {
    FIRST_APPEND,
    AFTER_UNKNOWN_OUTCOME,
    AFTER_UNKNOWN_OUTCOME_WITHOUT_CLIENTS,
    BETWEEN_BATCHES
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # failure      | first       | after unknown | and abandoned | between batches
          Conflict       | Stale       | Unknown       | Unknown       | stops
          Pruned         | Stale       | Unknown       | Unknown       | stops
          Unavailable    | Unavailable | Committed     | Unavailable   | Unavailable
          ServerChanged  | Unavailable | Committed     | Unavailable   | Committed
          Rewound        | Unavailable | Committed     | Unavailable   | Committed
          UnknownOutcome | Committed   | Committed     | Unavailable   | Unavailable
          Full           | Full        | Committed     | Unavailable   | Full
          Rejected       | Refused     | Committed     | Unavailable   | stops
          Corrupt        | stops       | stops         | stops         | stops
          Vanished       | stops       | stops         | stops         | stops
          """)
  void failureHasItsOutcome(
      String failure, String first, String afterUnknown, String abandoned, String between)
      throws Exception {
    assertThat(outcome(State.FIRST_APPEND, failure)).isEqualTo(first);
    assertThat(outcome(State.AFTER_UNKNOWN_OUTCOME, failure)).isEqualTo(afterUnknown);
    assertThat(outcome(State.AFTER_UNKNOWN_OUTCOME_WITHOUT_CLIENTS, failure)).isEqualTo(abandoned);
    assertThat(outcome(State.BETWEEN_BATCHES, failure)).isEqualTo(between);
  }

  private String outcome(State state, String failure) throws Exception {
    if (state != State.FIRST_APPEND && state != State.BETWEEN_BATCHES) {
      thrown.add(Failures.named("UnknownOutcome"));
    }
    thrown.add(Failures.named(failure));
    try (DatabaseLog file = Endpoint.parse("", directory.resolve(state.name())).open(true)) {
      DatabaseLog log = failing(file);
      LogWriter writer = writer(log, (RewindableLog) file);
      Head head = file.head();
      var batch =
          new Batch(
              7,
              head.position(),
              head.token(),
              head.revision(),
              head.compactRevision(),
              List.of(),
              List.of());
      boolean clientsLeave = state == State.AFTER_UNKNOWN_OUTCOME_WITHOUT_CLIENTS;
      writer.beginBatch();
      Outcome outcome;
      try {
        outcome =
            state == State.BETWEEN_BATCHES
                ? writer.run(() -> {
                  log.append(batch);
                  return Outcome.COMMITTED;
                })
                : writer.attempt(
                    () -> writer.append(batch, () -> clientsLeave && thrown.isEmpty()));
      } catch (LogException e) {
        return "stops";
      }
      assertThat(file.head().position() - head.position())
          .isEqualTo(outcome instanceof Outcome.Committed ? 1 : 0);
      return outcome.getClass().getSimpleName();
    }
  }

  private DatabaseLog failing(DatabaseLog file) {
    return InterceptedLog.of((method, arguments) -> {
      if (method.getName().equals("append") && !thrown.isEmpty()) {
        throw thrown.remove();
      }
      return method.invoke(file, arguments);
    });
  }

  private static LogWriter writer(DatabaseLog log, RewindableLog file) throws LogException {
    Host host = SmallStore.host();
    var failover = new Failover(file, FailoverConfig.DEFAULTS, 1, host.memory(), false);
    StoreState state = SmallStore.load(log);
    state.setListener((_, _) -> {});
    var health =
        new LogHealth(log, () -> 1, state.meta().leases(), 2, Duration.ofSeconds(7), host.clock());
    return new LogWriter(log, state, failover, health, host);
  }
}
