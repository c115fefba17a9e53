package dev.rowan.store.maintenance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

class LongTasksTest {
  private static final int WAITING_MAX = 100;

  private final Queue<Runnable> readers = new ArrayDeque<>();
  private final LongTasks tasks = new LongTasks(readers::add);
  private final List<Integer> done = new ArrayList<>();

  private void runReader() {
    readers.remove().run();
  }

  @Test
  void singleReaderThreadRunsQueuedTasksInOrder() {
    for (int i = 0; i < 3; i++) {
      int number = i;
      tasks.execute(() -> done.add(number));
    }

    assertThat(readers).hasSize(1);
    runReader();
    assertThat(done).containsExactly(0, 1, 2);
    tasks.execute(() -> done.add(3));
    runReader();
    assertThat(done).containsExactly(0, 1, 2, 3);
  }

  /**
   * A compaction's hash is computed before the hashes that clients request, because pruning has to
   * wait for it (M-5).
   */
  @Test
  void urgentTasksRunBeforeOrdinaryTasks() {
    tasks.execute(() -> tasks.execute(() -> done.add(4)));
    tasks.execute(() -> done.add(3));
    tasks.executeFirst(() -> done.add(1));
    tasks.executeFirst(() -> done.add(2));

    runReader();

    assertThat(done).containsExactly(1, 2, 3, 4);
  }

  @Test
  void failedTaskDoesNotBlockTheNextTask() {
    tasks.execute(() -> {
      throw new IllegalStateException("expected by the test");
    });
    tasks.execute(() -> done.add(1));

    runReader();

    assertThat(done).containsExactly(1);
  }

  @Test
  void taskIsRejectedWhenQueueIsFull() {
    for (int i = 0; i < WAITING_MAX; i++) {
      tasks.execute(() -> done.add(0));
    }

    assertThatThrownBy(() -> tasks.execute(() -> done.add(0)))
        .isInstanceOf(RejectedExecutionException.class);
    runReader();
    assertThat(done).hasSize(WAITING_MAX);
  }

  @Test
  void rejectedTaskDoesNotBlockTheNextTask() {
    List<Runnable> accepted = new ArrayList<>();
    boolean[] reject = {true};
    LongTasks rejected =
        new LongTasks(task -> {
          if (reject[0]) {
            throw new RejectedExecutionException();
          }
          accepted.add(task);
        });

    assertThatThrownBy(() -> rejected.execute(() -> done.add(0)))
        .isInstanceOf(RejectedExecutionException.class);
    reject[0] = false;
    rejected.execute(() -> done.add(1));
    accepted.forEach(Runnable::run);

    assertThat(done).containsExactly(1);
  }
}
