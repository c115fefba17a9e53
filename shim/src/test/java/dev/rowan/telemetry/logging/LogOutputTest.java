package dev.rowan.telemetry.logging;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.LoggingEvent;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import org.junit.jupiter.api.Test;

final class LogOutputTest {
  @Test
  void blockedOutputKeepsLinesInOrderAndReportsDroppedOnes() throws IOException {
    Pipe pipe = Pipe.open();
    try (var sink = Channels.newOutputStream(pipe.sink());
        var reader = new BufferedReader(Channels.newReader(pipe.source(), UTF_8))) {
      var output = new LogOutput(sink, new LogLines(false));
      String largerThanPipe = "x".repeat(2 << 20);
      output.append(event(largerThanPipe));
      // Once the first character arrives, that line has left the queue.
      assertThat(reader.read()).isPositive();

      for (int i = 0; i < LogOutput.QUEUED_LINES_MAX + 7; i++) {
        output.append(event("line " + i));
      }

      assertThat(reader.readLine()).endsWith(largerThanPipe);
      for (int i = 0; i < LogOutput.QUEUED_LINES_MAX; i++) {
        assertThat(reader.readLine()).endsWith("line " + i);
      }
      assertThat(reader.readLine()).contains("dropped log lines").endsWith("lines=7");
      output.append(event("later"));
      assertThat(reader.readLine()).endsWith("later");
      output.stop();
    }
  }

  private static LoggingEvent event(String message) {
    var event = new LoggingEvent();
    event.setLevel(Level.INFO);
    event.setMessage(message);
    return event;
  }
}
