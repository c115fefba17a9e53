package dev.rowan.telemetry.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.spi.FilterReply;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.slf4j.event.KeyValuePair;

class RepeatedWarningsTest {
  private final AtomicLong nanos = new AtomicLong();
  private final RepeatedWarnings filter = new RepeatedWarnings(nanos::get);

  @Test
  void warningsThatDifferOnlyInNumbersAreLimitedAndCounted() {
    assertThat(passing(290, i -> event(Level.WARN, "127.0.0.1:" + i)))
        .isEqualTo(RepeatedWarnings.LINES_MAX);

    nanos.addAndGet(RepeatedWarnings.WINDOW.toNanos());
    LoggingEvent next = event(Level.WARN, "127.0.0.1:1");

    assertThat(filter.decide(next)).isEqualTo(FilterReply.NEUTRAL);
    assertThat(next.getKeyValuePairs()).contains(new KeyValuePair("repeatsDropped", 280L));
  }

  @Test
  void warningsAboutDifferentSubjectsAreAllLogged() {
    assertThat(passing(26, i -> event(Level.WARN, "--flag-" + (char) ('a' + i)))).isEqualTo(26);
  }

  @Test
  void errorsAreNeverDropped() {
    assertThat(passing(50, _ -> event(Level.ERROR, "same"))).isEqualTo(50);
  }

  private long passing(int count, IntFunction<LoggingEvent> events) {
    return IntStream.range(0, count)
        .mapToObj(events)
        .filter(event -> filter.decide(event) != FilterReply.DENY)
        .count();
  }

  private static LoggingEvent event(Level level, String subject) {
    LoggingEvent event = new LoggingEvent();
    event.setLevel(level);
    event.setLoggerName("test");
    event.setMessage("something failed");
    event.addKeyValuePair(new KeyValuePair("subject", subject));
    return event;
  }
}
