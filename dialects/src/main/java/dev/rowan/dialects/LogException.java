package dev.rowan.dialects;

import java.sql.SQLTransientException;
import org.jspecify.annotations.Nullable;

/** A failed log operation. Each subclass requires a different reaction from the caller. */
public abstract sealed class LogException extends Exception {
  private static final long serialVersionUID = 1;

  private LogException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  /**
   * Another instance appended first, so this append had no effect. Read that instance's batch and
   * retry.
   */
  public static final class Conflict extends LogException {
    private static final long serialVersionUID = 1;

    public Conflict(String message) {
      super(message, null);
    }
  }

  /**
   * The database is unreachable, or is temporarily rejecting requests. Nothing was appended. Retry
   * later.
   */
  public static sealed class Unavailable extends LogException {
    private static final long serialVersionUID = 1;

    public Unavailable(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /**
   * The connection was lost before the database responded. The batch may already be in the log, or
   * may be committed shortly. Retry the same batch until the outcome is known.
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

  /** Some changes were pruned before the caller could read them. The caller must reload the log. */
  public static final class Pruned extends LogException {
    private static final long serialVersionUID = 1;

    public Pruned(String message) {
      super(message, null);
    }
  }

  /**
   * The store is damaged, or doesn't belong to Rowan. The caller must stop, because none of the
   * data can be trusted.
   */
  public static sealed class Corrupt extends LogException {
    private static final long serialVersionUID = 1;

    public Corrupt(String message, @Nullable Throwable cause) {
      super(message, cause);
    }
  }

  /**
   * A call reached a different database server than the expected one, and had no effect. The new
   * server may be missing commits, so the store must recover before it uses the log again.
   */
  public static final class ServerChanged extends Unavailable {
    private static final long serialVersionUID = 1;

    public ServerChanged(String message) {
      super(message, new SQLTransientException(message));
    }
  }

  /** The log has lost a batch that the caller has already seen. A store can recover from this. */
  public static final class Rewound extends Corrupt {
    private static final long serialVersionUID = 1;

    public Rewound(String message) {
      super(message, null);
    }
  }

  /** The store that the caller was using has disappeared from the database. */
  public static final class Vanished extends Corrupt {
    private static final long serialVersionUID = 1;

    public Vanished(String message) {
      super(message, null);
    }
  }
}
