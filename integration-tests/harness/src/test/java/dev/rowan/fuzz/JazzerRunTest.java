package dev.rowan.fuzz;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.rowan.harness.Suite;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

/** Tests that a fuzzing run detects each kind of failure, and reports the input that caused it. */
@Suite.Fuzz
class JazzerRunTest {
  private static final Duration LONG_TIMEOUT = Duration.ofSeconds(20);

  @Test
  void undocumentedErrorIsFoundByMutationAndCanBeReplayed() {
    JazzerRun jazzer = new JazzerRun(new Throwing(), LONG_TIMEOUT);

    Throwable failure = catchThrowable(() -> jazzer.fuzz(1, Duration.ofMinutes(2)));

    assertThat(failure).hasMessageContaining("IllegalStateException: planted");
    Path input = input(failure);
    assertThat(input).content(StandardCharsets.ISO_8859_1).contains("token");
    assertThatThrownBy(() -> jazzer.replay(input))
        .hasMessageContaining("IllegalStateException: planted");
  }

  @Test
  void savedInputThatExceedsMemoryLimitIsReported() {
    JazzerRun jazzer = new JazzerRun(new Greedy(), LONG_TIMEOUT);

    Throwable failure = catchThrowable(() -> jazzer.fuzz(1, Duration.ofMinutes(2)));

    assertThat(failure).hasMessageContaining("of memory");
    assertThat(input(failure)).hasContent("an input that once failed");
  }

  @Test
  void hangingInputIsReportedWithStackTrace() {
    JazzerRun jazzer = new JazzerRun(new Hanging(), Duration.ofSeconds(1));

    Throwable failure = catchThrowable(() -> jazzer.fuzz(1, Duration.ofMinutes(2)));

    assertThat(failure).hasMessageContainingAll("timeout", "Hanging.read");
    assertThat(input(failure)).exists();
  }

  private static Path input(Throwable failure) {
    String option = "-Drowan.fuzz.input=";
    String advice = String.valueOf(failure.getMessage()).lines().findFirst().orElseThrow();
    assertThat(advice).contains(option);
    return Path.of(advice.substring(advice.indexOf(option) + option.length()));
  }

  /**
   * A fuzz target that throws if the input contains a certain token. None of its sample inputs
   * contains that token.
   */
  private static final class Throwing extends FuzzContract {
    @Override
    protected List<String> tokens() {
      return List.of("token");
    }

    @Override
    protected void read(byte[] input) {
      if (new String(input, StandardCharsets.ISO_8859_1).contains("token")) {
        throw new IllegalStateException("planted");
      }
    }
  }

  /**
   * A fuzz target that exceeds the memory limit when given the saved input in the resource
   * directory {@code GreedyInputs}.
   */
  private static final class Greedy extends FuzzContract {
    @Override
    protected void read(byte[] input) {
      if (new String(input, StandardCharsets.ISO_8859_1).contains("once failed")) {
        var _ = " ".repeat(20 << 20);
      }
    }
  }

  private static final class Hanging extends FuzzContract {
    @Override
    protected void read(byte[] input) {
      while (input.length > 0) {
        LockSupport.park();
      }
    }
  }
}
