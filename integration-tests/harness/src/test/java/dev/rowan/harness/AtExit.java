package dev.rowan.harness;

import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import org.slf4j.LoggerFactory;

/**
 * Runs cleanup steps in reverse order when the JVM exits, so that a server stops before its
 * directory is deleted. The JVM's own shutdown hooks can't do this, because their order is
 * unspecified. Thread-safe.
 */
final class AtExit {
  private static final Deque<Runnable> STEPS = new ConcurrentLinkedDeque<>();

  static {
    Runtime.getRuntime().addShutdownHook(new Thread(AtExit::runAll, "test-cleanup"));
  }

  private AtExit() {}

  static void add(Runnable step) {
    STEPS.addFirst(step);
  }

  private static void runAll() {
    for (Runnable step : STEPS) {
      try {
        step.run();
      } catch (RuntimeException e) {
        LoggerFactory.getLogger(AtExit.class).warn("a test's server or directory remains", e);
      }
    }
  }
}
