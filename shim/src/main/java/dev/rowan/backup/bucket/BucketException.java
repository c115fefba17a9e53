package dev.rowan.backup.bucket;

import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The bucket doesn't answer, or refuses a call. The same call may succeed later. */
public final class BucketException extends IOException {
  private static final long serialVersionUID = 1;

  private final Duration pause;

  public BucketException(String message, @Nullable Throwable cause) {
    this(message, cause, Duration.ZERO);
  }

  BucketException(String message, @Nullable Throwable cause, Duration pause) {
    super(message, cause);
    this.pause = pause;
  }

  /** How long to wait before the call is repeated; zero if waiting doesn't help. */
  public Duration pause() {
    return pause;
  }
}
