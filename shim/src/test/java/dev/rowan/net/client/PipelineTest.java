package dev.rowan.net.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.rowan.base.command.CommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

final class PipelineTest {
  private final List<String> handled = new ArrayList<>();

  @Test
  void callsOverlapAndTheirResultsKeepTheirOrder() throws CommandException {
    var secondRan = new CountDownLatch(1);
    try (Pipeline calls = new Pipeline()) {
      calls.start(
          1,
          () -> {
            Uninterruptibles.awaitUninterruptibly(secondRan);
            return () -> handled.add("first");
          });
      calls.start(
          1,
          () -> {
            secondRan.countDown();
            return () -> handled.add("second");
          });
    }

    assertThat(handled).containsExactly("first", "second");
  }

  @Test
  void largeCallWaitsForTheEarlierOnes() throws CommandException {
    try (Pipeline calls = new Pipeline()) {
      calls.start(1, () -> () -> handled.add("small"));
      calls.start(1_500_000, () -> () -> handled.add("large"));

      assertThat(handled).containsExactly("small");
    }
  }

  @Test
  void callsThatSucceedAfterAFailureAreStillReported() throws CommandException {
    Pipeline calls = new Pipeline();
    for (String name : List.of("refused", "also refused")) {
      calls.start(
          1,
          () -> {
            throw new CommandException(name);
          });
    }
    calls.start(1, () -> () -> handled.add("written"));

    assertThatThrownBy(calls::close).hasMessage("refused");
    assertThat(handled).containsExactly("written");
  }
}
