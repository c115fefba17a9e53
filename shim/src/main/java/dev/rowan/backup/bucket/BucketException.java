package dev.rowan.backup.bucket;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The bucket doesn't answer, or refuses a call. The same call may succeed later. */
public final class BucketException extends IOException {
  private static final long serialVersionUID = 1;

  public BucketException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
