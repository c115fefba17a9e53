package dev.rowan.features.backup.bucket;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Thrown if the bucket doesn't respond or rejects a call. The same call may succeed later. */
public final class BucketException extends IOException {
  private static final long serialVersionUID = 1;

  /** Classifies a failure by whether retrying the call can succeed. */
  public enum Kind {
    /** The network or the server failed, or the server is throttling requests. */
    TEMPORARY,
    /** The object exists but can't be changed, because it is locked or has too many versions. */
    LOCKED,
    /**
     * The call will keep failing until an operator changes a permission, a setting or the bucket.
     */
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
