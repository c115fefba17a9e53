package dev.rowan.harness;

import org.opentest4j.TestAbortedException;

/** Fails or skips a test if a required binary is unavailable. */
public final class RequiredPrograms {
  private RequiredPrograms() {}

  /**
   * Returns the exception to throw when a binary is missing. The exception fails the test under
   * {@code -Pfull}, which CI uses, and skips the test otherwise.
   */
  public static RuntimeException missing(String problem) {
    return Boolean.getBoolean("rowan.full")
        ? new IllegalStateException(problem)
        : new TestAbortedException(problem);
  }
}
