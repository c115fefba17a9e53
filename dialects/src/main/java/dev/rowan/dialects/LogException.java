package dev.rowan.dialects;

import org.jspecify.annotations.Nullable;

/** A failure of the log. There is one subclass for each reaction of the caller. */
public abstract sealed class LogException extends Exception {
  private static final long serialVersionUID = 1;

  private LogException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  /**
   * Another instance appended first, and this append did nothing. Read the other batch and try
   * again.
   */
  public static final class Conflict extends LogException {
    private static final long serialVersionUID = 1;

    public Conflict(String message) {
      super(message, null);
    }
  }

  /**
   * The database cannot be reached, or rejects for the moment. Nothing was appended. Try again
   * later.
   */
  public static final class Unavailable extends LogException {
    private static final long serialVersionUID = 1;

    public Unavailable(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /**
   * The connection was lost before the database answered. The batch may be in the log, or get there
   * in a moment. Append the same batch again until the outcome is known.
   */
  public static final class UnknownOutcome extends LogException {
    private static final long serialVersionUID = 1;

    public UnknownOutcome(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /**
   * The database can't store something in the batch, and would reject it again. Nothing was
   * appended.
   */
  public static final class Rejected extends LogException {
    private static final long serialVersionUID = 1;

    public Rejected(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /** The database has no space left; nothing was appended. */
  public static final class Full extends LogException {
    private static final long serialVersionUID = 1;

    public Full(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /**
   * Some changes after the known head were pruned before the caller read them. Load the log again.
   */
  public static final class Pruned extends LogException {
    private static final long serialVersionUID = 1;

    public Pruned(String message) {
      super(message, null);
    }
  }

  /**
   * The store is damaged, isn't Rowan's, or went backwards. Stop: none of its data can be trusted.
   */
  public static final class Corrupt extends LogException {
    private static final long serialVersionUID = 1;

    public Corrupt(String message, @Nullable Throwable cause) {
      super(message, cause);
    }
  }
}
