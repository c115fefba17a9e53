package dev.rowan.backup.bucket;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The bucket doesn't answer, or refuses a call. The same call may succeed later. */
public final class BucketException extends IOException {
  private static final long serialVersionUID = 1;

  /** What a failure says about a repetition of its call. */
  public enum Kind {
    /** The network or the server has failed, or the server throttles. */
    TEMPORARY,
    /** The object exists, and a lock or a limit of its versions keeps it from being changed. */
    LOCKED,
    /** The call fails until someone changes a permission, a setting or the bucket. */
    REFUSED
  }

  private final Kind kind;

  public BucketException(String message, @Nullable Throwable cause) {
    this(message, cause, Kind.REFUSED);
  }

  public BucketException(String message, @Nullable Throwable cause, Kind kind) {
    super(message, cause);
    this.kind = kind;
  }

  public boolean isTemporary() {
    return kind == Kind.TEMPORARY;
  }

  public boolean isLocked() {
    return kind == Kind.LOCKED;
  }
}
