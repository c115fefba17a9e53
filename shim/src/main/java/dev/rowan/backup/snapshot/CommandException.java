package dev.rowan.backup.snapshot;

import dev.rowan.dialects.LogException;
import org.jspecify.annotations.Nullable;

/** A snapshot, copy or import failed. The message tells the user why, in one line. */
public sealed class CommandException extends Exception {
  private static final long serialVersionUID = 1;

  public CommandException(String message) {
    this(message, null);
  }

  public CommandException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  /** A store was filled, but its database failed before the store was compared. */
  public static final class Unverified extends CommandException {
    private static final long serialVersionUID = 1;

    public final LogException failure;

    Unverified(String message, LogException failure) {
      super(message, failure);
      this.failure = failure;
    }
  }
}
