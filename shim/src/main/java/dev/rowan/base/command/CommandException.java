package dev.rowan.base.command;

import dev.rowan.dialects.LogException;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when a snapshot, copy or import fails. The message explains the cause to the user in one
 * line.
 */
public sealed class CommandException extends Exception {
  private static final long serialVersionUID = 1;

  public CommandException(String message) {
    this(message, null);
  }

  public CommandException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  /** Thrown when a store was loaded, but its database failed before the store could be verified. */
  public static final class Unverified extends CommandException {
    private static final long serialVersionUID = 1;

    public final LogException failure;

    public Unverified(String message, LogException failure) {
      super(message, failure);
      this.failure = failure;
    }
  }
}
