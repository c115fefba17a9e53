package dev.rowan.harness;

import org.opentest4j.TestAbortedException;

/** Decides what becomes of a test whose program is missing. */
public final class Required {
  private Required() {}

  /**
   * The exception that ends such a test: it fails under {@code -Pfull}, and is skipped otherwise.
   */
  public static RuntimeException missing(String problem) {
    return Boolean.getBoolean("rowan.full")
        ? new IllegalStateException(problem)
        : new TestAbortedException(problem);
  }
}
