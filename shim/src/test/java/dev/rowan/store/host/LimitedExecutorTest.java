package dev.rowan.store.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

final class LimitedExecutorTest {
  private final List<Runnable> threads = new ArrayList<>();
  private final LimitedExecutor limited = new LimitedExecutor(threads::add, 2, 2);
  private final List<String> ran = new ArrayList<>();

  private void execute(String... names) {
    for (String name : names) {
      limited.execute(() -> ran.add(name));
    }
  }

  @Test
  void tasksOverTheLimitRunInOrderOnTheFirstFreeThread() {
    execute("a", "b", "c", "d");
    assertThat(threads).hasSize(2);

    threads.getLast().run();

    assertThat(ran).containsExactly("b", "c", "d");
    execute("e");
    assertThat(threads).hasSize(3);
  }

  @Test
  void taskIsRejectedWhenQueueIsFull() {
    execute("a", "b", "c", "d");

    assertThatThrownBy(() -> execute("e")).isInstanceOf(RejectedExecutionException.class);
  }

  @Test
  void failedTaskIsReportedAndQueuedTasksStillRun() throws InterruptedException {
    var failure = new IllegalStateException("failed");
    limited.execute(() -> {
      throw failure;
    });
    execute("b", "c");
    List<Throwable> reported = new ArrayList<>();

    Thread.ofPlatform()
        .uncaughtExceptionHandler((_, e) -> reported.add(e))
        .start(threads.getFirst())
        .join();

    assertThat(reported).containsExactly(failure);
    assertThat(ran).containsExactly("c");
  }
}
