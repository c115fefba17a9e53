package dev.rowan.raft;

import java.nio.file.Path;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/** The base class of the errors that a Raft member reports. */
public abstract sealed class RaftException extends Exception {

  private RaftException(String message) {
    super(message);
  }

  private RaftException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  /** The listen address is in use, or doesn't belong to this host. */
  public static final class AddressUnusable extends RaftException {
    public AddressUnusable(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /**
   * The log directory belongs to another cluster or member, or it isn't known which member it
   * belongs to.
   */
  public static final class WrongDirectory extends RaftException {
    public WrongDirectory(String message) {
      super(message);
    }
  }

  /** A Raft log file is missing or damaged. No files were modified. */
  public static final class DamagedLog extends RaftException {
    private final Path file;

    public DamagedLog(Path file, String message) {
      super(file + ": " + message);
      this.file = file;
    }

    public Path file() {
      return file;
    }
  }

  /** The member failed to start, for a reason that no other exception covers. */
  public static final class NotStarted extends RaftException {
    public NotStarted(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /** The request had no effect and never will, so it is safe to retry. */
  public abstract static sealed class NotDone extends RaftException {
    private NotDone(String message) {
      super(message);
    }

    /** Returns whether a future failed with this kind of exception, possibly wrapped. */
    public static boolean isCauseOf(Throwable thrown) {
      boolean wrapped =
          thrown instanceof CompletionException || thrown instanceof ExecutionException;
      return (wrapped ? thrown.getCause() : thrown) instanceof NotDone;
    }
  }

  /** Too many requests are already pending. */
  public static final class Busy extends NotDone {
    public Busy(String message) {
      super(message);
    }
  }

  /**
   * This member isn't the leader, or lost its leadership before the entry was replicated to a
   * majority.
   */
  public static final class NotProposed extends NotDone {
    public NotProposed(String message) {
      super(message);
    }
  }

  /**
   * The outcome of a proposal or call is unknown. It may have been executed already or may be
   * executed later, but never more than once.
   */
  public static final class UnknownOutcome extends RaftException {
    public UnknownOutcome(String message) {
      super(message);
    }
  }

  /** The called member was unreachable, or isn't ready. */
  public static final class NotSent extends NotDone {
    public NotSent(String message) {
      super(message);
    }
  }

  /**
   * No member responded at the address, because the address is unreachable, another program is
   * listening there, or the member isn't ready yet.
   */
  public static final class NotDiscovered extends RaftException {
    public NotDiscovered(String message, @Nullable Throwable cause) {
      super(message, cause);
    }
  }

  /** No leader responded before the timeout. */
  public static final class NoLeader extends RaftException {
    public NoLeader(String message) {
      super(message);
    }
  }

  /** The membership change was rejected, and nothing was changed. */
  public static final class ChangeRejected extends RaftException {
    public ChangeRejected(String message) {
      super(message);
    }
  }

  /** The member is stopped. */
  public static final class Stopped extends NotDone {
    public Stopped() {
      super("the member is stopped");
    }
  }
}
