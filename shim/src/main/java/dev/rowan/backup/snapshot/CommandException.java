package dev.rowan.backup.snapshot;

import org.jspecify.annotations.Nullable;

/** A snapshot, copy or import failed. The message tells the user why, in one line. */
public final class CommandException extends Exception {
  private static final long serialVersionUID = 1;

  public CommandException(String message) {
    this(message, null);
  }

  public CommandException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
